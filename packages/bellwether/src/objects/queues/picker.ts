import { priorityOfRank, sequenceOfRank } from './layout.ts';
import type { QueueIndex } from './queue-index.ts';

/** An idle consumer leaves an item to another for this many round trips, within these bounds. */
const GRACE_ROUND_TRIPS = 4;
const GRACE_MS_MIN = 10;
const GRACE_MS_MAX = 100;
/** One that has other items leaves it this many times as long. */
const BUSY_GRACES = 10;
/** A consumer is dealt this many claims ahead, because the others see its progress late. */
const HAND_BATCHES = 4;
/** In strict order, a consumer that has missed its turn is not waited for again for this long. */
const ABSENT_MS = 100;

export interface PickRequest {
  readonly index: QueueIndex;
  /** This consumer's name in `workers`. */
  readonly seat: string;
  readonly reserved: ReadonlySet<string>;
  readonly count: number;
  readonly nowMs: number;
}

export interface Picked {
  readonly names: readonly string[];
  /** When an item that was left to another consumer stops being so. Infinity if there is none. */
  readonly againMs: number;
}

/**
 * Chooses the entries to claim. All consumers see the same list, and each entry's sequence number
 * assigns it to one of them, so that claims rarely collide and the load is even. The others take an
 * entry only if that one does not. A wrong choice costs a failed claim, and nothing else.
 */
export class Picker {
  /** When each entry was first passed over, by rank. */
  #passed = new Map<number, number>();
  #absentUntilMs = new Map<string, number>();
  #roundTripMs = 0;
  /** The most entries that this consumer has asked for. The others are taken to be alike. */
  #batchLength = 0;

  onRoundTrip(durationMs: number): void {
    this.#roundTripMs += (Math.min(durationMs, GRACE_MS_MAX) - this.#roundTripMs) / 8;
  }

  get #graceMs(): number {
    return Math.min(Math.max(GRACE_ROUND_TRIPS * this.#roundTripMs, GRACE_MS_MIN), GRACE_MS_MAX);
  }

  /** Picks among the first `window` entries. It never passes one for another of lower priority. */
  spread({ index, seat, reserved, count, nowMs }: PickRequest, window = Infinity): Picked {
    this.#batchLength = Math.max(this.#batchLength, count);
    const ownerOf = dealer([...index.workers].sort(), HAND_BATCHES * this.#batchLength);
    const [names, late, passed] = [[] as string[], [] as string[], new Map<number, number>()];
    let [againMs, priorityMax, lastRank] = [Infinity, Infinity, -1];
    for (const [name, rank] of index.waiting.from()) {
      if (names.length === count || names.length + passed.size === window) break;
      if (priorityOfRank(rank) > priorityMax) break;
      lastRank = rank;
      const sinceMs = this.#passed.get(rank) ?? nowMs;
      if (nowMs >= sinceMs + BUSY_GRACES * this.#graceMs || (ownerOf(rank) ?? seat) === seat) {
        if (!reserved.has(name)) names.push(name);
        continue;
      }
      passed.set(rank, sinceMs);
      priorityMax = priorityOfRank(rank);
      if (nowMs < sinceMs + this.#graceMs) againMs = Math.min(againMs, sinceMs + this.#graceMs);
      else if (late.length < count && !reserved.has(name)) late.push(name);
    }
    for (const [rank, sinceMs] of this.#passed) if (rank > lastRank) passed.set(rank, sinceMs);
    this.#passed = passed;
    return { names: names.length > 0 ? names : late, againMs };
  }

  /** Picks the very first entries. The first one decides whose turn it is. */
  inTurn(request: PickRequest): Picked {
    const { index, seat, count, nowMs } = request;
    const rank = index.waiting.firstRank;
    if (rank === Infinity) return { names: [], againMs: Infinity };
    const seats = [...index.workers].sort();
    // Hashed, because a turn may take a multiple of the number of consumers.
    const share = (Math.imul(sequenceOfRank(rank), 0x9e37_79b1) >>> 0) / 2 ** 32;
    const owner = seats[Math.floor(share * seats.length)] ?? seat;
    if (owner !== seat && nowMs >= (this.#absentUntilMs.get(owner) ?? 0)) {
      const sinceMs = this.#passed.get(rank) ?? nowMs;
      this.#passed = new Map([[rank, sinceMs]]);
      if (nowMs < sinceMs + this.#graceMs) return { names: [], againMs: sinceMs + this.#graceMs };
      const absent = [...this.#absentUntilMs].filter(([, untilMs]) => untilMs > nowMs);
      this.#absentUntilMs = new Map(absent).set(owner, nowMs + ABSENT_MS * seats.length);
    }
    const fair = Math.ceil(index.waiting.size / seats.length);
    return this.first({ ...request, count: Math.min(count, fair) });
  }

  first({ index, reserved, count }: PickRequest): Picked {
    const names: string[] = [];
    for (const [name] of index.waiting.from()) {
      if (names.length === count) break;
      if (!reserved.has(name)) names.push(name);
    }
    return { names, againMs: Infinity };
  }
}

/**
 * Deals entries out by their sequence numbers. One whose consumer has a full hand goes to the next,
 * so a fast consumer relieves a slow one of entries that this one is not about to claim.
 */
function dealer(
  seats: readonly string[],
  handLength: number,
): (rank: number) => string | undefined {
  const dealt = seats.map(() => 0);
  return (rank) => {
    for (let step = 0; step < seats.length; step++) {
      const at = (sequenceOfRank(rank) + step) % seats.length;
      if (dealt[at]!++ < handLength) return seats[at];
    }
    return undefined;
  };
}
