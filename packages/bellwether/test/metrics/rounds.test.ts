import type { CommittedBatch } from '@bellwether/cluster/internal';
import { expect, it } from 'vitest';
import { Rounds } from '../../src/zookeeper/metrics/rounds.ts';
import { ServerStats } from '../../src/zookeeper/connections/server-stats.ts';

const order = { outstanding: 0, waitingConnections: 0 };
const own = { size: 0 };

function measure(payload: Uint8Array): Rounds {
  const stats = new ServerStats();
  const rounds = new Rounds();
  rounds.begin({ stats, order, own });
  stats.commits += 3;
  stats.turnEndMs = stats.turnMs + 6;
  const batch = { kind: 'command', timeMs: 1_000, payload } as unknown as CommittedBatch;
  rounds.end({ stats, order, own }, batch, 1_010);
  return rounds;
}

it('a round is measured as a whole, and its entries share its time', () => {
  const { entries, entryMs, othersMs, ownMs, ageMs } = measure(new Uint8Array(0));
  expect(entries.measured).toMatchObject({ count: 1, sum: 3 });
  expect(entryMs.measured).toMatchObject({ count: 3, sum: 6, max: 2 });
  expect([othersMs.count, ownMs.count, ageMs.sum]).toEqual([3, 0, 10]);
});

it('a request truncated at any byte does not crash the server', () => {
  const whole = Uint8Array.of(4, 0, 0, 0, 0, 0, 0, 0, 9, 0, 0, 0, 1, 0, 0, 0, 1, 1, 0, 0, 0, 7);
  for (let length = 0; length <= whole.length; length += 1) {
    expect(measure(whole.subarray(0, length)).bytesWritten.sizes.size).toBe(0);
  }
});
