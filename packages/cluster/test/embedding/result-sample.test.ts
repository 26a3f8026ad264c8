import { expect, it } from 'vitest';
import { ResultSample } from '../../src/library/embedding/result-sample.ts';

const COMMANDS = 100_000;

/** Applies a command each millisecond, and returns the indexes whose results were compared. */
function apply(comparisonMs: number) {
  const clock = { nowMs: 0 };
  const sample = new ResultSample(() => clock.nowMs);
  const compared: number[] = [];
  for (let index = 1; index <= COMMANDS; index++) {
    clock.nowMs += 1;
    if (!sample.has(index)) continue;
    sample.spend(() => (clock.nowMs += comparisonMs));
    compared.push(index);
  }
  return { clock, sample, compared };
}

it('compares every result while that is cheap', () => {
  expect(apply(0.04).compared).toHaveLength(COMMANDS);
});

it.each([0.5, 20])('spends about 5%% of the time if a comparison takes %f ms', (costMs) => {
  const { clock, compared } = apply(costMs);
  expect((compared.length * costMs) / clock.nowMs).toBeCloseTo(0.05, 1.8);
});

it('leaves replicas of different speeds indexes in common', () => {
  const [fast, slow] = [new Set(apply(0.5).compared), apply(2).compared];
  expect(slow.filter((index) => !fast.has(index))).toEqual([]);
});

it('compares all results again after a pause', () => {
  const { clock, sample } = apply(20);
  clock.nowMs += 60_000;
  sample.spend(() => undefined);
  expect([1, 2, 3].every((index) => sample.has(COMMANDS + index))).toBe(true);
});
