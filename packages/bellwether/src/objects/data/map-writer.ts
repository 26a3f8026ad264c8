import { realTime } from '@bellwether/basics';
import { type Client, ClientError, isClientError, TransactionError } from '@bellwether/client';
import { pause } from '@bellwether/client/internal';
import { ClusterError } from '@bellwether/cluster';
import type { AppContext } from '../context.ts';
import { missedSession } from './calls.ts';
import { DATA_LIMITS } from './limits.ts';
import { type MapCopy, take } from './map-copy.ts';
import type { Entry } from './map-entry.ts';
import type { Freshness } from './map-reader.ts';
import {
  ANY_VERSION,
  buildTransaction,
  bytesOf,
  type Change,
  guardOf,
  type GuardVersions,
  isConditional,
  type KeyWrites,
  planChange,
  type Write,
  type WriteRequest,
} from './map-transaction.ts';
import type { Receipts } from './receipts.ts';

/** Keys that are written together. */
interface Batch {
  /** Those that are unfinished. */
  jobs: readonly KeyWrites[];
  /**
   * `copy` assumes that the keys exist where the local copy has them; the others read them. The
   * transaction fails if its basis was outdated.
   */
  readonly basis: 'copy' | Freshness;
  readonly startedMs: number;
  readonly conflicts: number;
}

interface Plan {
  readonly changes: readonly Change[];
  readonly guards: GuardVersions;
}

/**
 * Writes one map. The writes of one event loop turn share a transaction. A key is in one
 * transaction at a time, which keeps its writes in order. A transaction that fails is halved until
 * the key at fault is alone, so that it neither fails nor delays the others.
 */
export class MapWriter {
  readonly #client: Client;
  readonly #receipts: Receipts;
  readonly #copy: MapCopy;
  readonly #wallMs: () => number;
  readonly #guardsPath: string;
  /** Writes that are not in a batch yet, by key. */
  readonly #queued = new Map<string, Write[]>();
  /** Keys that are in a batch. */
  readonly #busy = new Set<string>();
  /** Queued keys that are not busy. A flush is scheduled while there are any. */
  readonly #ready = new Set<string>();
  #pending = 0;
  #onIdle: (() => void) | undefined;
  #hasParents = false;

  constructor({ client, receipts, root, wallMs }: AppContext, copy: MapCopy) {
    this.#client = client;
    this.#receipts = receipts;
    this.#copy = copy;
    this.#wallMs = wallMs;
    this.#guardsPath = `${root}/map-guards`;
  }

