import type { RequestVote } from '@bellwether/raft';
import { describe, expect, it } from 'vitest';
import type { Clock } from '../src/shared/clock.ts';
import {
  DURATION_BOUNDS_MS,
  NO_DURATIONS,
  withDuration,
} from '../src/shared/failover/duration-histogram.ts';
import type { Failover } from '../src/shared/failover/failover.ts';
import { NO_FAILOVERS, withFailover } from '../src/shared/failover/failover-history.ts';
import { FailoverTimeline } from '../src/shared/failover/failover-timeline.ts';
import { LIMITS } from '../src/shared/limits.ts';
import type { Leadership } from '../src/shared/service.ts';

const WALL_MS = 1_700_000_000_000;

/** A timeline of node 1 under a clock that the test moves. */
class Fixture {
  readonly failovers: Failover[] = [];
  nowMs = 0;
  hasWaiting = false;
  silentMs: number | undefined;
  pausedAtMs: number | undefined;
  removed: number | undefined;
  readonly clock: Clock = {
    nowMs: () => this.nowMs,
    wallMs: () => WALL_MS + this.nowMs,
    after: () => undefined,
    soon: () => undefined,
  };
  readonly timeline = new FailoverTimeline({
    clock: this.clock,
    term: 4,
    beatMs: 50,
    hasWaiting: () => this.hasWaiting,
    silentMsOf: () => this.silentMs,
    leaderDeafMs: () => undefined,
    pausedAtMs: () => this.pausedAtMs,
    isRemoved: (node) => node === this.removed,
    onFailover: (failover) => this.failovers.push(failover),
  });

  at(nowMs: number): this {
    this.nowMs = nowMs;
    return this;
  }

  see(change: Partial<Leadership>): void {
    const stopgap = { role: 'follower', term: 5, leaderId: 0, isServing: false } as const;
    this.timeline.onLeadership({ ...stopgap, ...change });
  }

  /** Node 3 leads in term 5 and serves, since 10 ms after the start. */
  static following(): Fixture {
    const fixture = new Fixture().at(10);
    fixture.see({ leaderId: 3, isServing: true });
    fixture.failovers.length = 0;
    return fixture;
  }
}

const voteRequest = (isTransfer: boolean): RequestVote => {
  const log = { lastIndex: 1, lastTerm: 1 };
  return { type: 'RequestVote', from: 2, to: 1, term: 17, ...log, isTransfer };
};

