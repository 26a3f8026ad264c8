import {
  electionTermAfter,
  MemoryLog,
  RaftNode,
  type Message,
  type NodeId,
} from '@bellwether/raft';
import { describe, expect, it } from 'vitest';
import { CampaignPlan } from '../src/consensus/driver/campaign-plan.ts';
import { LIMITS } from '../src/shared/limits.ts';
import { vitals } from './detection/vitals.ts';
import { raftConfig } from './raft-config.ts';

const OLD_LEADER = 9;

/** A follower of node 9 in term 1, with timers under the test's control. */
class Fixture {
  readonly core: RaftNode;
  readonly plan: CampaignPlan;
  readonly timers: { readonly delayMs: number; readonly action: () => void }[] = [];
  readonly id: NodeId;
  avoided: readonly NodeId[] = [];
  campaigns = 0;
  nowMs = 0;
  vitals = vitals({});
  readonly vitalsOf = (): undefined => undefined;

  constructor(id: NodeId, connected: readonly NodeId[], logTerms: readonly number[] = []) {
    this.id = id;
    const config = raftConfig(id, [1, 2, 3, OLD_LEADER]);
    const log = new MemoryLog();
    const data = new Uint8Array(0);
    log.append(logTerms.map((term, at) => ({ term, index: at + 1, kind: 'noop' as const, data })));
    log.setHardState({ term: 1, vote: 0, commit: 0 });
    this.core = new RaftNode(config, log, () => 0);
    this.plan = new CampaignPlan({
      evidence: this,
      tickMs: LIMITS.tickMs,
      random: () => 0,
      isConnected: (peer) => connected.includes(peer),
      isAvoided: (voter) => this.avoided.includes(voter),
      after: (delayMs, action) => this.timers.push({ delayMs, action }),
      onSuspected: () => undefined,
      onCampaign: () => (this.campaigns += 1),
    });
    this.receive({ type: 'Heartbeat', from: OLD_LEADER, to: id, term: 1, commit: 0, round: 1 });
  }

  receive(message: Message): void {
    this.core.step(message);
    this.plan.onMessage(message);
  }
}

const preVote = (to: NodeId, lastIndex: number, term = 2): Message => {
  return { type: 'RequestPreVote', from: 3, to, term, lastIndex, lastTerm: lastIndex };
};

