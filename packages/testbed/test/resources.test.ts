import { expect, it } from 'vitest';
import { judgeResources } from '../src/resources.ts';

function problemsOf(memoryAt: (minute: number) => number): readonly string[] {
  const samples = Array.from({ length: 60 }, (_, minute) => {
    return { 'memory, MB': memoryAt(minute), descriptors: 40, 'disk, MB': 100 };
  });
  return judgeResources(samples).problems;
}

it('accepts a warm-up, and a sawtooth', () => {
  expect(problemsOf((minute) => 100 + 5 * Math.min(minute, 30))).toEqual([]);
  expect(problemsOf((minute) => 100 + 10 * (minute % 7))).toEqual([]);
});

it('finds a leak of 1 MB a minute', () => {
  expect(problemsOf((minute) => 100 + minute)).toEqual([
    'still growing: memory, MB: 105, 115, 125, 135, 145, 155',
  ]);
});

it('does not pass a run without samples', () => {
  expect(judgeResources([]).problems).toHaveLength(3);
});
