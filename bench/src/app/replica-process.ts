// One replica of the benchmarks `app` and `queues`. Arguments: the library's entry point, and
// options of `joinCluster` as JSON.
import { createHash } from 'node:crypto';
import { openSync, writeSync } from 'node:fs';
import { pathToFileURL } from 'node:url';
import type { MemberPlace } from '@bellwether/testbed';
import { serveTasks } from '@bellwether/testbed/tasks';
import type * as Library from 'bellwether';
import type * as Sqlite from 'bellwether/sqlite';
import { queueTasks } from '../queues/tasks.ts';
import { LOAD, machineMs, runWrites } from './load.ts';
import { type OperationName, OPERATIONS } from './operations.ts';

const ENTRY = pathToFileURL(process.argv[2]!);
const { joinCluster } = (await import(ENTRY.href)) as typeof Library;

/** The replicas that all others list. */
const FOUNDERS = 3;
const READS = 2_000_000;

let app: Library.App;
let onStart: (atMs: number) => void;
const started = new Promise<number>((resolve) => (onStart = resolve));
/** Every start, abort and lost session since the last `takeEvents`. */
const events: string[] = [];

/** Appends `time token` to the file each millisecond in which the singleton is seen as held. */
function witness(file: string, hold: Library.SingletonContext): void {
  const descriptor = openSync(file, 'a');
  const look = (): void => {
    const atMs = machineMs();
    // It is a function in 0.5.0, which `--against` may name.
    const isHeld: unknown = hold.isHeld;
    if (typeof isHeld === 'function' ? isHeld() : isHeld) {
      writeSync(descriptor, `${atMs} ${hold.fencingToken}\n`);
    }
  };
  look();
  setInterval(look, 1);
}

/** 0.5.0, which `--against` may name, would take ':memory:' for a directory. */
async function inMemory(): Promise<Library.JoinOptions> {
  const ofOldRelease = { allowMemoryOnly: true, signal: AbortSignal.abort() };
  const { code } = await joinCluster(ofOldRelease).then(
    () => ({ code: undefined }),
    (error: Library.ClusterError) => error,
  );
  return code === 'BAD_OPTIONS' ? { dataDir: ':memory:' } : {};
}

const TASKS = {
  ...queueTasks(() => app, ENTRY),

  /** The client port only tells the benchmark which replica leads. */
  async open({ id, peers, dataDir }: MemberPlace): Promise<void> {
    const listed = peers.filter((peer) => peer.id <= FOUNDERS || peer.id === id);
    const discovery = listed.map(({ host, port }) => `${host}:${port}`);
    const { port } = peers[id - 1]!;
    const options = JSON.parse(process.argv[3]!) as Library.JoinOptions;
    const own = options.dataDir === undefined ? await inMemory() : { dataDir };
    app = await joinCluster({
      log: 'error',
      ...options,
      ...own,
      discovery,
      port,
      clientPort: port + 2,
    });
    app.client.on('lost', () => events.push('session lost'));
  },

  /** @param witnessFile undefined: the singleton does nothing */
  async declare(witnessFile?: string): Promise<void> {
    app.singleton('work', (context) => {
      onStart(machineMs());
      events.push('singleton started');
      context.signal.addEventListener('abort', () => events.push('singleton aborted'));
      if (typeof witnessFile === 'string') witness(witnessFile, context);
    });
  },

  /** Resolves with the time at which the singleton first started here. */
  started: async (): Promise<number> => started,

  async awaitItems(): Promise<void> {
    app.queue('idle').work(() => {});
  },

  /** @param entry the entry point of `bellwether/sqlite` */
  async openDatabase(entry: string): Promise<void> {
    const { openDatabase } = (await import(pathToFileURL(entry).href)) as typeof Sqlite;
    await openDatabase({ app, name: 'idle', migrations: ['CREATE TABLE t (a)'] });
  },

  async lock(): Promise<void> {
    const hold = await app.lock('held').acquire();
    hold.signal.addEventListener('abort', () => events.push('lock lost'));
  },

  takeEvents: async (): Promise<string[]> => events.splice(0),

  async block(ms: number): Promise<void> {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
  },

  /** Writes one key after the other, and counts those that fail or are missing afterwards. */
  async writeSteadily(
    ms: number,
    pauseMs = 10,
  ): Promise<{ readonly bad: number; readonly longestMs: number }> {
    const map = app.map<number>(`steady-${machineMs()}`);
    let [count, longestMs] = [0, 0];
    for (const endMs = machineMs() + ms; machineMs() < endMs; count++) {
      const sinceMs = machineMs();
      await map.set(`key${count}`, count).catch(() => events.push('write failed'));
      longestMs = Math.max(longestMs, machineMs() - sinceMs);
      await new Promise((resolve) => setTimeout(resolve, pauseMs));
    }
    await map.sync();
    return { bad: count - map.size, longestMs };
  },

  async write(ms: number, operation: OperationName) {
    const chosen = OPERATIONS[operation];
    return runWrites((key, value) => chosen.onApp(app, key, value), ms);
  },

  /** Writes small objects under `count` keys. */
  async fill(count: number): Promise<void> {
    const map = app.map('filled');
    let next = 0;
    const write = async (): Promise<void> => {
      for (let id = next++; id < count; id = next++) {
        await map.set(`user:${id}`, { id, plan: 'standard', seats: id % 50 });
      }
    };
    await Promise.all(Array.from({ length: LOAD.inFlight }, write));
  },

  async readFilled(count: number): Promise<void> {
    const map = app.map<{ readonly id: number }>('filled');
    for (let id = 0; id < count; id++) {
      if (map.get(`user:${id}`)?.id !== id) throw new Error(`the map lacks user:${id}`);
    }
  },

  /** A hash of the local copy. */
  async digest(): Promise<string> {
    const lines = Array.from(app.map<string>('load'), (entry) => entry.join('='));
    return createHash('sha256').update(lines.toSorted().join('\n')).digest('hex');
  },

  /** Nanoseconds per `app.map(name).get(key)`, over all keys of the load. */
  async read(): Promise<number> {
    const keys = Array.from({ length: LOAD.keys }, (_, at) => `key${at}`);
    // A slow run has not reached every key.
    const missing = keys.filter((key) => !app.map('load').has(key));
    await Promise.all(missing.map((key) => app.map('load').set(key, 'x'.repeat(LOAD.valueBytes))));
    let bytes = 0;
    const beganMs = performance.now();
    for (let i = 0; i < READS; i++) {
      bytes += app.map<string>('load').get(keys[i % LOAD.keys]!)?.length ?? 0;
    }
    const ms = performance.now() - beganMs;
    if (bytes !== READS * LOAD.valueBytes) throw new Error('the map lacks keys');
    return (ms * 1e6) / READS;
  },
};

export type Tasks = typeof TASKS;

serveTasks(TASKS);