  /** Resolves with the entry that the write found, once the local copy includes the write. */
  submit(key: string, { kind, apply, fence }: WriteRequest): Promise<Entry | undefined> {
    if (this.#pending >= DATA_LIMITS.pendingWritesMax) {
      const message = `${this.#copy.source} has ${this.#pending} unfinished writes: await some`;
      return Promise.reject(new ClusterError('OVERLOADED', message));
    }
    this.#pending++;
    return new Promise((resolve, reject) => {
      const write = { kind, apply, fence, resolve, reject };
      const queue = this.#queued.get(key);
      if (queue === undefined) this.#queued.set(key, [write]);
      else queue.push(write);
      if (!this.#busy.has(key)) this.#markReady(key);
    });
  }

  /** Resolves when no write is unfinished. For one caller. */
  idle(): Promise<void> {
    return new Promise((resolve) => {
      if (this.#pending === 0) resolve();
      else this.#onIdle = resolve;
    });
  }

  #markReady(key: string): void {
    if (this.#ready.size === 0) realTime.setImmediate(() => this.#flush());
    this.#ready.add(key);
  }

  #flush(): void {
    const startedMs = realTime.nowMs();
    const batches: Batch[] = [];
    while (this.#ready.size > 0) {
      const jobs = { copy: [] as KeyWrites[], server: [] as KeyWrites[] };
      for (const key of take(this.#ready, DATA_LIMITS.batchKeysMax)) {
        const job = { key, path: this.#copy.pathOf(key), writes: this.#queued.get(key)! };
        this.#queued.delete(key);
        this.#busy.add(key);
        jobs[isConditional(job) ? 'server' : 'copy'].push(job);
      }
      for (const basis of ['copy', 'server'] as const) {
        batches.push({ jobs: jobs[basis], basis, startedMs, conflicts: 0 });
      }
    }
    for (const batch of batches) void this.#run(batch);
  }

  async #run(batch: Batch): Promise<void> {
    if (batch.jobs.length === 0) return;
    try {
      await this.#attempt(batch);
    } catch (error) {
      await this.#recover(batch, error);
    }
  }

  async #attempt(batch: Batch): Promise<void> {
    const client = this.#client;
    if (!this.#hasParents) await this.#createParents();
    const { sessionNumber } = client;
    const plan =
      batch.basis === 'copy'
        ? this.#planFromCopy(batch)
        : await this.#planByRead(batch.jobs, batch.basis);
    // A new session may be on a cluster with another history, where versions mean something else.
    if (client.sessionNumber !== sessionNumber) return void this.#run(batch);
    const changes = plan.changes.filter(({ before, after }) => before !== after);
    const unchanged = plan.changes.filter(({ before, after }) => before === after);
    // Without a write to confirm it, only the latest state proves that nothing is to change.
    if (batch.basis !== 'latest') void this.#run({ ...batch, jobs: unchanged, basis: 'latest' });
    else for (const change of unchanged) this.#succeed(change);
    batch.jobs = changes;
    if (changes.length === 0) return;
    if (changes.length > 1 && bytesOf(changes) > DATA_LIMITS.batchBytesMax) {
      return this.#split(batch);
    }
    await this.#receipts.write({
      send: async (sign) => {
        const isFenced = changes.some(({ fences }) => fences.some((it) => it.refusal));
        // Either way, the batch is planned again.
        if (isFenced || client.sessionNumber !== sessionNumber)
          throw new ClientError('sessionExpired');
        const transaction = buildTransaction(client, changes, this.#guardsPath, plan.guards);
        await this.#copy.written((sign?.(transaction) ?? transaction).commit(), changes);
      },
      recover: () => this.#copy.readWritten(changes),
    });
    for (const change of changes) this.#succeed(change);
  }

  async #createParents(): Promise<void> {
    const paths = [this.#copy.path, this.#guardsPath];
    await Promise.all(paths.map((path) => this.#client.ensurePath(path)));
    this.#hasParents = true;
  }

  #planFromCopy({ jobs }: Batch): Plan {
    const { entries } = this.#copy;
    const changes = jobs.map((job) =>
      planChange(job, entries.peek(job.key), ANY_VERSION, this.#wallMs),
    );
    return { changes, guards: new Map() };
  }

  async #planByRead(jobs: readonly KeyWrites[], freshness: Freshness): Promise<Plan> {
    const numbers = [...new Set(jobs.map(({ key }) => guardOf(key)))];
    const paths = numbers.map((guard) => `${this.#guardsPath}/${guard}`);
    for (const { path } of jobs) paths.push(path);
    const guards = new Map<number, number | undefined>();
    const found = await this.#copy.reader.read(paths, freshness, (znodes) => {
      for (const [i, guard] of numbers.entries()) {
        const znode = znodes[i];
        if (znode?.error !== undefined) throw znode.error;
        guards.set(guard, znode?.version);
      }
      return jobs.map(({ key }, i) => this.#copy.onRead(key, znodes[numbers.length + i]));
    });
    const changes = jobs.map((job, i) => {
      const znode = found[i];
      if (znode?.error !== undefined) throw znode.error;
      return planChange(job, znode?.entry, znode?.version ?? ANY_VERSION, this.#wallMs);
    });
    return { changes, guards };
  }

  async #recover(batch: Batch, error: unknown): Promise<void> {
    if (missedSession(error)) return void this.#run(batch);
    const isConflict = isClientError(error, 'noNode', 'nodeExists', 'badVersion');
    if (isClientError(error, 'noNode')) this.#hasParents = false;
    if (isConflict && batch.basis === 'copy') return void this.#run({ ...batch, basis: 'server' });
    const mayBeOneKey =
      error instanceof TransactionError ||
      (isClientError(error, 'tooLarge', 'noAuth') && !error.indeterminate);
    if (mayBeOneKey && batch.jobs.length > 1) return this.#split(batch);
    if (!isConflict) return this.#fail(batch, error);
    if (realTime.nowMs() - batch.startedMs > DATA_LIMITS.conflictMsMax) {
      const subject = `key ${JSON.stringify(batch.jobs[0]?.key)} of ${this.#copy.source}`;
      const message = `other writers kept changing ${subject} for ${DATA_LIMITS.conflictMsMax} ms`;
      return this.#fail(batch, new ClusterError('TIMED_OUT', message, { cause: error }));
    }
    const pauseMsMax = Math.min(2 ** batch.conflicts, DATA_LIMITS.conflictPauseMsMax);
    const pauseMs = this.#client.runtime.random() * pauseMsMax;
    if (batch.conflicts > 0) await pause(this.#client, undefined, pauseMs);
    void this.#run({ ...batch, conflicts: batch.conflicts + 1 });
  }

  /** Keys of one guard stay together where possible, because they would conflict if apart. */
  #split(batch: Batch): void {
    const jobs = batch.jobs.toSorted((one, other) => guardOf(one.key) - guardOf(other.key));
    const middle = jobs.length >> 1;
    void this.#run({ ...batch, jobs: jobs.slice(0, middle) });
    void this.#run({ ...batch, jobs: jobs.slice(middle) });
  }

  #succeed(change: Change): void {
    change.settle();
    this.#release(change);
  }

  #fail({ jobs }: Batch, error: unknown): void {
    for (const job of jobs) {
      for (const write of job.writes) write.reject(error);
      this.#release(job);
    }
  }

  #release({ key, writes }: KeyWrites): void {
    this.#busy.delete(key);
    if (this.#queued.has(key)) this.#markReady(key);
    this.#pending -= writes.length;
    if (this.#pending === 0) this.#onIdle?.();
  }
}
