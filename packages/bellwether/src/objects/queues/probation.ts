import { realTime } from '@bellwether/basics';

/**
 * Lets a process start one suspect at a time. All items of a crashed process are suspects, and would
 * otherwise use up their attempts together with the one that is to blame.
 */
export class Probation {
  #current: { readonly untilMs: number } | undefined;

  get isFree(): boolean {
    return this.#current === undefined || realTime.nowMs() >= this.#current.untilMs;
  }

  /** Keeps other suspects waiting for this long, or until the returned function is called. */
  begin(durationMs: number): () => void {
    const own = { untilMs: realTime.nowMs() + durationMs };
    this.#current = own;
    return () => {
      if (this.#current === own) this.#current = undefined;
    };
  }
}
