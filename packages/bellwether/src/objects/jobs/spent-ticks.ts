/*
 * Remembers which ticks of a job may have run. The latest tick alone would not do: after a clock
 * that was ahead, the job must continue below that tick, and still never repeat one.
 */

/** The first and the last time of a range, in ms since 1970. */
export type Span = readonly [fromMs: number, toMs: number];

/** Above this, the two closest spans become one, which loses ticks but repeats none. */
const SPANS_MAX = 8;
/** A new job's first tick is at most two of the longest session timeouts older than its znode. */
const FIRST_TICK_MS = 120_000;

export function spanAt(spans: readonly Span[], timeMs: number): Span | undefined {
  return spans.find(([fromMs, toMs]) => fromMs <= timeMs && timeMs <= toMs);
}

/** Returns ascending, disjoint spans that cover all the given ones. */
export function mergeSpans(...given: readonly Span[]): readonly Span[] {
  const spans: [number, number][] = [];
  for (const [fromMs, toMs] of given.toSorted(([a], [b]) => a - b)) {
    const last = spans.at(-1);
    if (last !== undefined && fromMs <= last[1]) last[1] = Math.max(last[1], toMs);
    else spans.push([fromMs, toMs]);
  }
  while (spans.length > SPANS_MAX) {
    const gaps = spans.slice(1).map(([fromMs], i) => fromMs - spans[i]![1]);
    const at = gaps.indexOf(Math.min(...gaps));
    spans.splice(at, 2, [spans[at]![0], spans[at + 1]![1]]);
  }
  return spans;
}

/**
 * Adds what a release that stores only its latest tick may have claimed: ticks for as long as the
 * znode has existed, by the cluster's clock and by the clock that claimed `latestMs`.
 */
export function withUnrecorded(
  spans: readonly Span[],
  latestMs: number | undefined,
  { ctime, mtime }: { readonly ctime: number; readonly mtime: number },
): readonly Span[] {
  if (latestMs === undefined || spanAt(spans, latestMs) !== undefined) return spans;
  const ageMs = Math.abs(mtime - ctime) + FIRST_TICK_MS;
  const endMs = Math.min(mtime, latestMs);
  return mergeSpans(...spans, [endMs - ageMs, endMs], [latestMs - ageMs, latestMs]);
}
