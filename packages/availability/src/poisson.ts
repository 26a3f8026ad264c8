import { assert } from './assert.ts';
import { YEAR_MS } from './time.ts';

/**
 * P(at least one failure within `timeMs`) = 1 - exp(-timeMs / mtbfMs), for independent failures at
 * a constant rate (a Poisson process). Uses `expm1`, to stay precise for short times.
 *
 * Do not confuse it with the density (1 / mtbf) exp(-t / mtbf), which is a rate and falls with
 * time.
 *
 * Source: Ross, Introduction to Probability Models, 5.2 and 5.3.
 *
 * @param timeMs the observation period, ms
 * @param mtbfMs mean time between failures, ms
 */
export function failureProbability(timeMs: number, mtbfMs: number): number {
  assert(timeMs >= 0, 'a time is not negative');
  assert(mtbfMs > 0, 'a mean time between failures is positive');
  return -Math.expm1(-timeMs / mtbfMs);
}

/**
 * The fraction of time for which one node is down: MTTR / (MTBF + MTTR), for any distributions with
 * finite means. Computed directly rather than as 1 - availability, to stay precise when tiny.
 *
 * Source: the renewal reward theorem; Ross, 7.4; Trivedi, Probability and Statistics with
 * Reliability, Queuing and Computer Science Applications, 6.6.
 *
 * @param mtbfMs mean time from a repair to the next failure, ms
 * @param mttrMs mean time from a failure to the end of its repair, ms
 */
export function nodeUnavailability(mtbfMs: number, mttrMs: number): number {
  assert(mtbfMs > 0, 'a mean time between failures is positive');
  assert(mttrMs >= 0, 'a mean time to repair is not negative');
  return mttrMs / (mtbfMs + mttrMs);
}

/** Returns the number of nines, -log10 of the unavailability: 3 for 0.001, and Infinity for 0. */
export function ninesOf(unavailability: number): number {
  assert(unavailability >= 0, 'a fraction is not negative');
  assert(unavailability <= 1, 'a fraction is at most 1');
  return Math.abs(Math.log10(unavailability));
}

/** Downtime in a year of 365.25 days, ms. */
export function downtimeMsPerYear(unavailability: number): number {
  return unavailability * YEAR_MS;
}
