import { realTime } from '@bellwether/basics';

/**
 * Lets a process start one suspect at a time. Work that has died together is blamed together, and
 * would otherwise keep dying with the piece that is the cause.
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