describe('the campaign order after a leader is lost', () => {
  it('starts with the first node, immediately', () => {
    const first = new Fixture(3, [1, 2]);
    first.plan.onDisconnected(OLD_LEADER);
    expect(first).toMatchObject({ campaigns: 1, timers: [] });
    expect(first.core.role).toBe('preCandidate');
  });

  it('puts a node that would lead badly last', () => {
    const delaysMs = [1, 2, 3].map((id) => {
      const node = new Fixture(
        id,
        [1, 2, 3].filter((peer) => peer !== id),
      );
      node.avoided = [3];
      node.plan.onDisconnected(OLD_LEADER);
      return node.timers[0]?.delayMs ?? 0;
    });
    expect(delaysMs).toEqual([LIMITS.suspicionStepMs, 0, 2 * LIMITS.suspicionStepMs]);
  });

  it('delays each further node by one step', () => {
    const last = new Fixture(1, [2, 3]);
    last.plan.onDisconnected(OLD_LEADER);
    expect(last.campaigns).toBe(0);
    expect(last.timers.map(({ delayMs }) => delayMs)).toEqual([2 * LIMITS.suspicionStepMs]);
    last.timers[0]?.action();
    expect(last.campaigns).toBe(1);
  });

  it('skips an unreachable node', () => {
    const second = new Fixture(2, [1]);
    second.plan.onDisconnected(OLD_LEADER);
    expect(second.campaigns).toBe(1);
  });

  it('moves on immediately if the appointed successor is lost before it is heard', () => {
    const second = new Fixture(2, [1]);
    const word = { term: 2, successor: 3, lastIndex: 0, lastTerm: 1 };
    second.receive({ type: 'HandOver', from: OLD_LEADER, to: 2, ...word });
    second.plan.onDisconnected(OLD_LEADER);
    expect(second.campaigns).toBe(0);
    second.plan.onDisconnected(3);
    expect(second.campaigns).toBe(1);
    expect(second.core.role).toBe('preCandidate');
  });

  it('stops once a node has requested votes', () => {
    const last = new Fixture(1, [2, 3]);
    last.plan.onDisconnected(OLD_LEADER);
    const log = { lastIndex: 0, lastTerm: 0 };
    last.receive({ type: 'RequestVote', from: 3, to: 1, term: 2, ...log, isTransfer: false });
    last.timers[0]?.action();
    expect(last.campaigns).toBe(0);
  });

  it('lets a node with a longer log than the candidate campaign without delay', () => {
    const longer = new Fixture(1, [2, 3], [1]);
    longer.plan.onDisconnected(OLD_LEADER);
    longer.receive(preVote(1, 0));
    expect(longer.campaigns).toBe(1);
  });

  it('excludes a node that has voted, even if the candidate has a shorter log', () => {
    const voter = new Fixture(1, [2, 3], [1]);
    voter.plan.onDisconnected(OLD_LEADER);
    const vote = { term: electionTermAfter(1), lastIndex: 1, lastTerm: 1, isTransfer: false };
    voter.receive({ type: 'RequestVote', from: 2, to: 1, ...vote });
    expect(voter.core.vote).toBe(2);
    voter.receive(preVote(1, 0, electionTermAfter(vote.term)));
    expect(voter.campaigns).toBe(0);
  });

  it('does not start while the leader is heard', () => {
    const longer = new Fixture(1, [2, 3], [1]);
    longer.receive(preVote(1, 0));
    longer.plan.onDisconnected(2);
    expect(longer).toMatchObject({ campaigns: 0, timers: [] });
  });
});

describe('a candidate', () => {
  /** Wins the pre-vote that it has begun, `roundTripMs` after asking. */
  function winPreVote(node: Fixture, roundTripMs = 0): void {
    for (const message of node.core.ready().messages) node.plan.onSend(message);
    node.nowMs += roundTripMs;
    const term = electionTermAfter(node.core.term);
    for (const from of [1, 2]) {
      node.receive({ type: 'RequestPreVoteResponse', from, to: 3, term, granted: true });
    }
    node.plan.tick();
    expect(node.core.role).toBe('candidate');
  }

  function candidate(roundTripMs = 0): Fixture {
    const node = new Fixture(3, [1, 2]);
    node.plan.onDisconnected(OLD_LEADER);
    winPreVote(node, roundTripMs);
    return node;
  }

  /** The time until it campaigns again, if flushing its vote takes `flushMs`. */
  function retryMs(node: Fixture, flushMs = 0): number {
    const sinceMs = node.nowMs;
    while (node.core.role === 'candidate') {
      node.nowMs += LIMITS.tickMs;
      const waitedMs = node.nowMs - sinceMs;
      node.vitals = vitals({ flushPendingMs: waitedMs <= flushMs ? waitedMs : 0 });
      node.core.tick();
      node.plan.tick();
    }
    return node.nowMs - sinceMs;
  }

  const RETRY_MS = LIMITS.suspicionRetryTicks.candidate * LIMITS.tickMs;

  it('waits for its flush, also beyond the election timeout', () => {
    expect(retryMs(candidate(), 3_000)).toBe(3_000 + RETRY_MS);
  });

  it('waits for the round trip that its pre-vote took', () => {
    expect(retryMs(candidate(200))).toBe(RETRY_MS + LIMITS.roundTripsPerRetry * 200);
  });

  it('backs off with each election that has no winner, up to a limit', () => {
    const node = candidate();
    const waitsMs = [1, 2, 3, 4].map(() => {
      const waitMs = retryMs(node);
      winPreVote(node);
      return waitMs;
    });
    expect(waitsMs).toEqual([1, 2, 4, 4].map((factor) => factor * RETRY_MS));
  });
});
