import { whenAborted } from '../../abort-listeners.ts';
import type { WatchOptions } from '../../watching-client.ts';
import { LazySignal } from './lazy-signal.ts';

/**
 * An auto-reset event for a single waiter: a ring between two waits is remembered. The owner must
 * close it, which cancels its watches.
 */
export class Alarm {
  readonly #closing = new LazySignal();
  readonly #alsoRings: (() => void) | undefined;
  #isRung = false;
  #wake: (() => void) | undefined;

  /** @param alsoRings called on every ring */
  constructor(alsoRings?: () => void) {
    this.#alsoRings = alsoRings;
  }

  /** Read options that set a watch which rings this alarm. */
  get watch(): WatchOptions {
    return { onWatch: this.ring, watchSignal: this.closed };
  }

  /** Aborts with `close`. */
  get closed(): AbortSignal {
    return this.#closing.signal;
  }

  readonly ring = (): void => {
    this.#isRung = true;
    this.#wake?.();
    this.#alsoRings?.();
  };

  /** Resolves when the alarm has rung since the last wait, or when the signal aborts. */
  async wait(signal?: AbortSignal): Promise<void> {
    if (!this.#isRung && signal?.aborted !== true) {
      await new Promise<void>((resolve) => {
        const wake = (): void => {
          stopListening();
          this.#wake = undefined;
          resolve();
        };
        this.#wake = wake;
        const stopListening = whenAborted(signal, wake);
      });
    }
    this.#isRung = false;
  }

  /** Cancels the watches that were set with this alarm. */
  close(): void {
    this.#closing.abort(() => 'closed');
  }
}
