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
}

class Link implements Fence {
  readonly held: Held;
  readonly lock: Hold | undefined;
  readonly outer: Link | undefined;
  hasReturned = false;

  constructor(held: Held, lock: Hold | undefined, outer: Link | undefined) {
    this.held = held;
    this.lock = lock;
    this.outer = outer;
  }

  get refusal(): Error | undefined {
    const cause = this.held.isHeld ? undefined : this.held.loss;
    if (cause === undefined) return this.outer?.refusal;
    const message = `the write was refused, because its lock or job has been lost (${cause.message})`;
    return new ClientError('lost', { message, cause });
  }

  get validForMs(): number {
    const ownMs = this.held.validForMs;
    const isOver = ownMs <= 0 && !this.held.isHeld && this.held.loss === undefined;
    return Math.min(isOver ? Infinity : ownMs, this.outer?.validForMs ?? Infinity);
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
    const locks: Hold[] = [];
    for (let link = this.#storage.getStore(); link; link = link.outer) {
      if (link.lock?.isHeld === true) locks.unshift(link.lock);
    }
    return locks;
  }

  inLock<T>(hold: Hold, work: (hold: Hold) => Promise<T> | T): Promise<T> {
    let outer = this.#storage.getStore();
    // A new hold owes nothing to a finished one that has only started it, as by a timer.
    while (outer?.hasReturned === true && outer.held.validForMs === 0) outer = outer.outer;
    return this.#run(new Link(hold, hold, outer), () => work(hold));
  }

  /** A job does not depend on the holds within which it was declared. */
  inJob<T>(held: Held, work: () => Promise<T> | T): Promise<T> {
    return this.#run(new Link(held, undefined, undefined), work);
  }

  async #run<T>(link: Link, work: () => Promise<T> | T): Promise<T> {
    try {
      return await this.#storage.run(link, work);
    } finally {
      link.hasReturned = true;
    }
  }
}
