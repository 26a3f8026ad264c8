import { addAbortListener, removeAbortListener } from '../../abort-listeners.ts';
import type { WatchOptions } from '../../watching-client.ts';
import { LazySignal } from './lazy-signal.ts';

/**
 * Something that happens, for one who waits: events between two waits are not forgotten. Whoever
 * makes one closes it, which takes its watches back.
 */
export class Alarm {
  readonly #closing = new LazySignal();
  readonly #alsoRings: (() => void) | undefined;
  #isRung = false;
  #wake: (() => void) | undefined;

  /** @param alsoRings is called whenever it is rung */
  constructor(alsoRings?: () => void) {
    this.#alsoRings = alsoRings;
  }

  /** For a read: what it leaves rings the alarm. */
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

  /** Resolves when it has been rung since the last wait, or the signal aborts. */
  async wait(signal?: AbortSignal): Promise<void> {
    if (!this.#isRung && signal?.aborted !== true) {
      await new Promise<void>((resolve) => {
        const wake = (): void => {
          removeAbortListener(signal, wake);
          this.#wake = undefined;
          resolve();
        };
        this.#wake = wake;
        addAbortListener(signal, wake);
      });
    }
    this.#isRung = false;
  }

  /** Takes back the watches that were left with it. */
  close(): void {
    this.#closing.abort(() => 'closed');
  }
}
