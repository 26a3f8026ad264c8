import type { RaftNode } from '@bellwether/raft';
import type { Log } from '@bellwether/storage';
import { expect, it } from 'vitest';
import { Checkpoints } from '../../src/consensus/driver/checkpoints.ts';
import { LIMITS } from '../../src/shared/limits.ts';
import type { Transport } from '../../src/shared/transport/transport.ts';

const AWAY = 9;
const KEPT_BYTES = 4000;
const CURRENT = { nodeId: 2, state: 'replicate', match: 900, next: 950, snapshotIndex: 0 };

/** A leader whose log has the entries 101 to 1000. */
function leaderWith(follower: Partial<typeof CURRENT>, logBytes = 0): Checkpoints {
  const peers = [CURRENT, { ...CURRENT, nodeId: 3, ...follower }];
  return new Checkpoints(
    {
      core: { role: 'leader', state: { tracker: { peers } } } as unknown as RaftNode,
      log: { logBytes, firstIndex: () => 101, lastIndex: () => 1000 } as Log,
      transport: { isConnected: (id: number) => id !== AWAY } as Transport,
    },
    KEPT_BYTES,
  );
}

it.each([
  ['receives a snapshot', { state: 'snapshot', match: 0, next: 1, snapshotIndex: 200 }, 200],
  ['has just installed one', { state: 'probe', match: 0, next: 201 }, 200],
  ['is catching up', { match: 300, next: 400 }, 300],
  ['needs a snapshot anyway', { state: 'probe', match: 0, next: 100 }, 900],
  ['is not connected', { nodeId: AWAY, match: 300 }, 900],
])('the leader keeps the log that is useful to a follower that %s', (_what, peer, index) => {
  expect(leaderWith(peer).releasableIndex).toBe(index);
});

it('a log is held for a follower only while it is smaller than the limit or the state', () => {
  const checkpoints = leaderWith({ match: 300 }, LIMITS.heldLogBytesMin + 1);
  expect(checkpoints.releasableIndex).toBe(Infinity);
  checkpoints.onStateCopied(2 * LIMITS.heldLogBytesMin);
  expect(checkpoints.releasableIndex).toBe(300);
});

it('the log is otherwise trimmed to the kept bytes', () => {
  expect(leaderWith({}, KEPT_BYTES).surplusIndex).toBe(100);
  expect(leaderWith({}, 3 * KEPT_BYTES).surplusIndex).toBe(700);
});
