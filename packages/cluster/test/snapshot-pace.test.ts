import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { SnapshotPace } from '../src/service/channel/snapshot-pace.ts';
import { LIMITS } from '../src/shared/limits.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

it.each<[string, (pace: SnapshotPace) => unknown]>([
  ['its time is over', () => vi.advanceTimersByTime(2 * LIMITS.snapshotPauseMs)],
  ['much is committed', (pace) => pace.onCommitted(LIMITS.snapshotPauseBytesMax)],
  ['another snapshot begins', (pace) => pace.onBegin()],
])('a pause between chunks ends once when %s', (_, end) => {
  const pace = new SnapshotPace();
  let chunks = 0;
  pace.onBegin();
  pace.onAsked(() => chunks++);
  pace.onCommitted(100);
  expect(chunks).toBe(0);
  end(pace);
  expect(chunks).toBe(1);
  vi.runAllTimers();
  expect(chunks).toBe(1);
});

it('an idle node does not pause until a client writes', () => {
  const pace = new SnapshotPace();
  let chunks = 0;
  for (let asked = 0; asked < 20; asked += 1) {
    pace.onAsked(() => chunks++);
    vi.runAllTimers();
  }
  pace.onAsked(() => chunks++);
  expect(chunks).toBe(21);
  pace.onCommitted(100);
  pace.onAsked(() => chunks++);
  expect(chunks).toBe(21);
});
