import { describe, expect, it } from 'vitest';
import { FollowedEntry } from '../src/shared/work/followed-entry.ts';
import { FollowerSyncs } from '../src/shared/work/follower-syncs.ts';
import { WorkCounts } from '../src/shared/work/work-counts.ts';

it('the metrics drop a former member, but not one that is down', () => {
  const membership = { voters: [1, 2, 3], votersOutgoing: [], learners: [] };
  const owner = { core: { membership }, transport: { isConnected: () => false } };
  const counts = new WorkCounts(owner as never, { nowMs: () => 0 } as never, 0, 0);
  const reported = (led: readonly number[]): number[] => {
    const status = { id: 1, lastIndex: 0, progress: led.map((nodeId) => ({ nodeId, match: 0 })) };
    return counts.report(status as never).peerBacklog.map(({ nodeId }) => nodeId);
  };
  expect(reported([2, 3])).toEqual([2, 3]);
  membership.voters = [1, 2];
  expect(reported([])).toEqual([2]);
});

describe('the sampled entry', () => {
  const PEERS = new Set([2, 3]);

  function follow() {
    const clock = { ms: 0 };
    const entry = new FollowedEntry();
    const nowMs = (): number => clock.ms;
    return {
      sent: (index: number) => entry.onSent(index, PEERS, nowMs),
      committed: (index: number) => entry.onCommitted(index, nowMs),
      acknowledged: (peer: number, index: number) => entry.onAcknowledged(peer, index, nowMs),
      sumOf: (peer: number) => entry.peerMs.get(peer)?.sum,
      clock,
      entry,
    };
  }

  it('reports the replication time of the majority and of each peer, including the slowest', () => {
    const { sent, committed, acknowledged, sumOf, clock, entry } = follow();
    sent(10);
    clock.ms = 3;
    acknowledged(2, 9);
    acknowledged(2, 12);
    committed(12);
    sent(20);
    clock.ms = 50;
    acknowledged(3, 20);
    expect([entry.majorityMs.sum, sumOf(2), sumOf(3)]).toEqual([3, 3, 50]);
    sent(30);
    clock.ms = 54;
    committed(30);
    expect(entry.majorityMs.sum).toBe(7);
  });

  it('is abandoned when a peer is gone for long', () => {
    const { sent, committed, acknowledged, sumOf, clock } = follow();
    sent(1);
    committed(1);
    acknowledged(2, 1);
    clock.ms = 2_000;
    sent(5);
    clock.ms = 2_004;
    acknowledged(2, 5);
    expect([sumOf(2), sumOf(3)]).toEqual([4, undefined]);
  });
});

describe('the catch-up time of followers', () => {
  it('is counted once for each time that one comes back', () => {
    const syncs = new FollowerSyncs();
    syncs.onAsked(2);
    syncs.onAgreed(2);
    syncs.onAgreed(2);
    syncs.onAsked(3);
    syncs.onSnapshotSent(3);
    syncs.onAgreed(3);
    expect([syncs.byEntries, syncs.bySnapshot]).toEqual([1, 1]);
  });

  it('is not recorded for followers that were still behind when the leader was lost', () => {
    const syncs = new FollowerSyncs();
    syncs.onAsked(2);
    syncs.reset();
    syncs.onAgreed(2);
    expect([syncs.byEntries, syncs.bySnapshot]).toEqual([0, 0]);
  });
});
