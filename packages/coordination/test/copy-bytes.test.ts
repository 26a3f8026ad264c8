import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { copyBytes } from '../src/store/slab.ts';

it('copies every bit, including the patterns of NaN, infinity and -0', async () => {
  const bytes = fc.array(fc.constantFrom(0, 1, 0x7f, 0x80, 0xf0, 0xf7, 0xff), {
    maxLength: 60,
    size: 'max',
  });
  const isExact = fc.property(bytes, (values) => {
    const source = Uint8Array.of(9, ...values, 9);
    const target = new Uint8Array(values.length + 4).fill(5);
    const end = copyBytes(
      new DataView(source.buffer),
      1,
      values.length,
      new DataView(target.buffer),
      3,
    );
    expect([end, ...target]).toEqual([3 + values.length, 5, 5, 5, ...values, 5]);
  });
  await fc.assert(isExact, { numRuns: 2_000 });
});
