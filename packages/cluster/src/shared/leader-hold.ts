/*
 * Proof of leadership in shared memory, renewed by the consensus thread and read by the program's
 * thread. A program that has blocked its event loop therefore sees the current value at once.
 *
 * - slot 0: the fencing token
 * - slot 1: the deadline in µs, or, if below 1, the reason why the hold ended
 *
 * Both threads replace the deadline by compare-and-swap. Once the reader has seen a hold expire,
 * the writer cannot extend it and must begin a new one with a higher token.
 */

const TOKEN = 0;
const DEADLINE = 1;

/** When a hold ends, the negated index of the reason replaces the deadline. */
const ENDS = ['expired', 'deposed', 'disconnected'] as const;

export type HoldEnd = (typeof ENDS)[number];

export type HoldState =
  | { readonly fencingToken: number; readonly leftMs: number; readonly end?: undefined }
  | { readonly end: HoldEnd };

/** Monotonic, with the same origin on every thread of the process. Unaffected by fake timers. */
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

  /** Called by the reader. */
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

  /** Called by the writer, after the previous hold has ended. */
  begin(fencingToken: number, deadlineMs: number): void {
    Atomics.store(this.#slots, TOKEN, BigInt(fencingToken));
    Atomics.store(this.#slots, DEADLINE, inMicroseconds(deadlineMs));
  }

  /** Called by the writer. Returns false if the hold has ended. */
  extend(deadlineMs: number): boolean {
    const before = Atomics.load(this.#slots, DEADLINE);
    if (before <= 0n) return false;
    const deadline = inMicroseconds(deadlineMs);
    return Atomics.compareExchange(this.#slots, DEADLINE, before, deadline) === before;
  }

  /** Called by the writer. */
  end(reason: HoldEnd): void {
    Atomics.store(this.#slots, DEADLINE, BigInt(-ENDS.indexOf(reason)));
  }
}

const inMicroseconds = (ms: number): bigint => BigInt(Math.floor(ms * 1000));

/** The range of fencing tokens reserved for each term. */
const HOLDS_PER_TERM = 2 ** 20;

export const fencingTokenOf = (term: number, hold: number): number => term * HOLDS_PER_TERM + hold;
export const termOfToken = (fencingToken: number): number =>
  Math.floor(fencingToken / HOLDS_PER_TERM);
