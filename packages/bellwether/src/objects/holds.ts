/*
 * Knows the holds within which code runs, and refuses the writes of a lost one.
 *
 * A write is checked each time that it is sent. For the tree of znodes that suffices, because a
 * write is void once its session has ended, and precedes a release that this process sends later.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import { ClientError } from '@bellwether/client';
import type { Hold } from '@bellwether/client/recipes';
import type { Fence } from '@bellwether/cluster/internal';

/** A lock, a singleton, a cron run or a queue item. */
export interface Held {
  readonly isHeld: boolean;
  readonly validForMs: number;
  /** Read once `isHeld` is false. Undefined after a proper end, which leaves later code unfenced. */
  readonly loss: Error | undefined;
  /** A hold without a function covers its caller only until that gives it back, even if lost. */
  readonly isGivenBack?: boolean;
}

class Link implements Fence {
  /** Undefined while the caller of `acquire` or `take` waits. */
  held: Held | undefined;
  readonly outer: Link | undefined;
  /** Those of `use`, the outermost first. */
  readonly locks: readonly Hold[];
  /** Set for a hold without a function. */
  readonly path: string | undefined;
  hasReturned = false;

  constructor(outer: Link | undefined, parts: { held?: Held; lock?: Hold; path?: string }) {
    const { held, lock, path } = parts;
    const locks = outer?.locks ?? [];
    this.held = held;
    this.outer = outer;
    this.locks = lock === undefined ? locks : [...locks.filter((it) => it.isHeld), lock];
    this.path = path;
  }

  get refusal(): Error | undefined {
    const cause = Link.#fold(this, undefined as Error | undefined, (found, held) =>
      found === undefined && !held.isHeld ? held.loss : found,
    );
    if (cause === undefined) return undefined;
    const message = `the write was refused, because its lock or job has been lost (${cause.message})`;
    return new ClientError('lost', { message, cause });
  }

  get validForMs(): number {
    return Link.#fold(this, Infinity, (leastMs, held) => {
      const ownMs = held.validForMs;
      const isOver = ownMs <= 0 && !held.isHeld && held.loss === undefined;
      return isOver ? leastMs : Math.min(leastMs, ownMs);
    });
  }

  /**
   * True if a new hold owes nothing to this one: it is finished and has only started the new one, as
   * by a timer, or is being taken again, or is only being waited for beside it.
   */
  isDoneFor(path: string): boolean {
    const { held } = this;
    if (held === undefined) return true;
    const isFinished = this.hasReturned || this.path === path || held.isGivenBack === true;
    return isFinished && held.validForMs === 0;
  }

  static #fold<T>(first: Link, start: T, add: (sum: T, held: Held) => T): T {
    let sum = start;
    for (let link: Link | undefined = first; link; link = link.outer) {
      if (link.held && link.held.isGivenBack !== true) sum = add(sum, link.held);
    }
    return sum;
  }
}

export class Holds {
  readonly #storage = new AsyncLocalStorage<Link>();

  /** The fence of the running code, if that began within a hold. */
  get fence(): Fence | undefined {
    return this.#storage.getStore();
  }

  /** The locks that the running code holds through `use`, the outermost first. */
  get locks(): readonly Hold[] {
    return this.#storage.getStore()?.locks.filter((it) => it.isHeld) ?? [];
  }

  /** @param path that of the lock */
  inLock<T>(path: string, hold: Hold, work: (hold: Hold) => Promise<T> | T): Promise<T> {
    return this.#run(new Link(this.#outerOf(path), { held: hold, lock: hold }), () => work(hold));
  }

  /** A job does not depend on the holds within which it was declared. */
  inJob<T>(held: Held, work: () => Promise<T> | T): Promise<T> {
    return this.#run(new Link(undefined, { held }), work);
  }

  /**
   * Lets the caller continue within the hold that it is about to await. Call it synchronously.
   *
   * @returns the function that names the hold
   */
  continueIn(path: string): (taken: Held) => void {
    const link = new Link(this.#outerOf(path), { path });
    this.#storage.enterWith(link);
    return (taken) => void (link.held = taken);
  }

  #outerOf(path: string): Link | undefined {
    let outer = this.#storage.getStore();
    while (outer?.isDoneFor(path) === true) outer = outer.outer;
    return outer;
  }

  async #run<T>(link: Link, work: () => Promise<T> | T): Promise<T> {
    try {
      return await this.#storage.run(link, work);
    } finally {
      link.hasReturned = true;
    }
  }
}
