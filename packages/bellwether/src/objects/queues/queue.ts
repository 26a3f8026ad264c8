import { CALL_OPTIONS, type CallOptions, type Given, kindOf, NO_OPTIONS } from '@bellwether/basics';
import {
  checkOptions as checkRequest,
  retry,
  waitFor,
  waitForChange,
} from '@bellwether/client/internal';
import { ClusterError } from '@bellwether/cluster';
import { QUEUE_LIMITS } from './limits.ts';
import { type FailedQueueItem, type FailedSelection, QueueAdmin } from './queue-admin.ts';
import type { QueueStatus } from './queue-status.ts';
import { decodeName } from '../app-znodes.ts';
import { checkWork, checkOptions } from '../arguments.ts';
import { call, inAnySession } from '../data/calls.ts';
import { encodeWhole } from '../json.ts';
import type { Activity } from '../locks/activity.ts';
import { APP_CALL_OPTIONS, type AppCallOptions } from '../outages.ts';
import { rethrowPaced } from '../refusals.ts';
import type { Claim } from './claim.ts';
import { Consumer } from './consumer.ts';
import { Inlet } from './inlet.ts';
import { type QueueTransactionOptions, sendPut } from './joined-put.ts';
import {
  checkCount,
  checkItemOptions,
  checkKey,
  NEW_ITEM,
  type NewQueueItem,
  PUT_OPTIONS,
  type QueueItemOptions,
  type QueuePutOptions,
  type QueueWorkOptions,
  workSettingsOf,
} from './options.ts';
import { type EncodedItem, Producer } from './producer.ts';
import type { QueueFunction } from './run.ts';
import type { QueueScope } from './scope.ts';
import { type AppQueueItem, TakenItem } from './taken-item.ts';
import { Takers } from './takers.ts';
import { QueueWorker } from './worker.ts';

/** The part of the failed set to read. */
export interface FailedItemsOptions extends AppCallOptions {
  /** At most 1,000. Default: 100. */
  readonly limit?: number | undefined;
  /** The number of newer items to skip. Default: 0. */
  readonly offset?: number | undefined;
}
const PAGE_OPTIONS = { ...APP_CALL_OPTIONS, limit: true, offset: true } as const;

type JoinedCallOptions = AppCallOptions & Given<QueueTransactionOptions>;
const JOINED_CALL_OPTIONS = { ...APP_CALL_OPTIONS, transaction: true } as const;
const JOINED_PUT_OPTIONS = { ...PUT_OPTIONS, transaction: true } as const;

/** What an application's queues share. */
export interface QueueOwner {
  readonly activity: Activity;
  /** Those that have not stopped. */
  readonly workers: Set<QueueWorker>;
  readonly isClosing: boolean;
}

/**
 * A work queue of JSON values that all replicas share. Delivery is at least once: an item goes to
 * one consumer at a time, and stays until it is done or in the failed set. Once the application is
 * closing, calls that take an item reject with STOPPED.
 *
 * Most workers set only `concurrency` and `attempts`, and most puts at most `key` and
 * `delayMs`.
 *
 * @example
 * ```ts
 * import { joinCluster } from 'bellwether';
 *
 * const app = await joinCluster({ dataDir: 'data' });
 * const mail = app.queue('mail');
 * mail.work(({ value }) => console.log('sending', value), { concurrency: 10, attempts: 13 });
 * await mail.put({ to: 'ada@example.com' }, { key: 'welcome:ada' }); // once for this key
 * ```
 */
export class AppQueue<T = unknown> {
  /** @internal For the outboxes of the application's databases. */
  readonly inlet: Inlet;
  readonly #scope: QueueScope;
  readonly #owner: QueueOwner;
  readonly #producer: Producer;
  readonly #admin: QueueAdmin;
  readonly #takers = new Takers();
  readonly #workers = new Map<QueueWorker, 'current' | 'replaceable'>();
  #consumer: Consumer | undefined;

