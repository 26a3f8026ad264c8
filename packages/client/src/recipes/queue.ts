import { checkHolder, NO_OPTIONS, type KnownOptions } from '@bellwether/basics';
import { whenAborted } from '../abort-listeners.ts';
import type { Client } from '../client.ts';
import { ClientError, isClientError } from '../errors.ts';
import { checkOptions } from '../arguments.ts';
import { REQUEST_OPTIONS } from '../options.ts';
import { joinPath } from '../paths.ts';
import type { WatchOptions } from '../watching-client.ts';
import { Lock } from './lock.ts';
import type { QueueItem } from './queue-item.ts';
import { Alarm } from './support/alarm.ts';
import { WHEN_SUSPENDED_DEFAULT, type Hold, type WhenSuspended } from './support/hold.ts';
import { waitFor, waitForChange, type WaitOptions } from './support/wait.ts';
import { retry } from './support/retry.ts';
import { QueueEntries } from './support/queue-entries.ts';
import { workWith } from './support/work.ts';

const PRIORITY_DEFAULT = 100;
const PRIORITY_MAX = 999;

/** The options of a queue. */
export interface QueueOptions {
  /** The consumer's behaviour while the client is disconnected. Default: `holdOn`. */
  readonly whenSuspended?: WhenSuspended;
}
const OPTIONS: KnownOptions<QueueOptions> = { whenSuspended: ['stop', 'holdOn'] };

/** Options of `PriorityQueue.put`. */
export interface PutOptions extends WaitOptions {
  /** 0 to 999; the lowest is taken first. Default: 100. */
  readonly priority?: number | undefined;
}
const PUT_OPTIONS: KnownOptions<PutOptions> = { ...REQUEST_OPTIONS, priority: true };

/**
 * A priority queue whose items are removed only when a consumer completes them.
 *
 * Guarantees:
 * - Delivery is at least once. An item goes to one consumer at a time, and is delivered again if
 *   that consumer releases it or loses its session. `complete` rejects for a lost item.
 * - Items are ordered by priority, lowest number first, then by insertion.
 * - Waiting consumers form a queue, and a new item wakes only the first.
 * - With more than 1,000 items, the list is not read again for every `take`. An urgent item may
 *   then be overlooked for ten times as long as reading the list takes.
 * - `put` rejects with `indeterminate` if its reply is lost; retrying may add a duplicate.
 *
 * While the client is suspended, an item is held for as long as the session is certain to be alive
 * (with `stop`, it is given up immediately), and its signal aborts shortly before. Consumers keep
 * waiting. Compatible with kazoo's LockingQueue.
 *
 * The first `take` lists the whole queue. The object then caches its first eighth, and at least
 * 10,000 names, so the cost of an item does not grow with the backlog.
 */
export class PriorityQueue {
  readonly #client: Client;
  readonly #path: string;
  readonly #entries: string;
  readonly #taken: string;
  readonly #items: QueueEntries;
  readonly #waiting: Lock;
  #isEnsured = false;

  /** @param path the queue's znode, created if missing */
  constructor(client: Client, path: string, options: QueueOptions = NO_OPTIONS) {
    checkOptions(options, OPTIONS);
    this.#client = client;
    this.#path = path;
    this.#entries = joinPath(path, 'entries');
    this.#taken = joinPath(path, 'taken');
    this.#waiting = new Lock(client, joinPath(path, 'waiting'));
    const places = { entries: this.#entries, taken: this.#taken };
    const whenSuspended = options.whenSuspended ?? WHEN_SUSPENDED_DEFAULT;
    this.#items = new QueueEntries(client, places, whenSuspended);
  }

  /** Adds an item. */
  put(data: Uint8Array | string, options?: PutOptions): Promise<void>;
  /** @deprecated The priority is an option: `put(data, { priority })`. */
  put(data: Uint8Array | string, priority?: number, options?: WaitOptions): Promise<void>;
  async put(
    data: Uint8Array | string,
    given: PutOptions | number = NO_OPTIONS,
    more: WaitOptions = NO_OPTIONS,
  ): Promise<void> {
    const options = typeof given === 'number' ? { ...more, priority: given } : given;
    checkOptions(options, PUT_OPTIONS);
    const { priority = PRIORITY_DEFAULT, signal: ended, timeoutMs } = options;
    if (!Number.isInteger(priority) || priority < 0 || priority > PRIORITY_MAX) {
      throw new ClientError('badArguments', { message: `invalid priority ${priority}` });
    }
    const name = `entry-${String(priority).padStart(3, '0')}-`;
    await waitForChange(this.#client, { signal: ended, timeoutMs }, (signal) => {
      const sequential = { sequential: true, signal };
      const create = () => this.#client.create(joinPath(this.#entries, name), data, sequential);
      return this.#withPaths(signal, create);
    });
  }

