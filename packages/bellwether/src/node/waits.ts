/** Waits for conditions that events of the consensus make true. Timeouts use the node's clock. */
export class Waits {
  readonly #nowMs: () => number;
  readonly #onWait: () => void;
  readonly #checks = new Set<() => void>();
  #isClosed = false;

  /**
   * @param nowMs monotonic clock
   * @param onWait called before each wait, which needs ticks
   */
  constructor(nowMs: () => number, onWait = (): void => {}) {
    this.#onWait = onWait;
    this.#nowMs = nowMs;
  }

  get isEmpty(): boolean {
    return this.#checks.size === 0;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Resolves with true once `isDone` holds at a `check`, and with false after the timeout. */
  until(isDone: () => boolean, timeoutMs: number): Promise<boolean> {
    this.#onWait();
    const endMs = this.#nowMs() + timeoutMs;
    return new Promise((resolve) => {
      const check = (): void => {
        const done = isDone();
        if (!done && !this.#isClosed && this.#nowMs() < endMs) return;
        this.#checks.delete(check);
        resolve(done);
      };
      this.#checks.add(check);
      check();
    });
  }

  /** Ends all waits, and all later ones at once, because no tick is left to time them out. */
  close(): void {
    this.#isClosed = true;
    this.check();
  }

  /** Call it after an event that may have changed a condition, and on each tick. */
  check(): void {
    for (const check of this.#checks) check();
  }
}
