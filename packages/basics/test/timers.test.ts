import { followFakeTimers } from '@bellwether/testbed';
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { realTime } from '../src/real-time.ts';
import { clearTimer, setTimer } from '../src/timers.ts';

const DAY_MS = 86_400_000;
let calls = 0;
const count = (): void => void (calls += 1);

beforeEach(() => {
  calls = 0;
  // As in Node.js, a delay above 2^31 - 1 ms fires immediately.
  onTestFinished(followFakeTimers(realTime));
  vi.useFakeTimers();
});
afterEach(() => vi.useRealTimers());

it.each([1, DAY_MS, 2 ** 31 - 1, 2 ** 31, 30 * DAY_MS, 365 * DAY_MS])(
  'a timer of %i ms fires once, and not early',
  (delayMs) => {
    setTimer(count, delayMs);
    vi.advanceTimersByTime(delayMs - 1);
    expect(calls).toBe(0);
    vi.advanceTimersByTime(1);
    expect(calls).toBe(1);
    expect(vi.getTimerCount()).toBe(0);
  },
);

it('a timer of Infinity never fires, and holds no handle', () => {
  const timer = setTimer(count, Infinity);
  expect(vi.getTimerCount()).toBe(0);
  clearTimer(timer);
});

it('a cleared timer never fires, however long it has run', () => {
  for (const passedMs of [0, 25 * DAY_MS]) {
    const timer = setTimer(count, 60 * DAY_MS);
    vi.advanceTimersByTime(passedMs);
    clearTimer(timer);
    expect(vi.getTimerCount()).toBe(0);
  }
  expect(calls).toBe(0);
});
