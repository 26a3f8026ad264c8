/* Reports a call that may be waiting for its own caller, because a lock is not reentrant. */
import { realTime } from '@bellwether/basics';

export const SELF_WAIT_MS = 30_000;

/** Each method returns the function that ends what it has begun. */
export interface SelfWaitWatch {
  onHold(): () => void;
  onWait(): () => void;
}

interface OwnHold {
  waits: number;
  timer?: NodeJS.Timeout | undefined;
}

/** Knows the locks that this process holds, and the calls that have begun to wait since. */
export class SelfWaits {
  readonly #holds = new Map<string, OwnHold>();

  watchOf(path: string, onLong: () => void): SelfWaitWatch {
    return { onHold: () => this.#onHold(path), onWait: () => this.#onWait(path, onLong) };
  }

  #onHold(path: string): () => void {
    const hold: OwnHold = { waits: 0 };
    this.#holds.set(path, hold);
    return () => {
      realTime.clearTimeout(hold.timer);
      if (this.#holds.get(path) === hold) this.#holds.delete(path);
    };
  }

  #onWait(path: string, onLong: () => void): () => void {
    const hold = this.#holds.get(path);
    if (hold === undefined) return () => undefined;
    if ((hold.waits += 1) === 1) hold.timer = realTime.setTimeout(onLong, SELF_WAIT_MS).unref();
    return () => void ((hold.waits -= 1) === 0 && realTime.clearTimeout(hold.timer));
  }
}
