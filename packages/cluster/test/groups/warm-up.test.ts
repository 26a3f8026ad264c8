import { expect, it } from 'vitest';
import { GROUP_LIMITS } from '../../src/shared/groups/limits.ts';
import { warmUpGroups } from '../../src/consensus/groups/warm-up/warm-up.ts';

it('the warm-up elects many leaders for each failure, and ends', { timeout: 60_000 }, () => {
  const warmUp = warmUpGroups();
  let step = warmUp.next();
  while (step.done !== true) step = warmUp.next();
  expect(step.value).toBeGreaterThan(6 * GROUP_LIMITS.warmUpFailures);
});
