import { expect, it } from 'vitest';
import { UPKEEP_LIMITS } from '../../src/files/limits.ts';
import { ReadAhead } from '../../src/files/read-ahead.ts';

it('reads each part ahead of the commits once, ignores failures, and follows a restart', async () => {
  const step = UPKEEP_LIMITS.readAheadBytes;
  const starts: number[] = [];
  const ahead = new ReadAhead({
    readv: (_, position) => {
      starts.push(position! / step);
      return Promise.reject(new Error('EIO'));
    },
  });
  for (const written of [0, 0.25, 0.5, 1.25, 7, 0.5]) {
    ahead.onWritten(written * step);
    await Promise.resolve();
  }
  expect(starts).toEqual([0, 1, 2, 7, 0.5]);
});
