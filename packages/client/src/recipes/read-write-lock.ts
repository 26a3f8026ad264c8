import { NO_OPTIONS } from '@bellwether/basics';
import type { Client } from '../client.ts';
import { checkOptions } from '../arguments.ts';
import { LOCK_OPTIONS, type LockOptions } from './lock.ts';
import { WHEN_SUSPENDED_DEFAULT, type Hold } from './support/hold.ts';
import {
  acquire,
  nearest,
  nearestWriter,
  tryAcquire,
  type WaitQueueOptions,
} from './support/wait-queue.ts';
import type { WaitOptions } from './support/wait.ts';
import { workWith } from './support/work.ts';
import { readContenderIds } from './support/contenders.ts';

/**
 * A lock held by either many readers or one writer.
 *
 * Guarantees: those of `Lock` for writers. A reader waits only for earlier writers, and a writer
 * waits for all earlier contenders, so neither starves. A reader watches only the preceding writer
 * and a writer only its predecessor, so a release wakes only contenders that can proceed. A read
 * lock cannot be upgraded: release it first.
 *
 * Suspension and session loss are handled as in `Lock`.
 */
export class ReadWriteLock {
  readonly #client: Client;
  readonly #reader: WaitQueueOptions;
  readonly #writer: WaitQueueOptions;

  /** @param path the lock's znode, created if missing; its children are the contenders */
  constructor(client: Client, path: string, options: LockOptions = NO_OPTIONS) {
    checkOptions(options, LOCK_OPTIONS);
    const { id = '', layout = 'kazoo', whenSuspended = WHEN_SUSPENDED_DEFAULT } = options;
    const common = { path, layout, whenSuspended, data: id };
    this.#client = client;
    this.#reader = { ...common, role: 'read', blocker: nearestWriter };
    this.#writer = { ...common, role: 'write', blocker: nearest };
  }

  /** Acquires a read lock, after all earlier writers have released theirs. */
  acquireRead(options: WaitOptions = NO_OPTIONS): Promise<Hold> {
    return acquire(this.#client, this.#reader, options);
  }

  /** Acquires a read lock if no writer holds or awaits it; otherwise resolves with undefined. */
  tryAcquireRead(options: WaitOptions = NO_OPTIONS): Promise<Hold | undefined> {
    return tryAcquire(this.#client, this.#reader, options);
  }

  /** Acquires the write lock, after all earlier contenders have released theirs. */
  acquireWrite(options: WaitOptions = NO_OPTIONS): Promise<Hold> {
    return acquire(this.#client, this.#writer, options);
  }

  /** Acquires the write lock if it has no holder or waiter; otherwise resolves with undefined. */
  tryAcquireWrite(options: WaitOptions = NO_OPTIONS): Promise<Hold | undefined> {
    return tryAcquire(this.#client, this.#writer, options);
  }

  /** Runs `work` while holding a read lock. See `Lock.use`. */
  async useRead<T>(
    work: (hold: Hold) => Promise<T> | T,
    options: WaitOptions = NO_OPTIONS,
  ): Promise<T> {
    return workWith(await this.acquireRead(options), work);
  }

  /** Runs `work` while holding the write lock. See `Lock.use`. */
  async useWrite<T>(
    work: (hold: Hold) => Promise<T> | T,
    options: WaitOptions = NO_OPTIONS,
  ): Promise<T> {
    return workWith(await this.acquireWrite(options), work);
  }

  /** Lists the `id`s of the holders and the waiters, in order. */
  contenders(options: WaitOptions = NO_OPTIONS): Promise<readonly string[]> {
    return readContenderIds(this.#client, this.#reader.path, options);
  }
}
