import { expect, it } from 'vitest';
import { STALL_LIMITS } from '../../src/shared/detection/limits.ts';
import { ServiceProbe } from '../../src/shared/detection/service-probe.ts';

const MIB = 1024 * 1024;

it('a probe may wait for the largest entry ahead of it, and for no other', () => {
  const probe = new ServiceProbe(
    () => 0,
    () => undefined,
  );
  const next = (): number => {
    probe.timer.onAnswered();
    for (let tick = 0; tick < STALL_LIMITS.probeTicks; tick++) probe.tick();
    return probe.allowanceMs;
  };
  expect(next()).toBe(0);
  for (const bytes of [MIB, 4 * MIB, 100]) probe.onDelivered(bytes);
  expect(probe.allowanceMs).toBe(0);
  expect(next()).toBe(2_000);
  for (let count = 0; count < 100; count++) probe.onDelivered(100_000);
  expect(next()).toBe(0);
});
