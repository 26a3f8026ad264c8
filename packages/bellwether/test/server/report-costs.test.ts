import { realTime } from '@bellwether/basics';
import * as fc from 'fast-check';
import { afterEach, expect, it, vi } from 'vitest';
import { FirstItems } from '../../src/common/first-items.ts';
import { REPORT_LIMITS } from '../../src/zookeeper/reports/limits.ts';
import { runPaced, type Steps } from '../../src/zookeeper/reports/pacing.ts';

afterEach(() => void vi.restoreAllMocks());

it('keeps the first items of any input', async () => {
  const property = fc.property(fc.array(fc.nat(50), { size: 'medium' }), (numbers) => {
    const first = new FirstItems<number>(5, (a, b) => a - b);
    for (const number of numbers) first.add(number);
    expect(first.items).toEqual(numbers.toSorted((a, b) => a - b).slice(0, 5));
    expect(first.omitted).toBe(numbers.length - first.items.length);
  });
  await fc.assert(property, { seed: 1 });
});

it('returns to the event loop after each slice of a report', async () => {
  const { sliceMs } = REPORT_LIMITS;
  let nowMs = realTime.nowMs();
  vi.spyOn(realTime, 'nowMs').mockImplementation(() => (nowMs += 0.001));
  const turns = vi.spyOn(realTime, 'setImmediate');
  function* work(): Steps<string> {
    for (let step = 0; step < 20; step++) {
      nowMs += sliceMs / 2;
      yield;
    }
    return 'done';
  }
  expect(await runPaced(work())).toBe('done');
  expect(turns).toHaveBeenCalledTimes(10);
});
