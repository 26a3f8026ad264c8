import { NO_NODE, type NodeId, type ProgressStatus, type RaftNode } from '@bellwether/raft';
import { describe, expect, it } from 'vitest';
import type { PeerVitals } from '../src/shared/detection/vitals.ts';
import { Succession } from '../src/consensus/driver/succession.ts';
import { Transfers, type TransferAttempt } from '../src/consensus/driver/transfers.ts';
import { LIMITS } from '../src/shared/limits.ts';
import type { TransferOutcome } from '../src/shared/service.ts';
import { vitals } from './detection/vitals.ts';

const WELL: PeerVitals = { vitals: vitals({}), ageMs: 0 };

/** Node 1 of the voters 1 to 3, which leads; node 4 is a learner, and node 5 never leads. */
class Fixture {
  readonly id = 1;
  readonly membership = { voters: [1, 2, 3, 5], votersOutgoing: [], learners: [4] };
  role = 'leader';
  commitAllowanceTicks = 0;
  leaderId: NodeId = 1;
  transferTarget: NodeId = NO_NODE;
  readonly match = new Map([
    [2, 7],
    [3, 8],
    [4, 9],
    [5, 9],
  ]);
  readonly vitals = new Map([2, 3, 4, 5].map((id) => [id, WELL]));
  readonly silent = new Set<NodeId>();
  readonly ranking = { isAvoided: () => false };
  readonly successors: NodeId[] = [];
  readonly outcomes: TransferOutcome[] = [];
  readonly transfers = new Transfers(
    this,
    new Succession(this),
    () => LIMITS.transferTicksMax + this.commitAllowanceTicks,
  );

  get core(): RaftNode {
    return this as unknown as RaftNode;
  }

  status(): { readonly progress: readonly Partial<ProgressStatus>[] } {
    const progress = [...this.match].map(([nodeId, match]) => {
      return { nodeId, match, recentlyActive: !this.silent.has(nodeId) };
    });
    return { progress };
  }

  mayLead(id: NodeId): boolean {
    return this.membership.voters.includes(id) && id !== 5;
  }

  vitalsOf(peer: NodeId): PeerVitals | undefined {
    return this.vitals.get(peer);
  }

  handOverTo(successor: NodeId): void {
    this.successors.push(successor);
    this.transferTarget = successor;
  }

  want(target?: NodeId, whenUnfit: TransferAttempt['whenUnfit'] = 'answer'): void {
    this.transfers.add({ target, whenUnfit, onOutcome: (outcome) => this.outcomes.push(outcome) });
  }

  /** Tells the node that another one leads, and whether that one serves. */
  follow(leaderId: NodeId, isServing: boolean): void {
    this.role = 'follower';
    this.leaderId = leaderId;
    this.transferTarget = NO_NODE;
    this.transfers.onLeadership({ role: 'follower', term: 2, leaderId, isServing });
  }
}

describe('a leader with a transfer request', () => {
  it('does so to the voter that may lead and has the most of the log', () => {
    const fixture = new Fixture();
    fixture.want();
    expect(fixture.successors).toEqual([3]);
  });

  it('goes by priority where the logs are equally complete', () => {
    const fixture = Object.assign(new Fixture(), { priorityOf: (id: NodeId) => id });
    fixture.match.set(2, 8);
    fixture.want();
    expect(fixture.successors).toEqual([3]);
  });

  it('skips voters that are silent, unhealthy, or have sent no vitals', () => {
    const fixture = new Fixture();
    fixture.silent.add(3);
    fixture.want();
    expect(fixture.successors).toEqual([2]);
    const stuck = { vitals: vitals({ flushPendingMs: 10_000 }), ageMs: 0 };
    for (const state of [stuck, undefined]) {
      const other = new Fixture();
      if (state === undefined) other.vitals.delete(3);
      else other.vitals.set(3, state);
      other.want();
      expect(other.successors).toEqual([2]);
    }
  });

  it('is done when the other one serves, not when it is elected', () => {
    const fixture = new Fixture();
    fixture.want();
    fixture.follow(3, false);
    fixture.transfers.tick();
    expect(fixture.outcomes).toEqual([]);
    fixture.follow(3, true);
    expect(fixture.outcomes).toEqual(['transferred']);
  });

  it('rejects an impossible transfer immediately', () => {
    const fixture = new Fixture();
    fixture.silent.add(2);
    for (const target of [1, 9, 4, 5, 2]) fixture.want(target);
    const expected = ['leadsAlready', 'unknownNode', 'noVoter', 'notFit', 'notFit'];
    expect(fixture.outcomes).toEqual(expected);
    expect(fixture.successors).toEqual([]);
  });

  it('gives up when too few voters are left for any leader', () => {
    const fixture = new Fixture();
    for (const id of [3, 5]) fixture.silent.add(id);
    fixture.want();
    expect(fixture.outcomes).toEqual(['nobodyFit']);
    expect(fixture.successors).toEqual([]);
  });

  it('tries another voter when the first is gone, and asks each once', () => {
    const fixture = new Fixture();
    fixture.want();
    fixture.transfers.tick();
    fixture.match.set(2, 9);
    fixture.transfers.tick();
    fixture.vitals.delete(3);
    fixture.transfers.tick();
    expect(fixture.successors).toEqual([3, 2]);
  });

  it('waits for the requested target if asked to, but not forever', () => {
    const fixture = new Fixture();
    fixture.vitals.delete(2);
    fixture.want(2, 'wait');
    fixture.transfers.tick();
    expect(fixture.successors).toEqual([]);
    fixture.vitals.set(2, WELL);
    fixture.transfers.tick();
    expect(fixture.successors).toEqual([2]);
    for (let tick = 0; tick < LIMITS.transferTicksMax; tick++) fixture.transfers.tick();
    expect(fixture.outcomes).toEqual(['tookTooLong']);
  });

  it('waits longer where commits are slow', () => {
    const fixture = new Fixture();
    fixture.commitAllowanceTicks = 1;
    fixture.want(2, 'wait');
    for (let tick = 0; tick < LIMITS.transferTicksMax; tick++) fixture.transfers.tick();
    expect(fixture.outcomes).toEqual([]);
    fixture.transfers.tick();
    expect(fixture.outcomes).toEqual(['tookTooLong']);
  });
});

describe('a node that has stepped down', () => {
  it('waits for no other leader when all others are gone', () => {
    const fixture = new Fixture();
    fixture.want();
    fixture.follow(NO_NODE, false);
    fixture.transfers.tick();
    expect(fixture.outcomes).toEqual([]);
    fixture.vitals.clear();
    fixture.transfers.tick();
    expect(fixture.outcomes).toEqual(['nobodyFit']);
  });
});

describe('a node that does not lead', () => {
  it('reports that, unless the requested target already leads', () => {
    const fixture = new Fixture();
    fixture.follow(2, true);
    fixture.want();
    fixture.want(3);
    fixture.want(2);
    expect(fixture.outcomes).toEqual(['notLeading', 'notLeading', 'leadsAlready']);
  });
});
