import type { Vitals } from '../../src/shared/detection/vitals.ts';

/** The vitals of a healthy follower, with overrides. */
export function vitals(given: Partial<Vitals>): Vitals {
  return {
    role: 'follower',
    term: 1,
    commit: 0,
    loadBytes: 0,
    loopDelayMs: 0,
    flushAgeMs: 0,
    flushPendingMs: 0,
    serviceAgeMs: 0,
    servicePendingMs: 0,
    ...given,
  };
}
