/** Inclusive upper bounds of the buckets in ms. One more bucket holds longer durations. */
export const DURATION_BOUNDS_MS = [
  1, 2, 3, 5, 7, 10, 15, 20, 30, 50, 75, 100, 200, 300, 500, 1_000, 2_000, 5_000, 10_000,
] as const;

/** Like a Prometheus histogram, except that the buckets are not cumulative. */
export interface DurationCounts {
  /** One more element than DURATION_BOUNDS_MS. */
  readonly buckets: readonly number[];
  readonly count: number;
  readonly sumMs: number;
  /** 0 if `count` is 0. */
  readonly minMs: number;
  readonly maxMs: number;
}

export const NO_DURATIONS: DurationCounts = Object.freeze({
  buckets: Object.freeze(new Array<number>(DURATION_BOUNDS_MS.length + 1).fill(0)),
  count: 0,
  sumMs: 0,
  minMs: 0,
  maxMs: 0,
});

/** Returns `counts` with one more duration. */
export function withDuration(counts: DurationCounts, ms: number): DurationCounts {
  const { buckets, count, sumMs, minMs, maxMs } = counts;
  const at = DURATION_BOUNDS_MS.findIndex((bound) => ms <= bound);
  const bucket = at < 0 ? DURATION_BOUNDS_MS.length : at;
  return {
    buckets: buckets.with(bucket, (buckets[bucket] ?? 0) + 1),
    count: count + 1,
    sumMs: sumMs + ms,
    minMs: count === 0 ? ms : Math.min(minMs, ms),
    maxMs: Math.max(maxMs, ms),
  };
}
