/** The outcome of an operation, as far as its client knows. */
export type Outcome = 'done' | 'unknown';

/** Records counter and queue operations, for comparison with the servers' final state. */
export class Ledger {
  readonly #counts = new Map<string, Record<Outcome, number>>();
  readonly #put = new Map<string, Outcome>();
  readonly #completed = new Map<string, number>();
  readonly #maybeCompleted = new Set<string>();

  count(counter: string, outcome: Outcome): void {
    const counts = this.#counts.get(counter) ?? { done: 0, unknown: 0 };
    counts[outcome]++;
    this.#counts.set(counter, counts);
  }

  put(item: string, outcome: Outcome): void {
    this.#put.set(item, outcome);
  }

  complete(item: string, outcome: Outcome): void {
    if (outcome === 'unknown') this.#maybeCompleted.add(item);
    else this.#completed.set(item, (this.#completed.get(item) ?? 0) + 1);
  }

  /** Checks a counter's final value. Returns a description of the problem, if any. */
  judgeCount(counter: string, value: number): string | undefined {
    const { done, unknown } = this.#counts.get(counter) ?? { done: 0, unknown: 0 };
    if (value >= done && value <= done + unknown) return undefined;
    return `${counter} is ${value}, after ${done} additions and ${unknown} that are unknown`;
  }

  /** Checks the items after the queue has been drained, and returns the problems. */
  judgeItems(): readonly string[] {
    const wrong: string[] = [];
    for (const [item, times] of this.#completed) {
      if (times > 1) wrong.push(`${item} was done ${times} times`);
      if (!this.#put.has(item)) wrong.push(`${item} was never put`);
    }
    for (const [item, outcome] of this.#put) {
      const isGone = this.#completed.has(item) || this.#maybeCompleted.has(item);
      if (outcome === 'done' && !isGone) wrong.push(`${item} was put and is lost`);
    }
    return wrong;
  }

  get summary(): string {
    const counts = [...this.#counts].map(
      ([name, { done, unknown }]) => `${name} ${done} (and ${unknown} unknown)`,
    );
    return `${counts.join(', ')}; ${this.#put.size} items put, ${this.#completed.size} done`;
  }
}