describe('the timeline of failovers', () => {
  it('records startup as a start', () => {
    const fixture = new Fixture().at(10);
    fixture.see({ leaderId: 3, isServing: true });
    const [start] = fixture.failovers;
    expect(start).toMatchObject({ number: 1, cause: 'start', oldLeaderId: 0, newLeaderId: 3 });
    expect(start).toMatchObject({ oldTerm: 4, newTerm: 5, beganAtMs: WALL_MS, totalMs: 10 });
  });

  it('reports the duration of each phase after the connection closed', () => {
    const fixture = Fixture.following();
    fixture.at(100).timeline.onSuspected('connection closed');
    fixture.at(101).timeline.onCampaign();
    fixture.see({ role: 'preCandidate' });
    fixture.at(103.5).see({ role: 'candidate', term: 17 });
    fixture.at(105).see({ role: 'leader', term: 17, leaderId: 1 });
    fixture.hasWaiting = true;
    fixture.at(107).see({ role: 'leader', term: 17, leaderId: 1, isServing: true });
    expect(fixture.failovers).toEqual([]);
    fixture.at(110).timeline.onOwnCommitted();
    expect(fixture.failovers).toEqual([
      {
        number: 2,
        beganAtMs: WALL_MS + 100,
        cause: 'connection closed',
        oldLeaderId: 3,
        oldTerm: 5,
        newLeaderId: 1,
        newTerm: 17,
        phasesMs: { suspect: 1, confirm: 2.5, elect: 1.5, catchUp: 2, serve: 3 },
        totalMs: 10,
      },
    ]);
  });

  it('counts silence from when the leader was heard last', () => {
    const fixture = Fixture.following();
    const beat = { type: 'Heartbeat', from: 3, to: 1, term: 5, commit: 0, round: 1 } as const;
    fixture.at(50).timeline.onMessage(beat);
    fixture.at(60).timeline.onMessage({ ...beat, from: 2 });
    fixture.at(350).timeline.onSuspected('silence');
    fixture.see({ role: 'preCandidate' });
    fixture.timeline.onCampaign();
    fixture.at(352).see({ term: 17, leaderId: 2, isServing: true });
    const [failover] = fixture.failovers;
    expect(failover).toMatchObject({ cause: 'silence', beganAtMs: WALL_MS + 50, totalMs: 302 });
    expect(failover?.phasesMs).toMatchObject({ suspect: 300, serve: 0 });
  });

  it.each([
    [
      'its request for a vote',
      (fixture: Fixture) => fixture.timeline.onMessage(voteRequest(false)),
    ],
    ['the next term', (fixture: Fixture) => fixture.see({ term: 17 })],
  ])('counts a silence that a peer noticed first, and announced by %s', (_how, notify) => {
    const fixture = Fixture.following();
    notify(fixture.at(210));
    fixture.at(212).see({ term: 17, leaderId: 2, isServing: true });
    expect(fixture.failovers).toMatchObject([{ cause: 'silence', totalMs: 202 }]);
  });

  it("counts a quiescent group's silence from when its leader's node was last heard", () => {
    const fixture = Fixture.following();
    fixture.silentMs = 200;
    fixture.at(60_000).timeline.onSuspected('silence');
    fixture.at(60_002).see({ term: 17, leaderId: 2, isServing: true });
    expect(fixture.failovers[0]).toMatchObject({ cause: 'silence', totalMs: 202 });
  });

  it('ignores a transfer message that arrives once the successor serves', () => {
    const fixture = Fixture.following();
    fixture.at(20).timeline.onMessage({ ...voteRequest(true), term: 5 });
    fixture.timeline.afterWork({ leaderId: 3, term: 5, transferTarget: 0 });
    fixture.at(60_000).timeline.onSuspected('connection closed');
    fixture.at(60_004).see({ term: 17, leaderId: 2, isServing: true });
    expect(fixture.failovers).toMatchObject([{ cause: 'connection closed', totalMs: 4 }]);
  });

  it('classifies an unannounced election timeout as silence', () => {
    const fixture = Fixture.following();
    fixture.at(700).see({ role: 'preCandidate' });
    fixture.at(702).see({ role: 'leader', term: 17, leaderId: 1, isServing: true });
    expect(fixture.failovers[0]).toMatchObject({ cause: 'silence', totalMs: 692 });
  });

  it('recognizes a transfer by its vote request', () => {
    const fixture = Fixture.following();
    fixture.at(20).timeline.onMessage(voteRequest(true));
    fixture.at(21).see({ term: 17 });
    fixture.at(22).see({ term: 17, leaderId: 2, isServing: true });
    fixture.at(22 + LIMITS.handOverReasonWaitMs).timeline.tick();
    expect(fixture.failovers[0]).toMatchObject({ cause: 'transfer', newLeaderId: 2, totalMs: 2 });
  });

  describe.each([
    ['crash', { cause: 'crash' }],
    ['stall', { cause: 'stall' }],
    ['shutdown', { cause: 'transfer', reason: 'shutdown' }],
    ['balancing', { cause: 'transfer', reason: 'balancing' }],
    [undefined, { cause: 'transfer' }],
  ] as const)('a handover with the reason %s', (reason, expected) => {
    it.each([0, 1, 2])("is recorded so if it arrives after %d of the successor's steps", (late) => {
      const fixture = Fixture.following().at(500);
      const envelope = { type: 'HandOver', from: 3, to: 1, term: 6 } as const;
      const handOver = { ...envelope, successor: 2, lastIndex: 1, lastTerm: 5, reason };
      const steps = [
        () => fixture.see({ term: 6, leaderId: 2 }),
        () => fixture.see({ term: 6, leaderId: 2, isServing: true }),
      ];
      steps.splice(late, 0, () => fixture.timeline.onMessage(handOver));
      for (const step of steps) step();
      expect(fixture.failovers.map(({ cause, reason }) => ({ cause, reason }))).toEqual([expected]);
      expect(fixture.timeline.isWaiting).toBe(false);
    });
  });

  it.each([
    ['disk failure', { cause: 'disk failure' }],
    ['crash', { cause: 'crash' }],
    ['shutdown', { cause: 'connection closed', reason: 'shutdown' }],
  ] as const)('records why a leader stopped without a handover: %s', (reason, expected) => {
    const fixture = Fixture.following();
    fixture.timeline.onMessage({ type: 'Farewell', from: 3, to: 1, reason });
    fixture.at(20).timeline.onSuspected('connection closed');
    fixture.at(22).see({ term: 17, leaderId: 2, isServing: true });
    fixture.timeline.onMessage({ type: 'Farewell', from: 3, to: 1, reason });
    fixture.at(30).timeline.onSuspected('connection closed');
    fixture.at(32).see({ term: 33, leaderId: 1, role: 'leader', isServing: true });
    expect(fixture.failovers.map(({ cause, reason }) => ({ cause, reason }))).toEqual([
      expected,
      { cause: 'connection closed' },
    ]);
  });

  it('keeps the order of the records if the reason for a handover never arrives', () => {
    const fixture = Fixture.following();
    fixture.at(20).see({ term: 6, leaderId: 2, isServing: true });
    fixture.at(30).timeline.onSuspected('connection closed');
    fixture.at(32).see({ term: 17, leaderId: 3, isServing: true });
    expect(fixture.failovers.map(({ cause }) => cause)).toEqual(['transfer', 'connection closed']);
  });

  it('recognizes a removed leader that stepped down without a successor', () => {
    const fixture = Fixture.following();
    fixture.removed = 3;
    fixture.at(250).timeline.onSuspected('silence');
    fixture.at(252).see({ term: 17, leaderId: 2, isServing: true });
    expect(fixture.failovers).toMatchObject([{ cause: 'transfer', reason: 'removal' }]);
  });

  it('reports its own pause as silence if it was replaced meanwhile', () => {
    const fixture = new Fixture();
    fixture.at(1).see({ role: 'leader', leaderId: 1, isServing: true });
    fixture.pausedAtMs = 100;
    fixture.at(900).see({ term: 17, leaderId: 2, isServing: true });
    expect(fixture.failovers[1]).toMatchObject({ cause: 'silence', totalMs: 800 });
  });

  it("records another node's campaign when it suspected nothing itself", () => {
    const fixture = Fixture.following();
    fixture.at(20).timeline.onMessage(voteRequest(false));
    fixture.see({ term: 17 });
    fixture.at(22).see({ term: 17, leaderId: 2, isServing: true });
    expect(fixture.failovers[0]).toMatchObject({ cause: 'campaign', totalMs: 2 });
  });

  it('forgets a suspicion when the same leader is heard again', () => {
    const fixture = Fixture.following();
    fixture.at(20).timeline.onSuspected('connection closed');
    fixture.see({ role: 'preCandidate' });
    fixture.at(25).see({ leaderId: 3, isServing: true });
    fixture.silentMs = 30;
    fixture.at(500).see({ term: 17 });
    fixture.at(501).see({ term: 17, leaderId: 2, isServing: true });
    expect(fixture.failovers).toHaveLength(1);
    expect(fixture.failovers[0]).toMatchObject({ cause: 'campaign', totalMs: 1 });
  });

  it('distinguishes a lost quorum from a transfer', () => {
    const fixture = new Fixture();
    const lead = { role: 'leader', leaderId: 1, isServing: true } as const;
    fixture.at(1).see(lead);
    fixture.at(100).see({});
    fixture.at(150).see({ ...lead, term: 17 });
    fixture.at(200).timeline.onHandOver(17, 'request');
    fixture.timeline.afterWork({ leaderId: 1, term: 17, transferTarget: 2 });
    fixture.at(203).see({ term: 18 });
    fixture.at(204).see({ term: 18, leaderId: 2, isServing: true });
    const causes = fixture.failovers.map(({ cause, totalMs }) => [cause, totalMs]);
    expect(causes).toEqual([
      ['start', 1],
      ['lost quorum', 50],
      ['transfer', 4],
    ]);
  });

  it('forgets a hand-over that ended with the same leader', () => {
    const fixture = new Fixture();
    fixture.at(1).see({ role: 'leader', leaderId: 1, isServing: true });
    fixture.at(100).timeline.onHandOver(5, 'request');
    fixture.at(500).timeline.afterWork({ leaderId: 1, term: 5, transferTarget: 0 });
    fixture.at(900).see({});
    fixture.at(901).see({ term: 17, leaderId: 2, isServing: true });
    expect(fixture.failovers[1]).toMatchObject({ cause: 'lost quorum', totalMs: 1 });
  });

  it('lasts until a leader is stable, and shows several rounds by their terms', () => {
    const fixture = Fixture.following();
    fixture.at(100).timeline.onSuspected('connection closed');
    fixture.at(101).timeline.onCampaign();
    fixture.at(102).see({ term: 17, leaderId: 2 });
    fixture.at(150).see({ term: 33 });
    fixture.at(151).see({ term: 33, leaderId: 1, role: 'leader' });
    fixture.at(153).see({ term: 33, leaderId: 1, role: 'leader', isServing: true });
    expect(fixture.failovers).toHaveLength(1);
    expect(fixture.failovers[0]).toMatchObject({ oldTerm: 5, newTerm: 33, newLeaderId: 1 });
    expect(fixture.failovers[0]?.phasesMs).toEqual({
      suspect: 1,
      confirm: 1,
      elect: 49,
      catchUp: 2,
      serve: 0,
    });
  });
});

