import { assert } from '../../common/assert.ts';

export const LOAD_LIMITS = {
  /** The sampling interval, and the number of samples that are kept. */
  stepMs: 1_000,
  steps: 180,
  /** The coarser samples that cover an hour: their length in steps, and their number. */
  longStep: 10,
  longSteps: 360,
  /** A named group stops sampling when nobody has asked for its load for this long. */
  unusedMsMax: 3_600_000,
} as const;

assert(LOAD_LIMITS.longStep * LOAD_LIMITS.longSteps >= 3_600, 'the load of an hour is kept');
