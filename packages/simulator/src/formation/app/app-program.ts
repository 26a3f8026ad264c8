import { type App, EmbeddedBackend, loggerFor, openApp } from 'bellwether/internal';
import type { DeploymentSettings } from '../settings.ts';
import type { SimulatedReplica } from '../simulated-replica.ts';
import type { Program } from '../workload.ts';
import { pause } from './pause.ts';
import { type Held, heldOf, isLost, type ObjectName, type Promises } from './promises.ts';
import { QueueProgram, type QueueProgramParts } from './queue-program.ts';
import { simulatedPlatform } from './simulated-platform.ts';

const NAME = 'simulated';
const WRITE_INTERVAL_MS = 1_000;
const RETRY_MS = 200;
/** Longer than a replica takes to restart and get its vote back. */
export const RESTART_TIMEOUT_MS = 25_000;
/** The steps with a witness expect all jobs to run on the survivor. */
const WITNESS_RESTART_TIMEOUT_MS = 1_000;

export interface AppProgramParts extends QueueProgramParts {
  readonly promises: Promises;
  readonly settings: Pick<
    DeploymentSettings,
    'hasQueues' | 'hasWitness' | 'sessionTimeoutMs' | 'leaseMs'
  >;
  /** False once the queues are to run empty. */
  readonly isProducing: () => boolean;
}

/** An application on the production code of `joinCluster`. */
export class AppProgram implements Program {
  /** The number of holds of each object, and of acknowledged writes. */
  readonly counts = { lock: 0, singleton: 0, cron: 0, writes: 0 };
  /** Undefined until it has joined. */
  queues: QueueProgram | undefined;
  readonly #parts: AppProgramParts;
  readonly #replica: SimulatedReplica;
  readonly #promises: Promises;
  readonly #id: string;
  readonly #stopping = new AbortController();
  readonly #joining: Promise<App | undefined>;
  #backend: EmbeddedBackend | undefined;

  constructor(parts: AppProgramParts) {
    const { replica, promises, id } = parts;
    this.#parts = parts;
    this.#replica = replica;
    this.#promises = promises;
    this.#id = id;
    this.#joining = this.#join().catch((error: Error) => {
      const isExpected = this.#stopping.signal.aborted || replica.hasFailingDisk;
      if (!isExpected) promises.fail('progress', `${replica.name} cannot join: ${error.stack}`);
      return undefined;
    });
  }

  get problem(): string | undefined {
    if (this.#backend !== undefined) return this.#backend.problem;
    return this.#replica.formation?.problem ?? 'joinCluster has not resolved';
  }

  terminate(): void {
    this.#stopping.abort();
    void this.#joining.then((app) => app?.close()).then(() => this.#replica.exit());
  }

  async #join(): Promise<App> {
    const { replica, process, badJobs } = this.#parts;
    const {
      hasQueues = true,
      hasWitness = false,
      sessionTimeoutMs,
      leaseMs,
    } = this.#parts.settings;
    const note = (line: string): void => replica.note(line.split(' {')[0]!);
    const log = loggerFor({ info: () => undefined, warn: note, error: note });
    const { signal } = this.#stopping;
    const timing = { sessionTimeoutMs, leaseMs };
    const settings = { name: NAME, discovery: NAME, ...timing, signal };
    const identity = { id: this.#id, name: replica.name };
    const backend = await EmbeddedBackend.start(settings, identity, log, {
      ...simulatedPlatform(replica),
      process,
    });
    process.endSessions = () => backend.endSessionsAtExit();
    const app = await openApp(backend, {
      name: NAME,
      log,
      signal,
      ...timing,
      restartTimeoutMs: hasWitness ? WITNESS_RESTART_TIMEOUT_MS : RESTART_TIMEOUT_MS,
    });
    this.#backend = backend;
    replica.note('is ready');
    app.on('error', (error, source) => note(`${source}: ${error.message}`));
    app.client.on('lost', () => this.#promises.onLost(replica, 'session'));
    app.singleton('mailer', (held) => {
      badJobs.onSingleton(process, held.signal);
      return this.#hold('singleton', heldOf(held), Infinity);
    });
    app.cron('report', '*/2 * * * * *', (run) => {
      this.#promises.onTick(replica, run.scheduledAt.getTime(), run.attempt);
      const harm = badJobs.run('crashing-cron', process, `${app.root}/crons/report`);
      return Promise.all([harm, this.#hold('cron', heldOf(run), 300)]);
    });
    void this.#repeat(() => this.#useLock(app));
    void this.#repeat(() => this.#write(app));
    if (!hasQueues) return app;
    const queues = (this.queues = new QueueProgram(app, this.#parts));
    void this.#repeat(() => (this.#parts.isProducing() ? queues.produce() : pause(Infinity)));
    void this.#repeat(() => queues.consume(signal));
    return app;
  }

  async #repeat(work: () => Promise<void>): Promise<void> {
    while (!this.#stopping.signal.aborted) await work().catch(() => pause(RETRY_MS));
  }

  #useLock(app: App): Promise<void> {
    return app
      .lock('invoice')
      .use((hold) => this.#hold('lock', heldOf(hold), 2_000 * Math.random()), {
        signal: this.#stopping.signal,
      });
  }

  async #hold(object: ObjectName, held: Held, durationMs: number): Promise<void> {
    if (!held.isHeld()) return;
    const onStopped = this.#promises.onHeld(this.#replica, object, held);
    this.counts[object] += 1;
    const { thread } = this.#replica;
    const { disturbedMs } = thread;
    await pause(durationMs, held.signal);
    // A long pause can cost a hold a little later, in the next step.
    if (isLost(held) && thread.disturbedMs === disturbedMs)
      this.#promises.onLost(this.#replica, object);
    onStopped();
  }

  /** A write is ordered after all that were acknowledged before it, so it makes them visible. */
  async #write(app: App): Promise<void> {
    const writes = this.#promises.writesOf(this.#replica);
    const earlier = [...writes];
    const key = `${this.#id}.${this.counts.writes}`;
    const map = app.map('orders');
    await map.set(key, true);
    this.counts.writes += 1;
    if (writes !== this.#promises.writesOf(this.#replica)) return;
    writes.push(key);
    for (const missing of earlier.filter((it) => !map.has(it))) {
      const value = await map.read(missing);
      if (value === true || writes !== this.#promises.writesOf(this.#replica)) continue;
      this.#promises.fail('writesKept', `${this.#replica.name} lacks the write ${missing}`);
    }
    await pause(WRITE_INTERVAL_MS);
  }
}
