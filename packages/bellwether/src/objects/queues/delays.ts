import { factsOf, timeOf } from './layout.ts';
import { CLOCK_TOLERANCE_MS } from '../limits.ts';
import { OrderedNames } from './ordered-names.ts';

const startMsOf = (name: string): number => timeOf(name) - (factsOf(name).waitMs ?? Infinity);

/**
 * The names in `delayed`. After the application's time was set back, a short back-off could last for
 * hours. So a wait that began in the future also ends once this process has seen all of it pass.
 */
export class Delays extends OrderedNames {
  /** The ends of those waits, by the monotonic clock. */
  readonly #endsMs = new Map<string, number>();
  readonly #byEnd = new OrderedNames((name) => this.#endsMs.get(name)!);
  /** No other wait began later. */
  #latestStartMs = -Infinity;

  constructor() {
    super(timeOf);
  }

  override add(name: string): void {
    super.add(name);
    const startMs = startMsOf(name);
    if (startMs > this.#latestStartMs) this.#latestStartMs = startMs;
  }

  override delete(name: string): boolean {
    if (this.#endsMs.has(name)) this.#byEnd.delete(name);
    this.#endsMs.delete(name);
    return super.delete(name);
  }

  due(countMax: number, wallMs: number, nowMs: number): string[] {
    const names = this.first(countMax, wallMs);
    return names.length > 0 ? names : this.#byEnd.first(countMax, nowMs);
  }

  /** Looks for waits that began in the future. */
  checkClock(wallMs: number, nowMs: number): void {
    const futureMs = wallMs + 2 * CLOCK_TOLERANCE_MS;
    if (this.#latestStartMs <= futureMs) return;
    this.#latestStartMs = futureMs;
    for (const [name, dueMs] of this.from(futureMs)) {
      const startMs = this.#endsMs.has(name) ? -Infinity : startMsOf(name);
      if (startMs > futureMs) {
        this.#endsMs.set(name, nowMs + dueMs - startMs);
        this.#byEnd.add(name);
      }
    }
  }
}
