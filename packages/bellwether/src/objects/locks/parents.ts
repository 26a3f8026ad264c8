import { realTime } from '@bellwether/basics';
import { type Client, isClientError } from '@bellwether/client';
import { isTransient } from '@bellwether/client/internal';
import { chunksOf } from '../queues/queue-store.ts';
import type { AppContext } from '../context.ts';
import { RELEASE_MS_MAX } from '../limits.ts';
import { settlesWithin } from '../within.ts';

/** A name is forgotten, and its parents are deleted, after a whole period without a release. */
const PERIOD_MS = 5_000;
/**
 * The first releases of each period keep nothing. So a program that seldom locks leaves no znodes,
 * and the sequence numbers of a busy name start again long before they run out.
 */
const PLAIN_RELEASES = 100;
/** The size of all remembered parents, and what each costs in the memory quota beside its path. */
const BYTES_MAX = 2 * 2 ** 20;
const ZNODE_BYTES = 150;
/** The quota is checked again after creating parents of this size. */
const UNCHECKED_BYTES_MAX = 64 * 1024;
const DELETIONS_AT_ONCE = 100;

/** The znodes above the contenders of a lock or semaphore, topmost first. */
export type Parents = readonly [string, ...string[]];

interface RecentName {
  readonly parents: Parents;
  isKept: boolean;
  /** In the current period. */
  wasReleased: boolean;
}

const bytesOf = (parents: Parents): number => parents.length * (parents[0].length + ZNODE_BYTES);
const ignore = (): void => undefined;

/**
 * Creates and deletes the parent znodes of one client's locks. That takes two of a lock's four
 * writes, so it keeps the parents of names in constant use.
 *
 * Nothing depends on a kept parent: another replica or the servers may delete it, which they can
 * only while it is empty. Parents are containers, so the servers delete those of a crashed process.
 */
export class LockParents {
  static readonly #all = new WeakMap<Client, LockParents>();
  readonly #client: Client;
  readonly #probePath: string;
  readonly #recent = new Map<string, RecentName>();
  #bytes = 0;
  #uncheckedBytes = 0;
  #releases = 0;
  /**
   * The servers delete all empty containers from time to time. So after one was missing, the others
   * are created without a failed attempt first, until one turns out to exist.
   */
  #areGone = false;
  #hasKept = false;
  #isQuotaFull = false;
  #isClosed = false;
  #timer: NodeJS.Timeout | undefined;

  private constructor(context: AppContext) {
    this.#client = context.client;
    this.#probePath = `${context.root}/quota-probe`;
    context.onClose(async () => {
      this.#isClosed = true;
      realTime.clearTimeout(this.#timer);
      await settlesWithin(this.#forget([...this.#recent.values()]), RELEASE_MS_MAX);
    });
  }

  static of(context: AppContext): LockParents {
    if (!this.#all.has(context.client)) this.#all.set(context.client, new LockParents(context));
    return this.#all.get(context.client)!;
  }

  isLikelyThere(parents: Parents): boolean {
    return !this.#areGone && this.#recent.get(parents[0])?.isKept === true;
  }

  onMissing(): void {
    this.#areGone = true;
  }

  /** Does not wait, so that a contender follows at once: a container expires only after a child. */
  create(parents: Parents, onRefused: (error: unknown) => void): void {
    const onError = (error: unknown): void => {
      if (isClientError(error, 'nodeExists')) this.#areGone = false;
      else if (!isTransient(error)) onRefused(error);
    };
    for (const path of parents) this.#client.create(path, '', { kind: 'container' }).catch(onError);
    if (this.#hasKept) this.#uncheckedBytes += bytesOf(parents);
    if (this.#uncheckedBytes > UNCHECKED_BYTES_MAX) void this.#checkQuota();
  }

  /** Never rejects. The servers refuse it while there are other contenders. */
  async delete(parents: Parents): Promise<void> {
    const name = this.#recent.get(parents[0]);
    if (name !== undefined) name.isKept = false;
    await Promise.all(parents.toReversed().map((path) => this.#client.delete(path).catch(ignore)));
  }

  onReleased(parents: Parents): void {
    if (!this.#keep(parents)) void this.delete(parents);
  }

  /** Returns false for a name's first use, because many names have no second. */
  #keep(parents: Parents): boolean {
    if (this.#isClosed) return false;
    if (this.#timer === undefined) this.#beginPeriod();
    if (++this.#releases <= PLAIN_RELEASES || this.#isQuotaFull) return false;
    const name = this.#recent.get(parents[0]);
    if (name !== undefined) {
      name.isKept = name.wasReleased = this.#hasKept = true;
    } else if (this.#bytes < BYTES_MAX) {
      this.#bytes += bytesOf(parents);
      this.#recent.set(parents[0], { parents, isKept: false, wasReleased: true });
    }
    return name !== undefined;
  }

  #beginPeriod(): void {
    this.#timer = realTime.setTimeout(() => this.#endPeriod(), PERIOD_MS).unref();
  }

  #endPeriod(): void {
    void this.#forget([...this.#recent.values()].filter(({ wasReleased }) => !wasReleased));
    for (const name of this.#recent.values()) name.wasReleased = false;
    this.#releases = 0;
    this.#hasKept = this.#isQuotaFull = false;
    this.#timer = undefined;
    if (this.#recent.size > 0) this.#beginPeriod();
  }

  async #forget(names: readonly RecentName[]): Promise<void> {
    for (const { parents } of names) {
      this.#recent.delete(parents[0]);
      this.#bytes -= bytesOf(parents);
    }
    const kept = names.filter(({ isKept }) => isKept);
    for (const chunk of chunksOf(kept, DELETIONS_AT_ONCE)) {
      if (this.#client.state === 'closed') return;
      await Promise.all(chunk.map(({ parents }) => this.delete(parents)));
    }
  }

  /**
   * Above the memory quota, parents draw on the reserve that locks in use and counters need.
   * An ordinary znode does not, so its refusal shows that there is no room for idle parents.
   */
  async #checkQuota(): Promise<void> {
    this.#uncheckedBytes = 0;
    try {
      await this.#client.multi().create(this.#probePath).delete(this.#probePath).commit();
    } catch (error) {
      if (!isClientError(error, 'quotaExceeded')) return;
      this.#isQuotaFull = true;
      this.#hasKept = false;
      await this.#forget([...this.#recent.values()]);
    }
  }
}
