// `npm run proof -- soak`: injects faults for a given time, then reports the result.
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { Replica } from '@bellwether/testbed';
import { Client } from '../../src/client.ts';
import { Ensemble } from '../servers/ensemble.ts';
import { LocalJudge } from '../../src/testing/judge.ts';
import { findLeftovers, judgeTheEnd } from '../../src/testing/leftovers.ts';
import { Nemesis, STRIKES } from './nemesis.ts';
import { parseOptions, USAGE, type SoakOptions } from './options.ts';
import { seededRandom } from './random.ts';
import type { Tasks, WorkerReport } from './worker.ts';

const PROGRAM = fileURLToPath(new URL('worker.js', import.meta.url));
const WORKER = [process.execPath, '--expose-gc', '--enable-source-maps', PROGRAM] as const;
const EXIT_MS_MAX = 10_000;
const SERVERS = 3;
const SESSION_TIMEOUT_MS = 4_000;
const PAUSE_MS = 250;
/** The interval at which all faults are healed and everything is checked. */
const EPOCH_MS = 60_000;
/**
 * After healing, each wait queue must advance within this time. On a slow machine it can take long
 * until every client has had a turn.
 */
const RECOVERY_MS_MAX = 150_000;
/** The allowed heap growth between the first and the last measurement. */
const HEAP_GROWTH_BYTES_MAX = 12 * 1024 * 1024;

const say = (line: string): void => void process.stdout.write(`${line}\n`);

type Progress = ReadonlyMap<string, number>;

/** One soak: servers, workers, a judge and a nemesis. */
class Soak {
  readonly #options: SoakOptions;
  readonly #judge = new LocalJudge();
  readonly #ensemble: Ensemble;
  readonly #workers: readonly Replica<Tasks>[];
  readonly #nemesis: Nemesis;
  readonly #reports: WorkerReport[][] = [];
  readonly #wrong: string[] = [];

