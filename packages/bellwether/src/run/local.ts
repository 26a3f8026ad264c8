/* `--local`: three supervisors on this machine, with a secret and state that last until Ctrl-C. */
import { type ChildProcess, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { PORT_MAX } from '../common/addresses.ts';
import { EXIT_DONE, EXIT_FAILED } from '../common/exit-codes.ts';
import { ignoreClosedOutput } from '../common/stop-signals.ts';
import { textTable } from '../common/text/text-table.ts';
import { UserError } from '../common/user-error.ts';
import { isFree } from '../tools/dev/ports.ts';
import type { RunSettings } from './settings.ts';
import { handleSignals } from './signals.ts';

const NAMES = ['a', 'b', 'c'];
const HOST = '127.0.0.1';
const FIRST_CLUSTER_PORT = 7400;
/** Longer than a failover, so that the two events can be told apart. */
const RESTART_MS = 15_000;

interface LocalReplica {
  readonly name: string;
  readonly ports: readonly number[];
  readonly adminPort: number;
  readonly clusterPort: number;
  child?: ChildProcess | undefined;
}

/**
 * @param launcher the arguments of Node.js for one supervisor, without its ports and its command
 * @returns the exit code
 */
export async function runLocally(
  settings: RunSettings,
  launcher: readonly string[],
): Promise<number> {
  const replicas = await layOut(settings);
  const directory = mkdtempSync(join(tmpdir(), 'bellwether-run-'));
  const shared = {
    BELLWETHER_DISCOVERY: replicas.map(({ clusterPort }) => `${HOST}:${clusterPort}`).join(),
    BELLWETHER_SECRET: randomBytes(32).toString('hex'),
  };
  const exports = Object.entries(shared).map(([name, value]) => `export ${name}=${value}\n`);
  writeFileSync(join(directory, 'env'), exports.join(''));
  const cluster = new LocalCluster(replicas, (replica) => {
    const { name, clusterPort } = replica;
    const own = { BELLWETHER_PORT: `${clusterPort}`, BELLWETHER_DATA_DIR: join(directory, name) };
    // In sessions of their own they get no Ctrl-C. They stop when the IPC channel closes.
    return spawn(process.execPath, [...launcher, ...argumentsOf(replica, settings)], {
      env: { ...process.env, BELLWETHER_WITNESS: '', ...shared, ...own },
      stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
      detached: true,
    });
  });
  ignoreClosedOutput();
  handleSignals({ onStop: () => cluster.stop(), onOther: (signal) => cluster.signal(signal) });
  const ended = cluster.run();
  introduce(replicas, settings, join(directory, 'env'));
  return ended.finally(() => rmSync(directory, { recursive: true, force: true }));
}

class LocalCluster {
  readonly #replicas: readonly LocalReplica[];
  readonly #spawn: (replica: LocalReplica) => ChildProcess;
  readonly #stopped = new AbortController();
  #exitCode = EXIT_DONE;

  constructor(replicas: readonly LocalReplica[], spawnOne: (it: LocalReplica) => ChildProcess) {
    this.#replicas = replicas;
    this.#spawn = spawnOne;
  }

  async run(): Promise<number> {
    await Promise.all(this.#replicas.map((replica) => this.#keepRunning(replica)));
    return this.#exitCode;
  }

  stop(): void {
    this.#stopped.abort();
    this.signal('SIGCONT');
    this.signal('SIGTERM');
  }

  signal(signal: NodeJS.Signals): void {
    for (const { child } of this.#replicas) child?.kill(signal);
  }

  async #keepRunning(replica: LocalReplica): Promise<void> {
    const { signal } = this.#stopped;
    while (!signal.aborted) {
      const isAgain = replica.child !== undefined;
      const child = (replica.child = this.#spawn(replica));
      if (isAgain) say(`replica ${replica.name} is back, with pid ${child.pid}`);
      let hasJoined = false;
      child.once('message', () => (hasJoined = true));
      const [code, killedBy] = (await once(child, 'exit')) as [number | null, string | null];
      if (signal.aborted) return;
      // Its own message names the cause, such as a port that is in use.
      if (code && !hasJoined) {
        this.#exitCode = code;
        return this.stop();
      }
      const end = killedBy ? `was ended by ${killedBy}` : 'has stopped';
      say(`replica ${replica.name} ${end}, and starts again in ${RESTART_MS / 1_000} s`);
      await delay(RESTART_MS, undefined, { signal }).catch(() => undefined);
    }
  }
}

const say = (line: string): void => void process.stderr.write(`${line}\n`);

function introduce(replicas: readonly LocalReplica[], { ports }: RunSettings, file: string): void {
  const rows = replicas.map(({ name, child, adminPort, ports: numbers }) => [
    name,
    `${child?.pid}`,
    numbers
      .map((it, at) => `${ports[at]!.kind === 'http' ? 'http://' : ''}${HOST}:${it}`)
      .join(' '),
    `http://${HOST}:${adminPort}/dashboard/`,
  ]);
  const lines = [
    ...textTable([['replica', 'pid', 'clients', 'dashboard'], ...rows]),
    '',
    'Each replica forwards its clients to the one that runs the program. In another terminal:',
    `  . ${file}`,
    '  bellwether health        shows where it runs',
    '  bellwether switchover    moves it',
    '  kill -9 PID              ends a replica, and another takes over',
    `The replicas' state directories are in ${dirname(file)}.`,
    'Ctrl-C stops everything.',
    '',
  ];
  say(lines.join('\n'));
}

function argumentsOf(
  replica: LocalReplica,
  { ports, command, data }: RunSettings,
): readonly string[] {
  const mappings = ports.flatMap(({ listen, target, kind }, at) => {
    const host = listen.address?.includes(':') ? `[${listen.address}]` : (listen.address ?? HOST);
    return ['--port', `${host}:${replica.ports[at]}:${target}/${kind}`];
  });
  const own = ['--supervised', '--replica-name', replica.name, '--admin', `${replica.adminPort}`];
  return [...own, ...(data ? ['--shared-data'] : []), ...mappings, '--', ...command];
}

/** The first replica has the given ports, and the others the next free ones. */
async function layOut({ ports, admin }: RunSettings): Promise<readonly LocalReplica[]> {
  const used = new Set(ports.flatMap(({ listen, target }) => [listen.port, target]));
  const take = async (from: number, count = 1): Promise<number> => {
    for (let port = from; port + count <= PORT_MAX; port++) {
      const block = Array.from({ length: count }, (_, at) => port + at);
      if (block.some((it) => used.has(it))) continue;
      if (!(await Promise.all(block.map(isFree))).every(Boolean)) continue;
      for (const it of block) used.add(it);
      return port;
    }
    throw new UserError(`--local: there is no free port from ${from} on`, EXIT_FAILED);
  };
  const replicas: LocalReplica[] = [];
  for (const name of NAMES) {
    const own: number[] = [];
    for (const { listen } of ports)
      own.push(name === NAMES[0] ? listen.port : await take(listen.port));
    const clusterPort = await take(Number(process.env['BELLWETHER_PORT']) || FIRST_CLUSTER_PORT, 2);
    replicas.push({
      name,
      ports: own,
      clusterPort,
      adminPort: await take(admin?.port ?? clusterPort),
    });
  }
  return replicas;
}
