import { realTime } from './real-time.ts';

/**
 * A serializable summary of measurements. Quantiles cover the last ten minutes, and are NaN if
 * there were no measurements.
 */
export interface Measured {
  readonly count: number;
  readonly sum: number;
  /** 0 if there were no measurements, as are `max` and `sum`. */
  readonly min: number;
  readonly max: number;
  readonly p50: number;
  readonly p90: number;
  readonly p95: number;
  readonly p99: number;
  readonly p999: number;
}

/** Resolution: values are bucketed in units of 1/64. */
const PARTS = 64;
const PARTS_MAX = 2 ** 31 - 1;
/** Four buckets per doubling, and one for 0. */
const BUCKETS = 121;
/** Quantiles cover the last 10 to 12 minutes: all-time quantiles would hide a recent slowdown. */
const RECENT_MS = 600_000;
const STEP_MS = 120_000;

/** An earlier copy of the buckets. */
interface Past {
  readonly atMs: number;
  readonly count: number;
  readonly buckets: Float64Array;
}

const NOTHING: Past = { atMs: -Infinity, count: 0, buckets: new Float64Array(BUCKETS) };

/**
 * A histogram that is cheap enough for hot paths. Tracks minimum, maximum, sum, and buckets that
 * give quantiles to within 25%.
 */
export class Summary {
  #min = Infinity;
  #max = 0;
  #sum = 0;
  #count = 0;
  readonly #buckets = new Float64Array(BUCKETS);
  readonly #nowMs: () => number;
  /** Oldest first. Copies are taken only when quantiles are read. */
  #past: readonly Past[] = [NOTHING];

  /** @param nowMs a monotonic clock */
  constructor(nowMs: () => number = () => realTime.nowMs()) {
    this.#nowMs = nowMs;
  }

  /** Records `count` measurements of the same non-negative value. */
  add(value: number, count = 1): void {
    if (value < this.#min) this.#min = value;
    if (value > this.#max) this.#max = value;
    this.#sum += value * count;
    this.#count += count;
    this.#buckets[bucketOf(value)]! += count;
  }

  /** Returns the all-time bucket counts. The difference of two copies describes an interval. */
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

  /** A snapshot of the current values. */
  get measured(): Measured {
    const { count, sum, min, max } = this;
    const [p50, p90, p95, p99, p999] = this.#quantiles([0.5, 0.9, 0.95, 0.99, 0.999]);
    return { count, sum, min, max, p50: p50!, p90: p90!, p95: p95!, p99: p99!, p999: p999! };
  }

  /** Quantiles of the recent measurements; NaN if there are none. */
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

  /** The latest copy of the buckets that is at least ten minutes old, or else the oldest. */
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

/** Computes a quantile from the buckets of `count` measurements. */
export function quantileIn(buckets: Float64Array, count: number, share: number): number {
  const wanted = share * count;
  let below = 0;
  return upperBound(buckets.findIndex((inBucket) => (below += inBucket) >= wanted));
}

/**
 * Upper bounds are inclusive, so that small integers are reported exactly. The highest bit selects
 * the doubling, and the next two bits the quarter.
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
