import {
  type Client,
  ClientError,
  type DataAndStat,
  isClientError,
  TransactionError,
  type ZnodeOptions,
} from '@bellwether/client';
import { unknownData } from '../app-format.ts';
import { decodeRecord } from '../app-znodes.ts';
import { inAnySession } from '../data/calls.ts';
import type { Receipts, Sign } from '../data/receipts.ts';
import { roomQuery } from '../layout.ts';
import { QUEUE_FOLDERS, QUEUE_FORMAT, type QueueFolder, TOTALS } from './layout.ts';
import { QUEUE_LIMITS } from './limits.ts';

/** One operation of a transaction. Its path is relative to the queue. */
export interface Step {
  readonly op: 'create' | 'delete' | 'check';
  readonly path: string;
  readonly data?: Uint8Array | undefined;
  readonly options?: ZnodeOptions | undefined;
  /** The change goes ahead without this step if its znode is missing, or exists for a `create`. */
  readonly isOptional?: boolean;
}

/** Steps that take effect together. */
export interface Change {
  readonly steps: readonly Step[];
  /** Called right before each send. If it returns an error, the change fails with that instead. */
  readonly veto?: () => Error | undefined;
}

/** Undefined for success. */
export type Outcome = Error | undefined;

/** Headers and the ACL. */
const STEP_BYTES = 64;
/** Upper bounds on what a Bellwether server charges to its quota, in bytes. */
const MEMORY = {
  /** Besides its path and data. */
  znode: 96,
  /** Longer data has its own array. The rest shares pages, whose free slots count half. */
  pagedDataMax: 512,
  array: 256,
  freeSlotsMax: 2 ** 21,
  /** For each znode of the last transaction, until that has been applied. */
  inFlight: 1024,
} as const;
const CHILDREN = [...QUEUE_FOLDERS, TOTALS];

/** True if a change has failed only because another client was faster. */
export const isConflict = (error: unknown): boolean => isClientError(error, 'noNode', 'nodeExists');

export function* chunksOf<Item>(items: readonly Item[], size: number): Generator<Item[], void> {
  for (let at = 0; at < items.length; at += size) yield items.slice(at, at + size);
}

/** Reads and writes the znodes of one queue, many in each request. */
export class QueueStore {
  readonly client: Client;
  readonly path: string;
  readonly #receipts: Receipts | undefined;

  /** @param receipts lets writes outlast an outage. Not for claims, which end with their session */
  constructor(client: Client, path: string, receipts?: Receipts) {
    this.#receipts = receipts;
    this.client = client;
    this.path = path;
  }

  /** Creates whatever is missing. @throws ClusterError newerFormat */
  async open(): Promise<void> {
    const [root, ...children] = await this.read(['', ...CHILDREN]);
    const { format = 1 } = decodeRecord<{ format: number }>(root?.data) ?? {};
    if (format > QUEUE_FORMAT) throw unknownData(this.path, 'use another queue');
    if (root === undefined) await this.client.ensurePath(this.path);
    const missing = CHILDREN.filter((_, at) => children[at] === undefined);
    const steps = missing.map((path): Step => ({ op: 'create', path }));
    // Replicas that start together race for this. The losers read again, which costs no writes.
    if (steps.length > 0 && !(await this.applyOrThrow([{ steps }]))[0]) return this.open();
    if ((root?.data.length ?? 0) > 0) return;
    // An ACL or a quota may refuse this, and nothing depends on it.
    const record = JSON.stringify({ format: QUEUE_FORMAT });
    await this.client.setData(this.path, record, { version: 0 }).catch(() => undefined);
  }

  /** Undefined stands for a missing znode. The path `''` is the queue's own. */
  async read(paths: readonly string[]): Promise<(DataAndStat | undefined)[]> {
    const reads = paths.map((path) => ({ read: 'data', path: this.pathOf(path) }) as const);
    const chunks = [...chunksOf(reads, QUEUE_LIMITS.readsAtOnceMax)];
    const answers = await Promise.all(chunks.map((chunk) => this.client.multiRead(chunk)));
    return answers.flat().map((answer) => {
      if (answer.read === 'error' && answer.error.code !== 'noNode') throw answer.error;
      return answer.read === 'data' ? answer : undefined;
    });
  }

  /** Reads after every write that this session has sent, or that any client has seen acknowledged. */
  async readLatest(paths: readonly string[]): Promise<(DataAndStat | undefined)[]> {
    return (await Promise.all([this.sync(), this.read(paths)]))[1];
  }

  sync(): Promise<void> {
    return this.client.sync(this.path);
  }

  /** The children of these folders together, at one moment. */
  async count(folders: readonly QueueFolder[]): Promise<number> {
    const znodes = await this.read(folders);
    return znodes.reduce((sum, znode) => sum + (znode?.stat.numChildren ?? 0), 0);
  }

  async list(folder: QueueFolder | ''): Promise<readonly string[]> {
    try {
      return (await this.client.getChildren(this.pathOf(folder))).children;
    } catch (error) {
      if (isClientError(error, 'noNode')) return [];
      throw error;
    }
  }

