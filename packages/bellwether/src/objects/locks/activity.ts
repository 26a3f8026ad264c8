import { onceAborted, type CallOptions } from '@bellwether/basics';
import type { Client } from '@bellwether/client';
import { pause } from '@bellwether/client/internal';
import { ClusterError } from '@bellwether/cluster';
import { HOLD_CLEAN_UP_MS, LATE_LOCKS_MS } from '../limits.ts';
import { rethrowPaced } from '../refusals.ts';
import { settlesWithin } from '../within.ts';
import type { Deadlocks } from './deadlocks.ts';
import { SelfWaits } from './self-waits.ts';

/** A lock, a lease or a queue item. */
interface Held {
  readonly signal: AbortSignal;
  readonly isHeld: boolean;
  release(): Promise<void>;
}

interface Use {
  /** Called if it outlasts the drain. */
  readonly interrupt: (() => void) | undefined;
  readonly waiters: (() => void)[];
}

/** Tracks the locks, leases and queue items in use, so that `close` can wait for them. */
export class Activity {
  readonly deadlocks: Deadlocks;
  readonly selfWaits = new SelfWaits();
  readonly #draining = new AbortController();
  readonly #inUse = new Set<Use>();
  #isClosed = false;

  constructor(deadlocks: Deadlocks) {
    this.deadlocks = deadlocks;
  }

  /** True once `drain` admits no more locks. */
  get isClosed(): boolean {
    return this.#isClosed;
  }

  get isIdle(): boolean {
    return this.#inUse.size === 0;
  }

  /** Begins a use, which the result ends. `interrupt` is called if it outlasts the drain. */
  begin(interrupt?: () => void): () => void {
    const use: Use = { interrupt, waiters: [] };
    this.#inUse.add(use);
    return () => {
      this.#inUse.delete(use);
      for (const wake of use.waiters) wake();
    };
  }

  /** Like `begin`, until `work` settles. */
  track<T>(work: Promise<T>, interrupt?: () => void): Promise<T> {
    return work.finally(this.begin(interrupt));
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
    for (const { interrupt } of this.#inUse) interrupt?.();
    await settlesWithin(this.#untilIdle(), HOLD_CLEAN_UP_MS);
  }

  /** Work in progress may need further locks, but loops would keep taking them for ever. */
  async #finishWork(): Promise<void> {
    await this.#untilCurrentEnded();
    await settlesWithin(this.#untilIdle(), LATE_LOCKS_MS);
    this.#isClosed = true;
    await this.#untilIdle();
  }

  async #untilIdle(): Promise<void> {
    while (!this.isIdle) await this.#untilCurrentEnded();
  }

  #untilCurrentEnded(): Promise<unknown> {
    const ends = [...this.#inUse].map(
      ({ waiters }) => new Promise<void>((resolve) => waiters.push(resolve)),
    );
    return Promise.all(ends);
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
