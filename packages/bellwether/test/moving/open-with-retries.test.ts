import { expect, it } from 'vitest';
import { openWithRetries } from '../../src/tools/migrate/bellwether-state.ts';

const failingAt = (segments: number[]) => (): string => {
  if (segments.length === 0) return 'opened';
  throw new Error(`segment ${segments.shift()} is missing`);
};

it('retries while the error changes', () => {
  expect(openWithRetries(failingAt([3, 5, 6]))).toBe('opened');
});

it('reports an error that repeats', () => {
  expect(() => openWithRetries(failingAt([3, 5, 5]))).toThrow('segment 5 is missing');
});

it('does not retry forever', () => {
  const segments = Array.from({ length: 100 }, (_, at) => at + 1);
  expect(() => openWithRetries(failingAt(segments))).toThrow('segment 20 is missing');
});
