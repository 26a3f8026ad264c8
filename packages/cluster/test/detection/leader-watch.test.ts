import type { NodeId, RaftNode, Role } from '@bellwether/raft';
import { describe, expect, it } from 'vitest';
import { STALL_LIMITS } from '../../src/shared/detection/limits.ts';
import { RunningClock } from '../../src/shared/detection/running-clock.ts';
import type { PeerVitals } from '../../src/shared/detection/vitals.ts';
import { LeaderWatch } from '../../src/consensus/driver/leader-watch.ts';
import type { PeerMessage } from '../../src/shared/wire/peer-message.ts';
import { vitals } from './vitals.ts';

const BOUNDS = { beatMs: 50, silenceMsMin: 200, silenceMsMax: 800 };
/** Long enough without jitter for the initial estimate to decay. */
const QUIET_MS = 600_000;
const LONG_MS = 800;

/** A follower of node 2 that hears it from time 0 on. */
class Fixture {
  readonly time = new RunningClock(10, 0);
  vitals = vitals({});
  role: Role = 'follower';
  leaderId = 2;
  term = 1;
  leaderVitals: PeerVitals | undefined;
  readonly missed: string[] = [];
  readonly watch: LeaderWatch;

  constructor() {
    this.watch = new LeaderWatch(this, BOUNDS, 0);
    this.hear(2, 0);
  }

  get core(): RaftNode {
    const { role, leaderId, term } = this;
    return { role, leaderId, term } as unknown as RaftNode;
  }

  vitalsOf(peer: NodeId): PeerVitals | undefined {
    return peer === 2 ? this.leaderVitals : undefined;
  }

  judge(nowMs: number): void {
    const cause = this.watch.judge(nowMs);
    if (cause !== undefined) this.missed.push(cause);
  }

  hear(from: NodeId, nowMs: number): void {
    this.watch.onMessage({ type: 'CommitNotice', from } as PeerMessage, nowMs);
  }
}

describe('silence', () => {
  it('of the leader is noticed', () => {
    const fixture = new Fixture();
    fixture.hear(2, QUIET_MS);
    fixture.judge(QUIET_MS + BOUNDS.silenceMsMin - 1);
    expect(fixture.missed).toEqual([]);
    fixture.judge(QUIET_MS + BOUNDS.silenceMsMin + 1);
    expect(fixture.missed).toEqual(['silence']);
  });

  it('does not accrue while a long message is arriving', () => {
    const fixture = new Fixture();
    for (let nowMs = QUIET_MS; nowMs <= QUIET_MS + LONG_MS; nowMs += 50) {
      fixture.watch.onPart(2, nowMs);
      fixture.judge(nowMs);
    }
    fixture.watch.onPart(3, QUIET_MS + 2 * LONG_MS);
    expect(fixture.missed).toEqual([]);
    fixture.judge(QUIET_MS + 2 * LONG_MS);
    expect(fixture.missed).toEqual(['silence']);
  });

  it('is not reset by other peers', () => {
    const fixture = new Fixture();
    fixture.hear(3, LONG_MS);
    fixture.judge(LONG_MS);
    expect(fixture.missed).toEqual(['silence']);
  });

  it('counts from the beginning of a term, with a leader or without', () => {
    const fixture = new Fixture();
    fixture.term = 2;
    fixture.leaderId = 0;
    fixture.judge(LONG_MS);
    fixture.judge(LONG_MS + 100);
    expect(fixture.missed).toEqual([]);
    fixture.judge(2 * LONG_MS);
    expect(fixture.missed).toEqual(['silence']);
  });

  it('is ignored by a leader or a candidate', () => {
    for (const role of ['leader', 'candidate', 'preCandidate'] as const) {
      const fixture = new Fixture();
      fixture.role = role;
      fixture.judge(10 * LONG_MS);
      expect(fixture.missed).toEqual([]);
    }
  });
});

describe('a peer that asks for a vote', () => {
  it('is refused while the leader is heard, and believed when this node suspects it too', () => {
    const fixture = new Fixture();
    fixture.hear(2, QUIET_MS);
    expect(fixture.watch.isInDoubt(QUIET_MS + 100)).toBe(false);
    expect(fixture.watch.isInDoubt(QUIET_MS + 130)).toBe(true);
  });
});

describe('a leader that reports a stall', () => {
  const stuck = (patience: number): PeerVitals => {
    const servicePendingMs = STALL_LIMITS.serviceStallMs * patience;
    return { vitals: vitals({ role: 'leader', servicePendingMs }), ageMs: 10 };
  };

  function heardWith(leaderVitals: PeerVitals): { fixture: Fixture; nowMs: number } {
    const fixture = new Fixture();
    const nowMs = STALL_LIMITS.graceMs;
    fixture.hear(2, nowMs);
    fixture.leaderVitals = leaderVitals;
    return { fixture, nowMs };
  }

  it('is first given the time to hand over, then replaced', () => {
    const { fixture, nowMs } = heardWith(stuck(STALL_LIMITS.replaceTolerance * 0.99));
    fixture.judge(nowMs);
    expect(fixture.missed).toEqual([]);
    fixture.leaderVitals = stuck(STALL_LIMITS.replaceTolerance);
    fixture.judge(nowMs);
    expect(fixture.missed).toEqual(['stall']);
  });

  it('is suspected a little earlier when a peer asks for a vote', () => {
    const { fixture, nowMs } = heardWith(stuck(STALL_LIMITS.doubtTolerance));
    expect(fixture.watch.isInDoubt(nowMs)).toBe(true);
  });

  it('is kept by a follower that is stalled too', () => {
    const { fixture, nowMs } = heardWith(stuck(10));
    fixture.vitals = vitals({ servicePendingMs: STALL_LIMITS.serviceStallMs });
    fixture.judge(nowMs);
    expect(fixture.missed).toEqual([]);
  });

  it.each([
    ['in an earlier term', { vitals: { ...stuck(10).vitals, term: 0 }, ageMs: 10 }],
    ['long ago', { ...stuck(10), ageMs: STALL_LIMITS.vitalsMsMax + 1 }],
  ])('%s is ignored', (_when, leaderVitals) => {
    const { fixture, nowMs } = heardWith(leaderVitals);
    fixture.judge(nowMs);
    expect(fixture.missed).toEqual([]);
    expect(fixture.watch.isInDoubt(nowMs)).toBe(false);
  });

  it('is given time after its election', () => {
    const { fixture } = heardWith(stuck(10));
    fixture.judge(STALL_LIMITS.graceMs - 1);
    expect(fixture.missed).toEqual([]);
  });
});
