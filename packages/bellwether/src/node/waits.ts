/** Lets long work wait for what the consensus brings, by the node's own clock. */
export class Waits {
  readonly #nowMs: () => number;
  readonly #checks = new Set<() => void>();

  /** @param nowMs monotonic clock */
  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  /** Resolves with true once `isDone` says so at a `check`, and with false when the time is over. */
  until(isDone: () => boolean, timeoutMs: number): Promise<boolean> {
    const endMs = this.#nowMs() + timeoutMs;
    return new Promise((resolve) => {
      const check = (): void => {
        const done = isDone();
        if (!done && this.#nowMs() < endMs) return;
        this.#checks.delete(check);
        resolve(done);
      };
      this.#checks.add(check);
      check();
    });
  }

  /** Something has happened, or time has passed. */
  check(): void {
    for (const check of this.#checks) check();
  }
}
