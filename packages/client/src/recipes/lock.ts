import { NO_OPTIONS, type KnownOptions } from '@bellwether/basics';
import type { Client } from '../client.ts';
import { checkOptions } from '../arguments.ts';
import { WHEN_SUSPENDED_DEFAULT, type Hold, type WhenSuspended } from './support/hold.ts';
import type { Layout } from '@bellwether/protocol';
import {
  acquire,
  createParentIn,
  nearest,
  tryAcquire,
  type WaitQueueOptions,
} from './support/wait-queue.ts';
import type { WaitOptions } from './support/wait.ts';
import { workWith } from './support/work.ts';
import { readContenderIds } from './support/contenders.ts';

/** The options of locks and elections. */
export interface LockOptions {
  /** An identifier that other clients can read. Default: empty. */
  readonly id?: string;
  /** The library whose znode naming to use, for interoperability. Default: `kazoo`. */
  readonly layout?: Layout;
  /** The holder's behaviour while the client is disconnected. Default: `holdOn`. */
  readonly whenSuspended?: WhenSuspended;
}
export const LOCK_OPTIONS: KnownOptions<LockOptions> = {
  id: true,
  layout: ['kazoo', 'curator'],
  whenSuspended: ['stop', 'holdOn'],
};

/**
 * A fair, exclusive lock.
 *
 * Guarantees:
 * - There is no other holder while the holder's session is alive. The lock is not reentrant: a
 *   second `acquire` on the same client waits too.
 * - Fencing tokens increase from holder to holder.
 * - A holder that crashes loses the lock when its session expires. Closing the client releases it
 *   immediately.
 * - Each waiter watches only its predecessor.
 *
 * While the client is suspended, the lock is held for as long as the session is certain to be
 * alive, and the hold's signal aborts shortly before that time ends. With `whenSuspended: 'stop'`,
 * the signal aborts immediately, the znode is deleted on reconnect, and the lock must be acquired
 * again. Waiters keep their position. If the session is lost, the signal aborts and waiters rejoin
 * the queue.
 *
 * @example
 * ```ts
 * import { Client } from 'bellwether/client';
 * import { Lock } from 'bellwether/recipes';
 *
 * const client = await Client.connect('zk1:2181,zk2:2181,zk3:2181');
 * await new Lock(client, '/locks/report').use(({ signal, fencingToken }) => {
 *   if (!signal.aborted) console.log(`holding the lock with token ${fencingToken}`);
 * });
 * ```
 */
export class Lock {
  readonly #client: Client;
  readonly #waitQueue: WaitQueueOptions;

  /** @param path the lock's znode, created if missing; its children are the contenders */
  constructor(client: Client, path: string, options: LockOptions = NO_OPTIONS) {
    checkOptions(options, LOCK_OPTIONS);
    const { id = '', layout = 'kazoo', whenSuspended = WHEN_SUSPENDED_DEFAULT } = options;
    this.#client = client;
    this.#waitQueue = {
      path,
      layout,
      whenSuspended,
      role: 'exclusive',
      data: id,
      blocker: nearest,
      createParent: createParentIn(options),
    };
  }

  /** Waits for the lock. Rejects with `operationTimeout`, `aborted`, `closed` or a server error. */
  acquire(options: WaitOptions = NO_OPTIONS): Promise<Hold> {
    return acquire(this.#client, this.#waitQueue, options);
  }

  /** Acquires the lock if it has no holder or waiter; otherwise resolves with undefined. */
  tryAcquire(options: WaitOptions = NO_OPTIONS): Promise<Hold | undefined> {
    return tryAcquire(this.#client, this.#waitQueue, options);
  }

  /**
   * Runs `work` while holding the lock, and always releases it. `work` must stop when the hold's
   * signal aborts. If the lock is lost before `work` ends, this rejects with `lost` regardless of
   * the result; `cause` is then the error of `work`, if any.
   */
  async use<T>(
    work: (hold: Hold) => Promise<T> | T,
    options: WaitOptions = NO_OPTIONS,
  ): Promise<T> {
    return workWith(await this.acquire(options), work);
  }

  /** Lists the `id`s of the holder and the waiters, in order. */
  contenders(options: WaitOptions = NO_OPTIONS): Promise<readonly string[]> {
    return readContenderIds(this.#client, this.#waitQueue.path, options);
  }
}
