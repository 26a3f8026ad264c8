import type { LatencyHistogram } from '../../histogram.ts';
import { inTurn } from '../../queues/contest.ts';
import { median } from '../../report.ts';

/** V8 optimizes the forwarding only after some thousand requests. */
export const WARM_UP_MS = 3000;

export interface Settings {
  readonly rounds: number;
  readonly turnMs: number;
}

/** Runs the cases by turns. Returns the results of each, by round. */
export async function byTurns<T>(
  rounds: number,
  cases: readonly ((round: number) => Promise<T>)[],
): Promise<T[][]> {
  const all = cases.map((measure) => ({ measure, results: [] as T[] }));
  for (let round = 0; round < rounds; round += 1) {
    for (const { measure, results } of inTurn(all, round)) results.push(await measure(round));
  }
  return all.map(({ results }) => results);
}

/** The median of the rounds' percentiles. */
export const percentileMs = (rounds: readonly LatencyHistogram[], fraction: number): number =>
  median(rounds.map((it) => it.percentileUs(fraction))) / 1000;

/** The median of the differences between the medians of the same round. */
export const addedMs = (
  rounds: readonly LatencyHistogram[],
  base: readonly LatencyHistogram[],
): number =>
  median(rounds.map((it, round) => it.percentileUs(0.5) - base[round]!.percentileUs(0.5))) / 1000;
