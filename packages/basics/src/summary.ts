import { realTime } from './real-time.ts';

/**
 * What is told of measurements: plain, so that it can be sent. Quantiles are those of the last ten
 * minutes, and NaN where nothing was measured.
 */
export interface Measured {
  readonly count: number;
  readonly sum: number;
  /** 0 where nothing was measured, as are `max` and `sum`. */
  readonly min: number;
  readonly max: number;
  readonly p50: number;
  readonly p90: number;
  readonly p95: number;
  readonly p99: number;
  readonly p999: number;
}

/** Buckets are counted in these parts of one. */
const PARTS = 64;
const PARTS_MAX = 2 ** 31 - 1;
/** Four to each doubling, and one for 0. */
const BUCKETS = 121;
/**
 * Quantiles are of the last ten minutes, to two more: those of a whole year would tell nobody of a
 * slow evening.
 */
const RECENT_MS = 600_000;
const STEP_MS = 120_000;

/** The buckets as they were. */
interface Past {
  readonly atMs: number;
  readonly count: number;
  readonly buckets: Float64Array;
}

const NOTHING: Past = { atMs: -Infinity, count: 0, buckets: new Float64Array(BUCKETS) };

/**
 * Counts measurements where they are made, so that nothing is left to do but whole numbers'
 * arithmetic: smallest, largest, sum, and buckets for the quantiles, which are right to a quarter.
 */
export class Summary {
  #min = Infinity;
  #max = 0;
  #sum = 0;
  #count = 0;
  readonly #buckets = new Float64Array(BUCKETS);
  readonly #nowMs: () => number;
  /** Oldest first; kept while somebody asks. */
  #past: readonly Past[] = [NOTHING];

  /** @param nowMs a clock that only goes forward */
  constructor(nowMs: () => number = () => realTime.nowMs()) {
    this.#nowMs = nowMs;
  }

  /** `count` measurements of the same value, which is not below 0. */
  add(value: number, count = 1): void {
    if (value < this.#min) this.#min = value;
    if (value > this.#max) this.#max = value;
    this.#sum += value * count;
    this.#count += count;
    this.#buckets[bucketOf(value)]! += count;
  }

  /**
   * How many measurements there were of each size, so far: the difference of two is an interval.
   */
  copyBuckets(): Float64Array {
    return this.#buckets.slice();
  }

  reset(): void {
    this.#buckets.fill(0);
    this.#past = [NOTHING];
    this.#min = Infinity;
    this.#max = 0;
    this.#sum = 0;
    this.#count = 0;
  }

  get min(): number {
    return this.#count === 0 ? 0 : this.#min;
  }
  get max(): number {
    return this.#max;
  }
  get sum(): number {
    return this.#sum;
  }
  get count(): number {
    return this.#count;
  }
  get mean(): number {
    return this.#count === 0 ? 0 : this.#sum / this.#count;
  }

  /** A copy, as of now. */
  get measured(): Measured {
    const { count, sum, min, max } = this;
    const [p50, p90, p95, p99, p999] = this.#quantiles([0.5, 0.9, 0.95, 0.99, 0.999]);
    return { count, sum, min, max, p50: p50!, p90: p90!, p95: p95!, p99: p99!, p999: p999! };
  }

  /** What so large a part of the newest measurements is not above; NaN where there is none. */
  #quantiles(shares: readonly number[]): readonly number[] {
    const { buckets: before, count: countBefore } = this.#recentStart();
    const count = this.#count - countBefore;
    if (count === 0) return shares.map(() => Number.NaN);
    let bucket = 0;
    let below = this.#buckets[0]! - before[0]!;
    return shares.map((share) => {
      while (below < share * count && bucket < BUCKETS - 1) {
        bucket += 1;
        below += this.#buckets[bucket]! - before[bucket]!;
      }
      return Math.max(this.#min, Math.min(this.#max, upperBound(bucket)));
    });
  }

  /** The buckets of ten minutes ago, or of the first time that somebody asked after that. */
  #recentStart(): Past {
    const atMs = this.#nowMs();
    if (atMs - this.#past.at(-1)!.atMs >= STEP_MS) {
      const past = [...this.#past, { atMs, count: this.#count, buckets: this.copyBuckets() }];
      const first = past.findLastIndex((one) => one.atMs <= atMs - RECENT_MS);
      this.#past = past.slice(Math.max(0, first));
    }
    return this.#past[0]!;
  }
}

/** What so large a part of `count` measurements is not above, by their buckets. */
export function quantileIn(buckets: Float64Array, count: number, share: number): number {
  const wanted = share * count;
  let below = 0;
  return upperBound(buckets.findIndex((inBucket) => (below += inBucket) >= wanted));
}

/**
 * Buckets have their upper bound in them, so that small whole numbers are told as they are. The
 * highest bit says which doubling it is, the two behind it which quarter.
 */
function bucketOf(value: number): number {
  const parts = Math.ceil(Math.min(value * PARTS, PARTS_MAX)) - 1;
  if (parts < 4) return parts + 1;
  const highest = 31 - Math.clz32(parts);
  return (highest - 1) * 4 + ((parts >>> (highest - 2)) & 3) + 1;
}

function upperBound(bucket: number): number {
  if (bucket < 5) return bucket / PARTS;
  const highest = ((bucket - 1) >> 2) + 1;
  return ((5 + ((bucket - 1) & 3)) * 2 ** (highest - 2)) / PARTS;
}
