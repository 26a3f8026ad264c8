/*
 * Proof of leadership that the consensus thread renews and the program's thread reads, in shared
 * memory. A program that has blocked its event loop therefore sees the current value at once.
 *
 *   slot 0: the fencing token      slot 1: the deadline in µs; or below 1, why the hold has ended
 *
 * Both threads replace a deadline by compare-and-swap. Once the reader has seen a hold expire, the
 * writer cannot extend it, and begins a new one with a higher token.
 */

const TOKEN = 0;
const DEADLINE = 1;

/** The index of a reason, negated, takes the place of the deadline. */
const ENDS = ['expired', 'deposed', 'disconnected'] as const;

/** Why a hold has ended. */
export type HoldEnd = (typeof ENDS)[number];

/** What the reader finds. */
export type HoldState =
  | { readonly fencingToken: number; readonly leftMs: number; readonly end?: undefined }
  | { readonly end: HoldEnd };

/** Monotonic, with the same origin on every thread of the process. Fake timers leave it alone. */
export const processNowMs = (): number => process.uptime() * 1000;

export class SharedHold {
  readonly memory: SharedArrayBuffer;
  readonly #slots: BigInt64Array;
  readonly #nowMs: () => number;

  constructor(memory = new SharedArrayBuffer(16), nowMs = processNowMs) {
    this.memory = memory;
    this.#slots = new BigInt64Array(memory);
    this.#nowMs = nowMs;
  }

  /** For the reader. */
  read(): HoldState {
    for (;;) {
      const deadline = Atomics.load(this.#slots, DEADLINE);
      if (deadline <= 0n) return { end: ENDS[Number(-deadline)] ?? 'expired' };
      const fencingToken = Number(Atomics.load(this.#slots, TOKEN));
      const leftMs = Number(deadline) / 1000 - this.#nowMs();
      if (leftMs > 0) return { fencingToken, leftMs };
      Atomics.compareExchange(this.#slots, DEADLINE, deadline, 0n);
    }
  }

  /** For the writer, after the previous hold has ended. */
  begin(fencingToken: number, deadlineMs: number): void {
    Atomics.store(this.#slots, TOKEN, BigInt(fencingToken));
    Atomics.store(this.#slots, DEADLINE, inMicroseconds(deadlineMs));
  }

  /** For the writer. Returns false when the hold has ended. */
  extend(deadlineMs: number): boolean {
    const before = Atomics.load(this.#slots, DEADLINE);
    if (before <= 0n) return false;
    const deadline = inMicroseconds(deadlineMs);
    return Atomics.compareExchange(this.#slots, DEADLINE, before, deadline) === before;
  }

  /** For the writer. */
  end(reason: HoldEnd): void {
    Atomics.store(this.#slots, DEADLINE, BigInt(-ENDS.indexOf(reason)));
  }
}

const inMicroseconds = (ms: number): bigint => BigInt(Math.floor(ms * 1000));

/** Room in a fencing token for the holds of one term. */
const HOLDS_PER_TERM = 2 ** 20;

export const fencingTokenOf = (term: number, hold: number): number => term * HOLDS_PER_TERM + hold;
export const termOfToken = (fencingToken: number): number =>
  Math.floor(fencingToken / HOLDS_PER_TERM);