  /** Sends one transaction. */
  async commit(steps: readonly Step[], veto?: Change['veto']): Promise<Outcome> {
    const send = async (sign?: Sign): Promise<Outcome> => {
      const refusal = veto?.();
      if (refusal !== undefined) return refusal;
      const transaction = this.client.multi();
      for (const { op, path, data, options } of steps) {
        if (op === 'create') transaction.create(this.pathOf(path), data, options);
        else transaction[op](this.pathOf(path));
      }
      await (sign?.(transaction) ?? transaction).commit();
      return undefined;
    };
    const receipts = this.#receipts;
    try {
      if (receipts === undefined) return await send();
      return await inAnySession(() => receipts.write({ send, recover: async () => undefined }));
    } catch (error) {
      return error as Error;
    }
  }

  /**
   * Applies independent changes in order. They share transactions, but fail separately.
   *
   * @param beforeDividing runs before any has an effect, unless one transaction applies them all
   */
  async apply(
    changes: readonly Change[],
    beforeDividing?: () => Promise<void>,
  ): Promise<Outcome[]> {
    const batches = [...this.#batchesOf(changes)];
    if (batches.length === 1) return this.#applyBatch(changes, beforeDividing);
    if (beforeDividing !== undefined) await beforeDividing();
    const outcomes: Outcome[] = [];
    let outage: Outcome;
    for (const batch of batches) {
      outcomes.push(...(outage ? batch.map(() => outage) : await this.#applyBatch(batch)));
      const cause = outcomes.at(-1);
      // Each further batch would wait as long again.
      if (isClientError(cause, 'operationTimeout'))
        outage ??= new ClientError(cause.code, { operation: 'multi', path: this.path, cause });
    }
    return outcomes;
  }

  /** False if the memory quota would refuse some of these creations. */
  async hasRoomFor(steps: readonly Step[]): Promise<boolean> {
    let [paged, arrays] = [0, 0];
    for (const { path, data: { length } = [] } of steps) {
      paged += MEMORY.znode + this.path.length + path.length;
      if (length > MEMORY.pagedDataMax) arrays += length + MEMORY.array;
      else paged += length;
    }
    const freeSlots = Math.min(paged >>> 1, MEMORY.freeSlotsMax);
    const inFlight = Math.min(steps.length, QUEUE_LIMITS.batchItemsMax) * MEMORY.inFlight;
    try {
      await this.client.sync(roomQuery(this.path, paged + arrays + freeSlots + inFlight));
      return true;
    } catch (error) {
      if (isClientError(error, 'quotaExceeded')) return false;
      throw error;
    }
  }

  /** Returns whether each change took effect, and throws any failure other than a conflict. */
  async applyOrThrow(changes: readonly Change[]): Promise<boolean[]> {
    return (await this.apply(changes)).map((outcome) => {
      if (outcome !== undefined && !isConflict(outcome)) throw outcome;
      return outcome === undefined;
    });
  }

  pathOf(relative: string): string {
    return relative === '' ? this.path : `${this.path}/${relative}`;
  }

  /** The size of these steps in a request, at most. */
  bytesOf(steps: readonly Step[]): number {
    const fixed = STEP_BYTES + this.path.length;
    return steps.reduce(
      (sum, { path, data }) => sum + fixed + path.length + (data?.length ?? 0),
      0,
    );
  }

  *#batchesOf(changes: readonly Change[]): Generator<Change[], void> {
    let batch: Change[] = [];
    let bytes = 0;
    for (const change of changes) {
      const more = this.bytesOf(change.steps);
      const isFull =
        batch.length === QUEUE_LIMITS.batchItemsMax || bytes + more > QUEUE_LIMITS.batchBytesMax;
      if (isFull && batch.length > 0) {
        yield batch;
        [batch, bytes] = [[], 0];
      }
      batch.push(change);
      bytes += more;
    }
    if (batch.length > 0) yield batch;
  }

  async #applyBatch(
    batch: readonly Change[],
    beforeDividing?: () => Promise<void>,
  ): Promise<Outcome[]> {
    let refusal: Outcome;
    const veto = (): Outcome => batch.find((it) => (refusal = it.veto?.())) && refusal;
    if (batch.length > 1 && veto() === undefined) {
      const outcome = await this.commit(
        batch.flatMap(({ steps }) => steps),
        veto,
      );
      const isRefused = outcome instanceof TransactionError || isClientError(outcome, 'tooLarge');
      if (!isRefused && refusal === undefined) return batch.map(() => outcome);
    }
    if (beforeDividing !== undefined) await beforeDividing();
    return Promise.all(batch.map((change) => this.#applyAlone(change)));
  }

  async #applyAlone(change: Change): Promise<Outcome> {
    const outcome = change.veto?.() ?? (await this.commit(change.steps, change.veto));
    if (!(outcome instanceof TransactionError)) return outcome;
    const step = change.steps[outcome.failedIndex];
    const harmless = step?.op === 'create' ? 'nodeExists' : 'noNode';
    if (step?.isOptional !== true || outcome.code !== harmless) return outcome;
    return this.#applyAlone({ ...change, steps: change.steps.toSpliced(outcome.failedIndex, 1) });
  }
}