describe('the history of failovers', () => {
  const failover: Failover = {
    number: 1,
    beganAtMs: 0,
    cause: 'silence',
    oldLeaderId: 1,
    oldTerm: 1,
    newLeaderId: 2,
    newTerm: 2,
    phasesMs: { suspect: 1, confirm: 2, elect: 3, catchUp: 4, serve: 5 },
    totalMs: 15,
  };

  it('keeps the newest and counts all, without the start', () => {
    const start = { ...failover, cause: 'start', totalMs: 9_999 } as const;
    let report = withFailover(NO_FAILOVERS, start, LIMITS.failoversKept);
    for (let number = 2; number <= LIMITS.failoversKept + 2; number += 1) {
      report = withFailover(report, { ...failover, number }, LIMITS.failoversKept);
    }
    const { recent, totalMs, phasesMs } = report;
    expect(recent).toHaveLength(LIMITS.failoversKept);
    expect(recent[0]?.number).toBe(3);
    expect(totalMs).toMatchObject({ count: LIMITS.failoversKept + 1, minMs: 15, maxMs: 15 });
    expect(phasesMs.catchUp.sumMs).toBe(4 * (LIMITS.failoversKept + 1));
  });

  it('counts a duration in the bucket whose bound it does not exceed', () => {
    const { buckets, count, sumMs } = [1, 1.01, 1e6].reduce(withDuration, NO_DURATIONS);
    expect(buckets[DURATION_BOUNDS_MS.indexOf(1)]).toBe(1);
    expect(buckets[DURATION_BOUNDS_MS.indexOf(2)]).toBe(1);
    expect(buckets.at(-1)).toBe(1);
    expect([count, sumMs]).toEqual([3, 1e6 + 2.01]);
  });
});
