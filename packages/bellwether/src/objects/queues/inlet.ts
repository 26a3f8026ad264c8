/*
 * Receives the rows of outboxes. The cursor of a database is the name of the only child of the
 * queue's `outboxes/DATABASE`: `POSITION-ID`. The transaction that adds items also replaces that
 * child, so it fails if the rows have been received, however late it arrives.
 */
import { isClientError, TransactionError } from '@bellwether/client';
import type {
  OutboxCursor,
  OutboxPlace,
  OutboxRow,
  QueueInlet,
} from '@bellwether/cluster/internal';
import { unknownData } from '../app-format.ts';
import { encodeName } from '../app-znodes.ts';
import { OUTBOXES } from '../layout.ts';
import { settlesWithin } from '../within.ts';
import { ITEM_FOLDERS } from './layout.ts';
import { QUEUE_LIMITS } from './limits.ts';
import { type QueueItemOptions, uniqueKeyOf } from './options.ts';
import { type Producer, queueFull } from './producer.ts';
import { isConflict, type Step } from './queue-store.ts';
import type { QueueScope } from './scope.ts';
import { keyPath } from './steps.ts';

/** A database that is down delays the calls on a queue by this much. */
const FLUSH_MS_MAX = 2_000;

const folderOf = (database: string): string => `${OUTBOXES}/${encodeName(database)}`;
const pathOf = (database: string, { position, id }: OutboxPlace): string =>
  `${folderOf(database)}/${position}-${id}`;

export class Inlet implements QueueInlet {
  readonly #scope: QueueScope;
  readonly #producer: Producer;
  readonly #flushes = new Map<string, () => Promise<unknown>>();

  constructor(scope: QueueScope, producer: Producer) {
    this.#scope = scope;
    this.#producer = producer;
  }

  follow(database: string, flush: () => Promise<unknown>): void {
    this.#flushes.set(database, flush);
  }

  /** Starts `call` once the items that this process has committed are in the queue. */
  afterFlush<Result>(call: () => Promise<Result>): Promise<Result> {
    if (this.#flushes.size === 0) return call();
    const flushes = [...this.#flushes.values()].map((flush) => flush());
    return settlesWithin(Promise.allSettled(flushes), FLUSH_MS_MAX).then(call);
  }

  async readCursor(database: string): Promise<OutboxCursor> {
    const { client, root } = this.#scope.context;
    const path = this.#scope.store.pathOf(folderOf(database));
    const [{ stat }, folder] = await Promise.all([
      client.getData(root),
      client.getChildren(path).catch((error: unknown) => {
        if (isClientError(error, 'noNode')) return undefined;
        throw error;
      }),
    ]);
    const receiver = `${database}@${stat.czxid}`;
    if (folder === undefined) return { last: undefined, zxid: 0, receiver };
    const [, position, id] = /^(\d+)-(\w+)$/.exec(folder.children.join()) ?? [];
    if (id === undefined)
      throw unknownData(path, 'delete it, which repeats the last hour of items');
    return { last: { position: Number(position), id }, zxid: folder.stat.pzxid, receiver };
  }

  async receive(
    database: string,
    { last }: OutboxCursor,
    rows: readonly OutboxRow[],
  ): Promise<boolean> {
    const { store } = this.#scope;
    const allOptions = rows.map((row) => JSON.parse(row.options) as QueueItemOptions);
    await this.#producer.open(allOptions);
    if (last === undefined) await store.client.ensurePath(store.pathOf(OUTBOXES));
    const items = await this.#stepsOfFitting(rows, allOptions);
    const steps: Step[] = [
      last === undefined
        ? { op: 'create', path: folderOf(database) }
        : { op: 'delete', path: pathOf(database, last) },
      { op: 'create', path: pathOf(database, rows[items.length - 1]!) },
      ...items.flat(),
    ];
    const failure = await store.commit(steps);
    if (failure === undefined) return true;
    if (!(failure instanceof TransactionError) || !isConflict(failure)) throw failure;
    // The cursor has moved, or another put has taken a key.
    if (failure.failedIndex === 0 || failure.code === 'nodeExists') return false;
    await store.open();
    throw failure;
  }

  /** The steps of each of the first rows that fit the queue and one request. A duplicate has none. */
  async #stepsOfFitting(
    rows: readonly OutboxRow[],
    allOptions: readonly QueueItemOptions[],
  ): Promise<Step[][]> {
    const { store, settings } = this.#scope;
    const [known, size] = await Promise.all([
      this.#knownKeys(allOptions.flatMap((it) => uniqueKeyOf(it) ?? [])),
      store.count(ITEM_FOLDERS),
    ]);
    const fitting: Step[][] = [];
    let [added, bytes] = [0, 0];
    for (const [at, { value, putMs }] of rows.entries()) {
      const options = allOptions[at]!;
      const key = uniqueKeyOf(options);
      const isNew = key === undefined || !known.has(key);
      if (isNew && size + ++added > settings.itemsMax) break;
      const steps = isNew
        ? this.#producer.stepsOf({ data: Buffer.from(value), options }, putMs)
        : [];
      bytes += store.bytesOf(steps);
      if (at > 0 && bytes > QUEUE_LIMITS.batchBytesMax) break;
      if (key !== undefined) known.add(key);
      fitting.push(steps);
    }
    if (fitting.length === 0) throw queueFull(this.#scope, 1, size);
    return fitting;
  }

  async #knownKeys(keys: readonly string[]): Promise<Set<string>> {
    const znodes = keys.length === 0 ? [] : await this.#scope.store.readLatest(keys.map(keyPath));
    return new Set(keys.filter((_, at) => znodes[at] !== undefined));
  }
}
