import { describe, expect, it } from 'vitest';
import { campaign, forgetLeader } from '../src/leader-loss.ts';
import { LoneNode, type LoneOptions } from './support/lone-node.ts';

const PROMISE_MS = 1_000;
const VOTE = { term: 17, lastIndex: 9, lastTerm: 1, isTransfer: false };
const WITH_DATA = { log: [1], hardState: { term: 1, vote: 0, commit: 0 } };

function withLeases(options: LoneOptions = {}) {
  const clock = { nowMs: 0 };
  const demandLeases = { nowMs: () => clock.nowMs, promiseMs: PROMISE_MS };
  return { clock, lone: new LoneNode({ ...options, config: { demandLeases } }) };
}

/** Returns the heartbeats that a read causes, and whether it was answered without a response. */
function read(lone: LoneNode) {
  lone.readies.length = 0;
  lone.node.readIndex(1, 'lease');
  const beats = lone
    .work()
    .take()
    .filter((message) => message.type === 'Heartbeat');
  return { beats, isAnswered: lone.readies.some(({ readStates }) => readStates.length > 0) };
}

/** A leader whose first read node 2 has confirmed, with or without a promise. */
function leaderAfterRead(leaseEndMs: number | undefined) {
  const { clock, lone } = withLeases();
  const { beats, isAnswered } = read(lone.lead());
  expect([isAnswered, beats[0]?.leaseAskedMs]).toEqual([false, 0]);
  const { term, round } = beats[0]!;
  return { clock, lone: lone.receive('HeartbeatResponse', 2, { term, round, leaseEndMs }) };
}

function grantsVote(lone: LoneNode): boolean {
  forgetLeader(lone.node);
  const sent = lone.receive('RequestVote', 3, VOTE).take();
  return sent.some((message) => message.type === 'RequestVoteResponse' && message.granted);
}

describe('a leader with leases on demand', () => {
  it('reads without messages until its clock passes the promise, without a tick', () => {
    const { clock, lone } = leaderAfterRead(500);
    clock.nowMs = 200;
    expect(read(lone)).toEqual({ beats: [], isAnswered: true });
    clock.nowMs = 500;
    expect(read(lone).isAnswered).toBe(false);
  });

  it('renews a lease that is half over once, and answers meanwhile', () => {
    const { clock, lone } = leaderAfterRead(500);
    clock.nowMs = 300;
    const beat = { leaseAskedMs: 300 };
    expect(read(lone)).toMatchObject({ beats: [beat, beat], isAnswered: true });
    expect(read(lone)).toEqual({ beats: [], isAnswered: true });
  });

  it('asks a quorum for every read if its followers promise nothing', () => {
    const { lone } = leaderAfterRead(undefined);
    expect(read(lone)).toMatchObject({ beats: [{}, {}], isAnswered: false });
  });

  it('asks for no promise without a lease read', () => {
    const { lone } = withLeases();
    lone.lead().node.readIndex(1, 'quorum');
    expect(lone.work().take()[0]).not.toHaveProperty('leaseAskedMs');
  });
});

describe('a follower with leases on demand', () => {
  const BEAT = { term: 1, commit: 0, round: 1 };

  it('neither votes nor campaigns for twice the time that it grants', () => {
    const { clock, lone } = withLeases(WITH_DATA);
    clock.nowMs = 5_000;
    lone.receive('Heartbeat', 2, { ...BEAT, leaseAskedMs: 70 });
    expect(lone.take()).toMatchObject([{ leaseEndMs: 70 + PROMISE_MS / 2 }]);
    clock.nowMs += PROMISE_MS - 1;
    campaign(lone.node);
    expect([lone.tick(100).node.role, grantsVote(lone)]).toEqual(['follower', false]);
    clock.nowMs += 1;
    expect(grantsVote(lone)).toBe(true);
  });

  it('votes at once if no lease was asked for', () => {
    const { clock, lone } = withLeases(WITH_DATA);
    clock.nowMs = 5_000;
    expect(grantsVote(lone.receive('Heartbeat', 2, BEAT))).toBe(true);
  });

  it('assumes a promise after a restart, unless it is the sole voter', () => {
    expect(grantsVote(withLeases(WITH_DATA).lone)).toBe(false);
    const { lone } = withLeases({ ...WITH_DATA, voters: [1] });
    campaign(lone.node);
    expect(lone.work().node.role).toBe('leader');
  });

  it('promises nothing with an empty log, which a restart would not recognize', () => {
    const { lone } = withLeases();
    const [response] = lone.receive('Heartbeat', 2, { ...BEAT, leaseAskedMs: 70 }).take();
    expect(response).not.toHaveProperty('leaseEndMs');
  });
});