  /** @internal Use `app.queue(name)`. */
  constructor(scope: QueueScope, owner: QueueOwner) {
    this.#scope = scope;
    this.#owner = owner;
    this.#producer = new Producer(scope);
    this.inlet = new Inlet(scope, this.#producer);
    const { client, wallMs } = scope.context;
    this.#admin = new QueueAdmin(client, scope.store.path, wallMs, scope.context);
  }

  /** @internal */
  allowReplacement(): void {
    for (const worker of this.#workers.keys()) this.#workers.set(worker, 'replaceable');
  }

  /** @internal Finishes this process's writes. */
  async close(): Promise<void> {
    await Promise.allSettled([this.#producer.latest, this.#consumer?.close()]);
  }

  /**
   * Adds a value of up to 1 MB as JSON. Items start by priority, then in order of arrival. A
   * value whose contents JSON drops, such as a Set or an Error, is refused.
   *
   * Resolves with true, or with false if the queue knows the `key`, and it has added nothing.
   *
   * In the callback of a transaction, or with `transaction`, the item is added when that commits,
   * and waits in the database while the queue is full. The result is then undefined, because the
   * key is compared only after the commit. Invalid arguments then throw at once,
   * which rolls a synchronous function back.
   *
   * @throws ClusterError QUEUE_FULL, PROPOSAL_TOO_LARGE or BAD_OPTIONS; the client's errors
   */
  put(
    value: T,
    options: QueuePutOptions & Given<QueueTransactionOptions> = NO_OPTIONS,
  ): Promise<boolean | undefined> {
    const transaction = this.#transactionOf(options);
    if (transaction === undefined) return this.#putOne(value, options);
    checkRequest(options, JOINED_PUT_OPTIONS);
    return this.#join([this.#encode(value, options, this.#scope.source)], transaction);
  }

  /** Adds all items, in order, if the transaction commits. Duplicates are dropped only then. */
  putMany(items: readonly NewQueueItem<T>[], options: QueueTransactionOptions): Promise<void>;
  /**
   * Adds up to 100,000 items, in order. If one is invalid, or they would exceed `itemsMax` or the
   * memory quota, it adds none. If it fails midway, as when another writer takes the room, it
   * rejects with a `PartialPutError`. After an `indeterminate` error, keys make a repetition safe.
   * In the callback of a transaction, it joins that, and its items count as `pending`.
   */
  putMany(
    items: readonly NewQueueItem<T>[],
    options?: AppCallOptions,
  ): Promise<{ readonly added: number; readonly duplicates: number; readonly pending?: number }>;
  putMany(
    items: readonly NewQueueItem<T>[],
    options: JoinedCallOptions = NO_OPTIONS,
  ): Promise<unknown> {
    const transaction = this.#transactionOf(options);
    if (transaction === undefined) return this.#putAll(items, options);
    const joined = this.#join(this.#encodeAll(items, options), transaction);
    return options.transaction
      ? joined
      : joined.then(() => ({ added: 0, duplicates: 0, pending: items.length }));
  }

  /**
   * Runs `work` on the queue's items until the worker is stopped or the application closes. An item
   * whose run fails gets further attempts, and then enters the failed set.
   */
  work(work: QueueFunction<T>, options: QueueWorkOptions = NO_OPTIONS): QueueWorker {
    const scope = this.#scope;
    const { workers, isClosing } = this.#owner;
    checkWork(work, scope.source);
    const settings = workSettingsOf(options, scope.context, scope.source);
    if (isClosing) throw new ClusterError('STOPPED', `${scope.source}: the app is closed`);
    for (const [earlier, standing] of this.#workers)
      if (standing === 'replaceable') void earlier.stop();
    const onStopped = (): void => {
      workers.delete(worker);
      this.#workers.delete(worker);
    };
    const worker = new QueueWorker({
      scope,
      consumer: this.#consume(),
      work,
      settings,
      onStopped,
      isClosing: () => this.#owner.isClosing,
    });
    workers.add(worker);
    this.#workers.set(worker, 'current');
    return worker;
  }

  /**
   * Waits for an item, runs `work` on it, and completes it. If `work` throws, the item returns to
   * the queue and this rejects. `work` must stop when the item's signal aborts.
   */
  async use<Result>(
    work: (item: AppQueueItem<T>) => Promise<Result> | Result,
    options: CallOptions = NO_OPTIONS,
  ): Promise<Result> {
    checkWork(work, this.#scope.source);
    const item = (await this.#take('waits', options))!;
    return this.#owner.activity.track(item.use(this.#scope.context, work));
  }

  /** Waits for an item, which the caller must complete or release. */
  take(options: CallOptions = NO_OPTIONS): Promise<AppQueueItem<T>> {
    return this.#withoutFunction(this.#take('waits', options)) as Promise<TakenItem<T>>;
  }

  /** Takes an item if one is free. */
  tryTake(options: AppCallOptions = NO_OPTIONS): Promise<AppQueueItem<T> | undefined> {
    const { context, source } = this.#scope;
    return this.#withoutFunction(
      context.outages.cancelling(source, 'read', options, (given) => this.#take('tries', given)),
    );
  }

  /** Counts the items that are neither done nor failed, including those that run or are delayed. */
  size(options: AppCallOptions = NO_OPTIONS): Promise<number> {
    const { store, context, source } = this.#scope;
    const count = async (signal: AbortSignal): Promise<number> => {
      await this.inlet.afterFlush(() => Promise.allSettled([this.#producer.latest]));
      return retry(store.client, () => store.count(['entries', 'delayed', 'suspects']), signal);
    };
    const wait = (given: CallOptions): Promise<number> =>
      waitFor(store.client, given, count, { path: store.path });
    return context.outages.cancelling(source, 'read', options, wait).catch(rethrowPaced);
  }

  /** Reads the number of items in each state, the age of the oldest, and the latest outcomes. */
  async status(options: AppCallOptions = NO_OPTIONS): Promise<QueueStatus> {
    return this.#read(options, async () => {
      await this.#consumer?.tally.save();
      return this.#admin.status();
    });
  }

  /** Reads the failed set, newest first. */
  async failed(options: FailedItemsOptions = NO_OPTIONS): Promise<FailedQueueItem<T>[]> {
    const { source } = this.#scope;
    checkOptions(options, PAGE_OPTIONS, source);
    const { limit, offset, ...rest } = options;
    checkCount(source, 'limit', limit, { max: QUEUE_LIMITS.pageItemsMax });
    checkCount(source, 'offset', offset, { min: 0 });
    return (await this.#read(rest, () =>
      this.#admin.failed({ limit, offset }),
    )) as FailedQueueItem<T>[];
  }

  /** Returns failed items to the queue, with all their attempts. Resolves with their number. */
  async retryFailed(
    ids: readonly string[] | 'all',
    options: AppCallOptions = NO_OPTIONS,
  ): Promise<number> {
    this.#checkSelection(ids);
    return this.#write(options, () => this.#admin.retryFailed(ids));
  }

  /** Deletes failed items and their keys. Resolves with their number. */
  async removeFailed(
    ids: readonly string[] | 'all',
    options: AppCallOptions = NO_OPTIONS,
  ): Promise<number> {
    this.#checkSelection(ids);
    return this.#write(options, () => this.#admin.removeFailed(ids));
  }

  /**
   * Deletes the item with this key, and the key. False if it runs, is done or has failed. This lists
   * the whole queue, unless the item still has its first delay and no put has used `replace`.
   */
  async cancel(key: string, options: AppCallOptions = NO_OPTIONS): Promise<boolean> {
    checkKey(key, this.#scope.source);
    return this.#write(options, () => this.#admin.cancel(key));
  }

  /** Lets the next put with this key add an item. Resolves with true if the key was known. */
  async forgetKey(key: string, options: AppCallOptions = NO_OPTIONS): Promise<boolean> {
    checkKey(key, this.#scope.source);
    return this.#write(options, () => this.#admin.forgetKey(key));
  }

  /** Deletes all items except those that run or have failed. Resolves with their number. */
  async clear(options: AppCallOptions = NO_OPTIONS): Promise<number> {
    return this.#write(options, () => this.#admin.clear());
  }

  /** Stops all replicas from starting items, also after a restart. Runs and puts continue. */
  async pause(options: AppCallOptions = NO_OPTIONS): Promise<void> {
    return this.#write(options, () => this.#admin.pause());
  }

  /** Ends a pause. */
  async resume(options: AppCallOptions = NO_OPTIONS): Promise<void> {
    return this.#write(options, () => this.#admin.resume());
  }

  #encode(value: T, options: QueueItemOptions, source: string): EncodedItem {
    const data = encodeWhole(value, `an item of ${source}`, QUEUE_LIMITS.itemBytesMax);
    checkItemOptions(options, source);
    return { data, options };
  }

  #encodeAll(items: readonly NewQueueItem<T>[], options: JoinedCallOptions): EncodedItem[] {
    const { source } = this.#scope;
    checkOptions(options, JOINED_CALL_OPTIONS, source);
    if (!Array.isArray(items) || items.length > QUEUE_LIMITS.pendingPutsMax) {
      const found = Array.isArray(items) ? `${items.length} items` : kindOf(items);
      const expected = `an array of up to ${QUEUE_LIMITS.pendingPutsMax} items like { value }`;
      throw new ClusterError('BAD_OPTIONS', `${source}: putMany takes ${expected}, not ${found}`);
    }
    return Array.from<NewQueueItem<T>, EncodedItem>(items, (item, at) => {
      const place = `${source}, at index ${at}`;
      checkOptions(item, NEW_ITEM, place);
      return this.#encode(item.value, item, place);
    });
  }

  async #putOne(value: T, options: QueuePutOptions): Promise<boolean> {
    checkRequest(options, JOINED_PUT_OPTIONS);
    return (await this.#put([this.#encode(value, options, this.#scope.source)], options)) > 0;
  }

  async #putAll(items: readonly NewQueueItem<T>[], options: AppCallOptions) {
    const encoded = this.#encodeAll(items, options);
    const added = await this.#put(encoded, options);
    return { added, duplicates: encoded.length - added };
  }

  /** A function that sets limits for its put may also be called from a transaction, whose own apply. */
  #transactionOf(given: JoinedCallOptions): unknown {
    const { context, source } = this.#scope;
    if (given?.transaction === undefined) return context.transactions.current;
    if ((given.signal ?? given.timeoutMs ?? given.failFast) !== undefined) {
      const fault = 'signal, timeoutMs and failFast cannot be used with transaction';
      throw new ClusterError('BAD_OPTIONS', `${source}: ${fault}: pass them to db.with()`);
    }
    return given.transaction;
  }

  #join(encoded: readonly EncodedItem[], transaction: unknown): Promise<undefined> {
    const { context, store, source } = this.#scope;
    const putMs = Math.ceil(context.wallMs());
    const items = encoded.map(
      ({ data, options: { priority, delayMs, key, replace, attempts } }) => {
        const options = JSON.stringify({ priority, delayMs, key, replace, attempts });
        return { putMs, options, value: data.toString() };
      },
    );
    const queue = decodeName(store.path.slice(store.path.lastIndexOf('/') + 1));
    return sendPut(transaction, { caller: context.replica.id, queue, items }, source);
  }

  #put(
    items: readonly EncodedItem[],
    { signal, timeoutMs, failFast }: AppCallOptions,
  ): Promise<number> {
    const { context, source } = this.#scope;
    const options =
      failFast === undefined ? { signal, timeoutMs } : { signal, timeoutMs, failFast };
    return context.outages.cancelling(source, 'write', options, (given) =>
      this.#send(items, given),
    );
  }

  #send(items: readonly EncodedItem[], { signal, timeoutMs }: CallOptions): Promise<number> {
    const put = (ended?: AbortSignal): Promise<number> => this.#producer.put(items, ended);
    const isLimited = signal !== undefined || timeoutMs !== undefined;
    const putting = isLimited
      ? waitForChange(this.#scope.store.client, { signal, timeoutMs }, put)
      : put();
    return putting.catch(rethrowPaced);
  }

  #withoutFunction(taking: Promise<TakenItem<T> | undefined>): Promise<TakenItem<T> | undefined> {
    const { context, store } = this.#scope;
    const cover = context.holds.continueIn(store.path);
    return taking.then((item) => {
      if (item !== undefined) cover(item.held);
      return item;
    });
  }

  #consume(): Consumer {
    if (this.#consumer?.isClosed !== false) this.#consumer = new Consumer(this.#scope);
    return this.#consumer;
  }

  async #take(
    patience: 'waits' | 'tries',
    options: CallOptions,
  ): Promise<TakenItem<T> | undefined> {
    const { store, source } = this.#scope;
    const { client, path } = store;
    const { activity } = this.#owner;
    checkOptions(options, CALL_OPTIONS, source);
    const sync = () => this.#scope.context.patience.opened?.sync(path) ?? Promise.resolve();
    const take = async (signal: AbortSignal): Promise<Claim | undefined> => {
      // The reply follows the events of all items that the server has.
      if (patience === 'tries') await this.#read({ signal, failFast: false }, sync);
      return this.#takers.take(this.#consume(), patience, signal);
    };
    const claim = await activity.untilDrain(options, (own) =>
      waitFor(client, own, take, {
        path,
        findReason: () => this.#whyNoItem(),
        discard: (late) => void late?.end('unused'),
      }),
    );
    return claim && new TakenItem<T>(client, claim, activity);
  }

  async #whyNoItem(): Promise<string> {
    const { isPaused, waiting, running, delayed, suspects } = await this.#admin.status();
    if (isPaused) return 'the queue is paused';
    const count = waiting + running + delayed + suspects;
    if (count === 0) return 'the queue is empty';
    return `all ${count} items are taken${delayed + suspects > 0 ? ' or delayed' : ''}`;
  }

  #checkSelection(ids: FailedSelection): void {
    if (ids === 'all' || (Array.isArray(ids) && ids.every((id) => typeof id === 'string'))) return;
    const message = `expected 'all' or an array of the items' ids, which are strings`;
    throw new ClusterError('BAD_OPTIONS', `${this.#scope.source}: ${message}`);
  }

  #read<Result>(options: AppCallOptions, read: () => Promise<Result>): Promise<Result> {
    const { store, source } = this.#scope;
    return call(this.#scope.context, source, 'read', options, () =>
      this.inlet.afterFlush(() => inAnySession(() => store.sync().then(read))),
    );
  }

  #write<Result>(options: AppCallOptions, write: () => Promise<Result>): Promise<Result> {
    return call(this.#scope.context, this.#scope.source, 'write', options, () =>
      this.inlet.afterFlush(write),
    );
  }
}
