import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { STALL_LIMITS } from '../../src/shared/detection/limits.ts';
import { isFit, stallOf } from '../../src/shared/detection/stall.ts';
import { vitals } from './vitals.ts';

const { diskStallMs, serviceStallMs, overloadMs } = STALL_LIMITS;

describe('a node', () => {
  it('is not stalled when nothing is pending, however old the last response is', () => {
    expect(stallOf(vitals({ flushAgeMs: 1e9, serviceAgeMs: 1e9 }))).toBeUndefined();
  });

  it.each([
    ['disk', { flushPendingMs: diskStallMs }],
    ['service', { servicePendingMs: serviceStallMs }],
    ['overload', { loopDelayMs: overloadMs }],
  ] as const)('is stalled by its %s', (stall, given) => {
    expect(stallOf(vitals(given))).toBe(stall);
    expect(stallOf(vitals(given), 2)).toBeUndefined();
    expect(isFit(vitals(given), 0)).toBe(false);
  });

  it('is not stalled by a program that blocks within its allowance, but is not a successor', () => {
    const blocked = (servicePendingMs: number) => vitals({ servicePendingMs, blockMsMax: 5_000 });
    expect(stallOf(blocked(5_000 + serviceStallMs - 1))).toBeUndefined();
    expect(stallOf(blocked(5_000 + serviceStallMs))).toBe('service');
    expect(isFit(blocked(1_000), 0)).toBe(false);
  });

  it('is not stalled by a disk that is as slow as the fastest voter has', () => {
    const slow = { flushPendingMs: 1_000, usualFlushMs: 1_000 };
    expect(stallOf(vitals({ ...slow, fastestFlushMs: 900 }))).toBeUndefined();
    expect(isFit(vitals({ ...slow, fastestFlushMs: 900 }), 0)).toBe(true);
    expect(stallOf(vitals({ ...slow, fastestFlushMs: 5 }))).toBe('disk');
  });

  it('is fit if it recently reported so', () => {
    expect(isFit(vitals({}), STALL_LIMITS.vitalsMsMax)).toBe(true);
    expect(isFit(vitals({}), STALL_LIMITS.vitalsMsMax + 1)).toBe(false);
  });
});

it('that stalled at the same moment is not fit, however old its vitals are', async () => {
  const ageMs = fc.nat({ max: 2 * diskStallMs });
  const kind = fc.constantFrom('flushPendingMs', 'servicePendingMs');
  await fc.assert(
    fc.property(ageMs, fc.nat({ max: 10_000 }), kind, (age, longer, field) => {
      const stuckMs = Math.max(diskStallMs, serviceStallMs) + longer;
      const pendingMs = Math.max(0, stuckMs - age);
      if (pendingMs === 0) expect(age).toBeGreaterThan(STALL_LIMITS.vitalsMsMax);
      expect(isFit(vitals({ [field]: pendingMs }), age)).toBe(false);
    }),
  );
});
