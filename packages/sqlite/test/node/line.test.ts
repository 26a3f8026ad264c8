import fc from 'fast-check';
import { expect, it } from 'vitest';
import { Line } from '../../src/writes/line.ts';

it('starts waiting writes in the order of their calls, whenever each was blocked', () => {
  const check = (numbers: number[]): void => {
    const line = new Line<{ number: number }>();
    for (const number of numbers) line.add({ number });
    const started: number[] = [];
    for (let first = line.first; first && line.delete(first); first = line.first)
      started.push(first.number);
    expect(started).toEqual(numbers.toSorted((a, b) => a - b));
  };
  fc.assert(fc.property(fc.uniqueArray(fc.integer({ min: 1, max: 50 })), check));
});
