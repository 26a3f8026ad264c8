import { onceAborted, type CallOptions } from '@bellwether/basics';
import type { Client } from '@bellwether/client';
import { pause } from '@bellwether/client/internal';
import { ClusterError } from '@bellwether/cluster';
import { HOLD_CLEAN_UP_MS, LATE_LOCKS_MS } from '../limits.ts';
import { rethrowPaced } from '../refusals.ts';
import { settlesWithin } from '../within.ts';

/** A lock, a lease or a queue item. */
interface Held {
  readonly signal: AbortSignal;
  readonly isHeld: boolean;
  release(): Promise<void>;
}

/** Tracks the locks, leases and queue items in use, so that `close` can wait for them. */
export class Activity {
  readonly #draining = new AbortController();
  readonly #inUse = new Map<Promise<unknown>, (() => void) | undefined>();
  #isClosed = false;

  /** True once `drain` admits no more locks. */
  get isClosed(): boolean {
    return this.#isClosed;
  }

  get isIdle(): boolean {
    return this.#inUse.size === 0;
  }

  /** Counts `work` as in use until it settles. `interrupt` is called if it outlasts the drain. */
  async track<T>(work: Promise<T>, interrupt?: () => void): Promise<T> {
    this.#inUse.set(work, interrupt);
    try {
      return await work;
    } finally {
      this.#inUse.delete(work);
    }
  }

  /** Runs a wait that `drain` cancels with STOPPED. */
  async untilDrain<T>(
    options: CallOptions,
    wait: (options: CallOptions) => Promise<T>,
  ): Promise<T> {
    const draining = this.#draining.signal;
    const controller = new AbortController();
    const removers = [draining, options.signal].map((signal) => {
      if (signal?.aborted === true) controller.abort(signal.reason);
      return signal && onceAborted(signal, () => controller.abort(signal.reason));
    });
    try {
      return await wait({ ...options, signal: controller.signal });
    } catch (error) {
      return await rethrowPaced(draining.aborted ? draining.reason : error);
    } finally {
      for (const remove of removers) remove?.();
    }
  }

  /** Waits until nothing is in use. Returns false if the time ran out. */
  async drain(timeoutMs: number): Promise<boolean> {
    this.#draining.abort(new ClusterError('STOPPED', 'the application is closing'));
    const isInTime = this.isIdle || (await settlesWithin(this.#finishWork(), timeoutMs));
    this.#isClosed = true;
    return isInTime;
  }

  /** Tells the holders to stop, and gives them time to return before others get their locks. */
  async interrupt(): Promise<void> {
    for (const interrupt of this.#inUse.values()) interrupt?.();
    await settlesWithin(this.#untilIdle(), HOLD_CLEAN_UP_MS);
  }

  /** Work in progress may need further locks, but loops would keep taking them for ever. */
  async #finishWork(): Promise<void> {
    await Promise.allSettled(this.#inUse.keys());
    await settlesWithin(this.#untilIdle(), LATE_LOCKS_MS);
    this.#isClosed = true;
    await this.#untilIdle();
  }

  async #untilIdle(): Promise<void> {
    while (!this.isIdle) await Promise.allSettled(this.#inUse.keys());
  }
}

/** Resolves when the owner has released `held`, or has lost it. Never rejects. */
export async function untilGivenUp(client: Client, held: Held): Promise<void> {
  if (!held.signal.aborted) {
    await new Promise<void>((resolve) => void onceAborted(held.signal, resolve));
  }
  // Before a session may expire, the signal gives notice. The end of that period has no event.
  while (held.isHeld) await pause(client);
  await held.release().catch(() => undefined);
}
