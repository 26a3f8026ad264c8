import { NO_OPTIONS } from '@bellwether/basics';
import type { Client } from '../client.ts';
import { checkOptions } from '../arguments.ts';
import { joinPath } from '../paths.ts';
import { LOCK_OPTIONS, type LockOptions } from './lock.ts';
import { WHEN_SUSPENDED_DEFAULT, type Hold } from './support/hold.ts';
import { createParentIn, nearest } from './support/wait-queue.ts';
import { waitFor, type WaitOptions } from './support/wait.ts';
import { nameOwner, readContenders, readIfExists, timeOf } from './support/contenders.ts';
import { acquireLease, tryAcquireLease, type LeaseQueues } from './support/lease-line.ts';
import { workWith } from './support/work.ts';

/** The options of a semaphore. Unlike for locks, `layout` defaults to `curator`. */
export type SemaphoreOptions = LockOptions;

/**
 * A counting semaphore with a fixed number of leases.
 *
 * Guarantees:
 * - At most `leases` leases are held at once, provided that all clients use the same number.
 * - Leases are granted in request order, and together if there are enough.
 * - A lease ends when it is released or its session ends.
 * - Fencing tokens increase from lease to lease.
 * - Only the first waiter watches the leases; the others watch their predecessor.
 *
 * Suspension and session loss are handled as in `Lock`. Compatible with Curator's
 * InterProcessSemaphoreV2, or with kazoo's Semaphore, whose lock is at `/path-__lock__`.
 *
 * @example
 * ```ts
 * import { Client } from 'bellwether/client';
 * import { Semaphore } from 'bellwether/recipes';
 *
 * const client = await Client.connect('zk1:2181,zk2:2181,zk3:2181');
 * const renderers = new Semaphore(client, '/semaphores/pdf', 4);
 * await renderers.use(() => console.log('one of at most four'));
 * ```
 */
export class Semaphore {
  readonly #client: Client;
  readonly #queues: LeaseQueues;
  readonly #path: string;

  /**
   * @param path the semaphore's znode, created if missing
   * @param leases the maximum number of concurrent holders
   */
  constructor(
    client: Client,
    path: string,
    leases: number,
    options: SemaphoreOptions = NO_OPTIONS,
  ) {
    checkOptions(options, LOCK_OPTIONS);
    const { id = '', whenSuspended = WHEN_SUSPENDED_DEFAULT, layout = 'curator' } = options;
    const isCurators = layout === 'curator';
    this.#client = client;
    this.#path = path;
    const lockPath = isCurators ? joinPath(path, 'locks') : `${path}-__lock__`;
    const common = { layout, data: id, whenSuspended, createParent: createParentIn(options) };
    this.#queues = {
      size: leases,
      lock: { ...common, path: lockPath, role: 'exclusive', blocker: nearest },
      leases: {
        ...common,
        path: isCurators ? joinPath(path, 'leases') : path,
        role: 'lease',
        blocker: (before) => (before.length < leases ? undefined : before[0]),
        wokenBy: 'anyone',
      },
    };
  }

  /** Waits for a lease. */
  acquire(options: WaitOptions = NO_OPTIONS): Promise<Hold> {
    return waitFor(
      this.#client,
      options,
      (signal) => acquireLease(this.#client, this.#queues, signal),
      {
        path: this.#path,
        findReason: () => this.#findReason(),
        discard: (lease) => lease.lose('acquired after the deadline'),
      },
    );
  }

  /**
   * Takes a lease if one is left for it after all earlier callers. Otherwise, or if an earlier
   * caller does not move on within about half a second, it resolves with undefined.
   */
  tryAcquire(options: WaitOptions = NO_OPTIONS): Promise<Hold | undefined> {
    return waitFor(
      this.#client,
      options,
      (signal) => tryAcquireLease(this.#client, this.#queues, signal),
      { path: this.#path, discard: (lease) => lease?.lose('acquired after the deadline') },
    );
  }

  /** Runs `work` while holding a lease. See `Lock.use`. */
  async use<T>(
    work: (lease: Hold) => Promise<T> | T,
    options: WaitOptions = NO_OPTIONS,
  ): Promise<T> {
    return workWith(await this.acquire(options), work);
  }

  async #findReason(): Promise<string> {
    const held = await readContenders(this.#client, this.#queues.leases.path, 'lease');
    const [first] = held;
    const holder =
      first && (await readIfExists(this.#client, this.#queues.leases.path, first.name));
    if (holder === undefined || held.length < this.#queues.size)
      return 'one has just been released';
    const since = `${nameOwner(holder)} since ${timeOf(holder)}`;
    return `all ${this.#queues.size} leases are held, the first by ${since}`;
  }
}
