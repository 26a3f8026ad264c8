import { expect, it, vi } from 'vitest';
import { PendingReads } from '../src/consensus/driver/pending-reads.ts';
import { LIMITS } from '../src/shared/limits.ts';
import { retryTicks, type TickTiming } from '../src/shared/ticks.ts';

/** A follower of node 1, with one unanswered request. */
function waiting(timing: TickTiming) {
  const readIndex = vi.fn<() => void>();
  const ticks = retryTicks(LIMITS.readIndexRetryTicks, timing);
  const reads = new PendingReads({ leaderId: 1, readIndex } as never, 1, ticks, () => undefined);
  reads.add({ requestId: 1, basis: 'quorum' });
  return { reads, repeats: () => readIndex.mock.calls.length - 1 };
}

it.each([
  { tickMs: 10, heartbeatTicks: 5, afterMs: 200 },
  { tickMs: 10, heartbeatTicks: 1, afterMs: 200 },
  { tickMs: 50, heartbeatTicks: 2, afterMs: 400 },
  { tickMs: 50, heartbeatTicks: 5, afterMs: 1_000 },
])(
  'a read is repeated after $afterMs ms, with heartbeats every $heartbeatTicks x $tickMs',
  (timing) => {
    const { reads, repeats } = waiting(timing);
    let ms = 0;
    for (; repeats() === 0; ms += timing.tickMs) reads.tick();
    expect(ms).toBe(timing.afterMs);
  },
);

it('a read is repeated at once on a new route to the leader', () => {
  const { reads, repeats } = waiting(LIMITS);
  reads.onRerouted(2);
  expect(repeats()).toBe(0);
  reads.onRerouted(1);
  expect(repeats()).toBe(1);
});
