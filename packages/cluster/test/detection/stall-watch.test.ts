import type { NodeId, RaftNode } from '@bellwether/raft';
import { describe, expect, it } from 'vitest';
import { STALL_LIMITS } from '../../src/shared/detection/limits.ts';
import type { PeerVitals, Vitals } from '../../src/shared/detection/vitals.ts';
import { StallWatch } from '../../src/consensus/driver/stall-watch.ts';
import { Succession } from '../../src/consensus/driver/succession.ts';
import { vitals } from './vitals.ts';

const STUCK = vitals({ flushPendingMs: STALL_LIMITS.diskStallMs });
const GRACE_MS = STALL_LIMITS.graceMs;

/** Node 1 of three, with the vitals of all under the test's control. */
class Fixture {
  id = 1;
  vitals: Vitals = vitals({});
  readonly peers = new Map<NodeId, PeerVitals>();
  readonly handOvers: string[] = [];
  isHeldBack = false;
  role = 'leader';
  leaderId = 1;
  readonly match = new Map([
    [2, 5],
    [3, 9],
  ]);
  avoided: readonly NodeId[] = [];
  readonly ranking = { isAvoided: (voter: NodeId) => this.avoided.includes(voter) };
  readonly watch = new StallWatch(this, new Succession(this));

  constructor() {
    for (const peer of [2, 3]) this.peers.set(peer, { vitals: vitals({}), ageMs: 20 });
    this.judge(0);
  }

  mayLead(): boolean {
    return true;
  }

  get core(): RaftNode {
    const { role } = this;
    const progress = [...this.match].map(([nodeId, match]) => {
      return { nodeId, match, state: 'replicate', recentlyActive: true };
    });
    const core = {
      role,
      term: 1,
      leaderId: this.leaderId,
      membership: { voters: [1, 2, 3], votersOutgoing: [], learners: [] },
      status: () => ({ progress }),
      holdBack: () => (this.isHeldBack = true),
      standAgain: () => (this.isHeldBack = false),
    };
    return core as unknown as RaftNode;
  }

  vitalsOf(peer: NodeId): PeerVitals | undefined {
    return this.peers.get(peer);
  }

  judge(nowMs: number): void {
    const resignation = this.watch.judge(nowMs);
    if (resignation === undefined) return;
    this.handOvers.push(`${resignation.stall} to ${resignation.successor}`);
  }
}

describe('a stalled leader', () => {
  it('hands over to the most up-to-date healthy voter', () => {
    const fixture = new Fixture();
    fixture.vitals = STUCK;
    fixture.judge(GRACE_MS);
    expect(fixture.handOvers).toEqual(['disk to 3']);
    expect(fixture.isHeldBack).toBe(true);
  });

  it('skips a voter that would lead badly', () => {
    const fixture = new Fixture();
    fixture.vitals = STUCK;
    fixture.avoided = [3];
    fixture.judge(GRACE_MS);
    expect(fixture.handOvers).toEqual(['disk to 2']);
  });

  it('does not hand over to a voter that is stalled in the same way', () => {
    const fixture = new Fixture();
    fixture.vitals = STUCK;
    const ageMs = 50;
    const pendingMs = STALL_LIMITS.diskStallMs - ageMs;
    fixture.peers.set(3, { vitals: vitals({ flushPendingMs: pendingMs }), ageMs });
    fixture.judge(GRACE_MS);
    expect(fixture.handOvers).toEqual(['disk to 2']);
  });

  it('keeps leading if all voters are stalled alike, or their vitals are unknown', () => {
    const fixture = new Fixture();
    fixture.vitals = STUCK;
    fixture.peers.set(2, { vitals: STUCK, ageMs: 0 });
    fixture.peers.delete(3);
    fixture.judge(GRACE_MS);
    expect(fixture.handOvers).toEqual([]);
    expect(fixture.isHeldBack).toBe(false);
  });

  it('is given time after its election, and between two attempts', () => {
    const fixture = new Fixture();
    fixture.vitals = STUCK;
    fixture.judge(GRACE_MS - 1);
    expect(fixture.handOvers).toHaveLength(0);
    fixture.judge(GRACE_MS);
    fixture.judge(GRACE_MS + STALL_LIMITS.handOverRetryMs - 1);
    expect(fixture.handOvers).toHaveLength(1);
    fixture.judge(GRACE_MS + STALL_LIMITS.handOverRetryMs);
    expect(fixture.handOvers).toHaveLength(2);
  });
});

describe('a stalled follower', () => {
  it('does not campaign until it has clearly recovered', () => {
    const fixture = new Fixture();
    fixture.role = 'follower';
    fixture.vitals = STUCK;
    fixture.judge(1);
    expect(fixture.isHeldBack).toBe(true);
    fixture.vitals = vitals({ flushPendingMs: STALL_LIMITS.diskStallMs * 0.9 });
    fixture.judge(2);
    expect(fixture.isHeldBack).toBe(true);
    fixture.vitals = vitals({});
    fixture.judge(3);
    expect(fixture.isHeldBack).toBe(false);
    expect(fixture.handOvers).toEqual([]);
  });

  it('campaigns if no leader has been elected for a while', () => {
    const fixture = new Fixture();
    fixture.role = 'follower';
    fixture.vitals = STUCK;
    fixture.judge(1);
    fixture.leaderId = 0;
    fixture.judge(STALL_LIMITS.heldBackMsMax);
    expect(fixture.isHeldBack).toBe(true);
    fixture.judge(1 + STALL_LIMITS.heldBackMsMax);
    expect(fixture.isHeldBack).toBe(false);
  });

  it('campaigns if it has only partly recovered by then', () => {
    const fixture = new Fixture();
    fixture.role = 'follower';
    fixture.vitals = STUCK;
    fixture.judge(1);
    fixture.leaderId = 0;
    fixture.vitals = vitals({ flushPendingMs: STALL_LIMITS.diskStallMs * 0.9 });
    fixture.judge(1 + STALL_LIMITS.heldBackMsMax);
    expect(fixture.isHeldBack).toBe(false);
  });

  it('campaigns if no other node is healthy', () => {
    const fixture = new Fixture();
    fixture.role = 'follower';
    fixture.vitals = STUCK;
    fixture.judge(1);
    fixture.peers.clear();
    fixture.judge(2);
    expect(fixture.isHeldBack).toBe(false);
  });
});