  /** Waits for an item, and takes it. */
  take(options: WaitOptions = NO_OPTIONS): Promise<QueueItem> {
    return waitFor(this.#client, options, (signal) => this.#take(signal), {
      path: this.#path,
      findReason: () => this.#findReason(),
      discard: (item) => void item.release().catch(() => undefined),
    });
  }

  /** Takes an item if there is one. */
  tryTake(options: WaitOptions = NO_OPTIONS): Promise<QueueItem | undefined> {
    return waitFor(this.#client, options, (signal) => this.#tryTake(signal), {
      path: this.#path,
      discard: (item) => void item?.release().catch(() => undefined),
    });
  }

  /**
   * Takes an item, runs `work` on it, and completes it, unless `work` has already completed or
   * released it. If `work` rejects, the item returns to the queue. `work` must stop when the item's
   * signal aborts. If the item may have been lost before `work` ended, this rejects with `lost`
   * regardless of the result.
   */
  async use<T>(
    work: (item: QueueItem) => Promise<T> | T,
    options: WaitOptions = NO_OPTIONS,
  ): Promise<T> {
    return workOn(await this.take(options), work);
  }

  /** Counts the items that are not completed, including those currently taken. */
  size(options: WaitOptions = NO_OPTIONS): Promise<number> {
    const check = async (signal: AbortSignal): Promise<number> => {
      await this.#ensure(signal);
      const stat = await retry(this.#client, () => this.#client.exists(this.#entries), signal);
      return stat?.numChildren ?? 0;
    };
    return waitFor(this.#client, options, check, { path: this.#path });
  }

  async #findReason(): Promise<string> {
    const stat = await this.#client.exists(this.#entries);
    const items = stat?.numChildren ?? 0;
    return items === 0 ? 'the queue is empty' : `all ${items} items are taken`;
  }

  #tryTake(signal: AbortSignal, watch?: WatchOptions): Promise<QueueItem | undefined> {
    const take = () => this.#items.takeFirst(watch);
    return this.#withPaths(signal, () => retry(this.#client, take, signal));
  }

  async #take(signal: AbortSignal): Promise<QueueItem> {
    const atOnce = await this.#tryTake(signal);
    if (atOnce !== undefined) return atOnce;
    for (;;) {
      const turn = await this.#waiting.acquire({ signal });
      try {
        const item = await this.#takeNext(turn, signal);
        if (item !== undefined) return item;
      } finally {
        await turn.release();
      }
    }
  }

  /** Waits for an item at the head of the consumer queue. Undefined if that position is lost. */
  async #takeNext(turn: Hold, signal: AbortSignal): Promise<QueueItem | undefined> {
    const alarm = new Alarm();
    whenAborted(turn.signal, alarm.ring);
    try {
      while (!turn.signal.aborted) {
        const item = await this.#tryTake(signal, alarm.watch);
        if (item !== undefined) return item;
        await alarm.wait(signal);
      }
      return undefined;
    } finally {
      alarm.close();
    }
  }

  /** The paths may have been deleted since they were created, or be missing from a restored tree. */
  async #withPaths<T>(signal: AbortSignal, work: () => Promise<T>): Promise<T> {
    await this.#ensure(signal);
    try {
      return await work();
    } catch (error) {
      if (!isClientError(error, 'noNode')) throw error;
    }
    this.#isEnsured = false;
    await this.#ensure(signal);
    return work();
  }

  async #ensure(signal: AbortSignal): Promise<void> {
    if (this.#isEnsured) return;
    const paths = [this.#entries, this.#taken];
    const ensure = (): Promise<unknown> =>
      Promise.all(paths.map((path) => this.#client.ensurePath(path, { signal })));
    await retry(this.#client, ensure, signal);
    this.#isEnsured = true;
  }
}

function workOn<T>(taken: QueueItem, work: (item: QueueItem) => Promise<T> | T): Promise<T> {
  return workWith(taken, async (item) => {
    checkHolder(work);
    const result = await work(item);
    const isDecided = !item.isHeld && item.loss === undefined;
    if (isDecided) return result;
    // The work may have returned early because of it.
    item.signal.throwIfAborted();
    await item.complete();
    return result;
  });
}

/**
 * A first-in, first-out queue, with the guarantees of `PriorityQueue`.
 *
 * @example
 * ```ts
 * import { Client } from 'bellwether/client';
 * import { Queue } from 'bellwether/recipes';
 *
 * const client = await Client.connect('zk1:2181,zk2:2181,zk3:2181');
 * const queue = new Queue(client, '/jobs');
 * await queue.put('resize image 7');
 * await queue.use(({ data }) => console.log(String(data))); // returns to the queue if this throws
 * ```
 */
export class Queue {
  readonly #queue: PriorityQueue;

  /** @param path the queue's znode, created if missing */
  constructor(client: Client, path: string, options: QueueOptions = NO_OPTIONS) {
    this.#queue = new PriorityQueue(client, path, options);
  }

  /** Adds an item at the end. */
  async put(data: Uint8Array | string, options: WaitOptions = NO_OPTIONS): Promise<void> {
    checkOptions(options, REQUEST_OPTIONS);
    await this.#queue.put(data, options);
  }

  /** Waits for an item, and takes it. */
  take(options: WaitOptions = NO_OPTIONS): Promise<QueueItem> {
    return this.#queue.take(options);
  }

  /** Takes an item if there is one. */
  tryTake(options: WaitOptions = NO_OPTIONS): Promise<QueueItem | undefined> {
    return this.#queue.tryTake(options);
  }

  /** Takes an item, runs `work` on it, and completes it. See `PriorityQueue.use`. */
  use<T>(work: (item: QueueItem) => Promise<T> | T, options: WaitOptions = NO_OPTIONS): Promise<T> {
    return this.#queue.use(work, options);
  }

  /** Counts the items that are not completed, including those currently taken. */
  size(options: WaitOptions = NO_OPTIONS): Promise<number> {
    return this.#queue.size(options);
  }
}
