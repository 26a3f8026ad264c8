import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { Line } from '../../src/writes/line.ts';

it('starts waiting writes in the order of their calls, whenever each was blocked', async () => {
  const check = (numbers: number[]): void => {
    const line = new Line<{ number: number }>();
    for (const number of numbers) line.add({ number });
    const started: number[] = [];
    for (let first = line.first; first && line.delete(first); first = line.first)
      started.push(first.number);
    expect(started).toEqual(numbers.toSorted((a, b) => a - b));
  };
  await fc.assert(fc.property(fc.uniqueArray(fc.integer({ min: 1, max: 50 })), check));
});

it('keeps its order and its size while items come and give up', async () => {
  const steps = fc.array(fc.oneof(fc.constant('add' as const), fc.nat(9)), { size: 'large' });
  const check = (all: ('add' | number)[]): void => {
    const line = new Line<{ number: number; bytes: number }>();
    const items: { number: number; bytes: number }[] = [];
    for (const [at, step] of all.entries()) {
      if (step === 'add') line.add((items[items.length] = { number: at + 1, bytes: 2 }));
      else for (const item of items.splice(step, 1)) line.delete(item);
      expect([line.first, line.bytes]).toEqual([items[0], 2 * items.length]);
    }
  };
  await fc.assert(fc.property(steps, check));
});