  constructor(options: SoakOptions, ensemble: Ensemble) {
    const { clients, workers, seed } = options;
    this.#options = options;
    this.#ensemble = ensemble;
    const settings = { name: 'a worker', parentTasks: this.#judge, stopMsMax: EXIT_MS_MAX };
    this.#workers = Array.from({ length: workers }, () => new Replica<Tasks>(WORKER, settings));
    const tell = (task: 'cut' | 'heal') => (client: number) => {
      const index = Math.floor(client / workers);
      void this.#workers[client % workers]!.ask(task, index);
    };
    this.#nemesis = new Nemesis({
      strikes: STRIKES,
      ensemble,
      clients,
      cut: tell('cut'),
      heal: tell('heal'),
      random: seededRandom(seed),
      sessionTimeoutMs: SESSION_TIMEOUT_MS,
      workers: this.#workers.map((worker) => ({
        freeze: () => worker.signal('SIGSTOP'),
        thaw: () => worker.signal('SIGCONT'),
      })),
    });
  }

  /** Returns the problems found. */
  async run(): Promise<readonly string[]> {
    await this.#play();
    const endMs = performance.now() + this.#options.minutes * 60_000;
    do {
      await this.#nemesis.strikeUntil(Math.min(performance.now() + EPOCH_MS, endMs));
      await this.#lookAtAll();
    } while (performance.now() < endMs && this.#wrong.length === 0);
    await this.#end();
    return this.#wrong;
  }

  kill(): void {
    for (const worker of this.#workers) worker.signal('SIGKILL');
  }

  async #play(): Promise<void> {
    const { clients, workers, seed } = this.#options;
    const all = Array.from({ length: clients }, (_, i) => i);
    const common = { clients, seed, sessionTimeoutMs: SESSION_TIMEOUT_MS, pauseMs: PAUSE_MS };
    const starts = this.#workers.map((worker, at) => {
      const indexes = all.filter((index) => index % workers === at);
      const options = { ...common, indexes, servers: this.#ensemble.connectString };
      worker.start();
      return worker.ask('play', options);
    });
    await Promise.all(starts);
    await this.#lookAtAll();
  }

  /** After healing, checks that all clients make progress, caches are correct and nothing leaks. */
  async #lookAtAll(): Promise<void> {
    const startedMs = performance.now();
    const stuck = await this.#waitForProgress();
    this.#wrong.push(...stuck);
    if (stuck.length === 0)
      this.#wrong.push(...(await this.#askAll('settle', RECOVERY_MS_MAX)).flat());
    const recoveryMs = Math.round(performance.now() - startedMs);
    this.#wrong.push(...(await this.#askAll('problems')).flat());
    this.#wrong.push(...this.#judge.referee.violations.splice(0));
    const reports = await this.#askAll('report');
    this.#reports.push(reports);
    const megabytes = reports.map(({ heapBytes }) => (heapBytes / 2 ** 20).toFixed(1)).join(' ');
    const sessions = reports.reduce((sum, report) => sum + report.sessions, 0);
    const strikes = [...this.#nemesis.strikes.values()].reduce((sum, count) => sum + count, 0);
    say(
      `${strikes} faults; recovered after ${recoveryMs} ms; ${sessions} sessions so far; ` +
        `${this.#judge.referee.refused} refused by token; heaps ${megabytes} MiB`,
    );
  }

  async #waitForProgress(): Promise<readonly string[]> {
    const before = await this.#progress();
    let untilMs = performance.now() + RECOVERY_MS_MAX;
    let last = '';
    for (;;) {
      const now = await this.#progress();
      const stuck = [...now].filter(([role, count]) => count <= (before.get(role) ?? 0));
      if (stuck.length === 0) return [];
      // A role is not stuck if others in the same queue make progress: it is waiting for its turn.
      const lines = new Set(stuck.map(([role]) => role.replace(/^client \d+: /, '')));
      const moving = [...now].filter(([role]) => lines.has(role.replace(/^client \d+: /, '')));
      const seen = JSON.stringify(moving);
      if (seen !== last) untilMs = performance.now() + RECOVERY_MS_MAX;
      last = seen;
      if (performance.now() > untilMs) {
        return stuck.map(([role, count]) => `${role} is stuck after ${count} steps`);
      }
      await sleep(100);
    }
  }

  async #progress(): Promise<Progress> {
    const { workers } = this.#options;
    const all = await this.#askAll('progress');
    const progress = new Map<string, number>();
    for (const [at, players] of all.entries()) {
      for (const [index, roles] of players.entries()) {
        const client = index * workers + at;
        for (const [role, count] of roles) progress.set(`client ${client}: ${role}`, count);
      }
    }
    return progress;
  }

  #askAll<Task extends keyof Tasks>(task: Task, ...args: Parameters<Tasks[Task]>) {
    return Promise.all(this.#workers.map((worker) => worker.ask(task, ...args)));
  }

  /** Stops the roles, checks what they left behind, and closes the clients. */
  async #end(): Promise<void> {
    await this.#askAll('rest');
    this.#wrong.push(...(await this.#askAll('problems')).flat());
    const client = await Client.connect(this.#ensemble.connectString);
    try {
      this.#wrong.push(...(await judgeTheEnd(client, this.#judge)));
      this.#wrong.push(...(await this.#untilNone(() => findLeftovers(client))));
    } finally {
      await client.close();
    }
    // The timer that watches for an overdue reply outlasts the last request for a moment.
    const findLeaks = async () => this.#judgeLeaks(await this.#askAll('report'));
    this.#wrong.push(...(await this.#untilNone(findLeaks)));
    this.#reports.push(await this.#askAll('report'));
    await this.#askAll('close');
    await Promise.all(this.#workers.map((worker) => worker.exitAfter('closing its clients')));
    if (this.#workers.some(({ exitCode }) => exitCode !== 0))
      this.#wrong.push('a worker did not exit after closing its clients');
  }

  async #untilNone(find: () => Promise<readonly string[]>): Promise<readonly string[]> {
    const untilMs = performance.now() + 10_000;
    for (;;) {
      const found = await find();
      if (found.length === 0 || performance.now() > untilMs) return found;
      await sleep(100);
    }
  }

  /** After all roles have ended, only each client's connection and timers may remain. */
  #judgeLeaks(reports: readonly WorkerReport[]): readonly string[] {
    const clientsEach = Math.ceil(this.#options.clients / this.#options.workers);
    const wrong: string[] = [];
    for (const [at, { watches, pendingRequests, listeners, resources }] of reports.entries()) {
      const kept = { watches, pendingRequests, listeners };
      for (const [what, count] of Object.entries(kept)) {
        if (count > 0) wrong.push(`worker ${at}: ${count} ${what} are left`);
      }
      const sockets = resources['TCPSocketWrap'] ?? 0;
      if (sockets > clientsEach) wrong.push(`worker ${at}: ${sockets} sockets are left`);
      // Each client has a heartbeat timer and a timer for request deadlines.
      const timers = resources['Timeout'] ?? 0;
      if (timers > 2 * clientsEach + 1) wrong.push(`worker ${at}: ${timers} timers are left`);
      const first = this.#reports[0]![at]!.heapBytes;
      const grownBytes = reports[at]!.heapBytes - first;
      if (grownBytes > HEAP_GROWTH_BYTES_MAX) wrong.push(`worker ${at}: grew by ${grownBytes} B`);
    }
    return wrong;
  }

  summary(): string {
    const steps = new Map<string, number>();
    const { accepted, refused } = this.#judge.referee;
    for (const [resource, count] of accepted) steps.set(resource, count);
    const held = [...steps].map(([resource, count]) => `${resource} ${count}`).join(', ');
    const strikes = [...this.#nemesis.strikes].map(([kind, count]) => `${count} x ${kind}`);
    const heaps = this.#reports.map((reports) =>
      (reports.reduce((sum, { heapBytes }) => sum + heapBytes, 0) / 2 ** 20).toFixed(1),
    );
    return [
      `strikes: ${strikes.join(', ')}`,
      `held: ${held}; ${refused} claims refused by token`,
      `counted: ${this.#judge.ledger.summary}`,
      `heaps of all workers together: ${heaps.join(' ')} MiB`,
      `left at the end: ${JSON.stringify(this.#reports.at(-1)?.map((r) => r.resources))}`,
    ].join('\n');
  }
}

async function main(): Promise<number> {
  const options = parseOptions(process.argv.slice(2));
  if (options === undefined) {
    say(USAGE);
    return 0;
  }
  const { minutes, clients, workers, seed, system } = options;
  say(
    `${system.name}, ${SERVERS} servers; ${clients} clients in ${workers} processes; ${minutes} min`,
  );
  say(
    `to reproduce: npm run proof -- soak --seed ${seed} --minutes ${minutes} ` +
      `--clients ${clients} --workers ${workers}`,
  );
  const ensemble = await Ensemble.start(system, SERVERS);
  const soak = new Soak(options, ensemble);
  try {
    const wrong = await soak.run();
    say(soak.summary());
    for (const what of wrong.slice(0, 50)) say(`WRONG ${what}`);
    say(wrong.length === 0 ? 'all checks passed' : `${wrong.length} checks failed`);
    return wrong.length === 0 ? 0 : 1;
  } finally {
    soak.kill();
    await ensemble.stop();
  }
}

try {
  process.exitCode = await main();
} catch (error) {
  console.error(error);
  process.exitCode = 1;
}
