/* Tests every invariant on a valid history and on one that violates it. */
import { describe, expect, it } from 'vitest';
import { CommitOfOwnTerm } from '../src/invariants/commit-of-own-term.ts';
import { CommittedLog } from '../src/invariants/committed-log.ts';
import { DurableQuorum, type DurableState } from '../src/invariants/durable-quorum.ts';
import { ElectionSafety } from '../src/invariants/election-safety.ts';
import { ExactlyOnce } from '../src/invariants/exactly-once.ts';
import { LeaderCompleteness } from '../src/invariants/leader-completeness.ts';
import { LinearizableReads } from '../src/invariants/linearizable-reads.ts';
import { LogMatching } from '../src/invariants/log-matching.ts';
import { MonotonicTermAndCommit } from '../src/invariants/monotonic-term-and-commit.ts';
import { OneLeaseHolder } from '../src/invariants/one-lease-holder.ts';
import { PersistedBeforeSent } from '../src/invariants/persisted-before-sent.ts';
import { ReplicasAgree } from '../src/invariants/replicas-agree.ts';
import { StateMachineSafety } from '../src/invariants/state-machine-safety.ts';
import { TimeNeverDecreases } from '../src/invariants/time-never-decreases.ts';
import type { ProcessId } from '../src/node/observer.ts';

const process = (nodeId: number): ProcessId => ({ nodeId, incarnation: 7 });

describe('election safety', () => {
  it('allows one leader per term', () => {
    const elections = new ElectionSafety();
    elections.onLeader(process(1), 1);
    elections.onLeader(process(1), 1);
    elections.onLeader(process(2), 2);
    expect(elections.elections).toBe(2);
  });

  it('detects two leaders in one term', () => {
    const elections = new ElectionSafety();
    elections.onLeader(process(1), 4);
    expect(() => elections.onLeader(process(2), 4)).toThrow('nodes 1 and 2 both lead term 4');
  });

  it('detects a node that leads the same term again after a restart', () => {
    const elections = new ElectionSafety();
    elections.onLeader(process(1), 4);
    const again = { nodeId: 1, incarnation: 8 };
    expect(() => elections.onLeader(again, 4)).toThrow('node 1 leads term 4 again');
  });

  it('detects a node that follows an unelected leader', () => {
    const elections = new ElectionSafety();
    elections.onLeader(process(1), 4);
    elections.onFollows(2, 4, 1);
    expect(() => elections.onFollows(2, 4, 3)).toThrow('follows 3 in term 4, which 1 leads');
    expect(() => elections.onFollows(2, 5, 1)).toThrow('which has no leader');
  });
});

describe("commit in the leader's own term", () => {
  const termAt = (index: number): number => (index < 5 ? 1 : 3);

  it('lets a leader start from its previous commit index, and commit its own entries', () => {
    const commits = new CommitOfOwnTerm(1);
    commits.onLeader(3, 2, termAt);
    commits.onLeader(3, 2, termAt);
    commits.onLeader(3, 6, termAt);
    commits.onLeader(4, 6, termAt);
  });

  it('detects a leader that directly commits an entry of an earlier term', () => {
    const commits = new CommitOfOwnTerm(1);
    commits.onLeader(3, 2, termAt);
    expect(() => commits.onLeader(3, 4, termAt)).toThrow('commits 4, an entry of term 1');
  });
});

describe('a durable quorum', () => {
  const membership = { voters: [1, 2, 3], votersOutgoing: [], learners: [] };
  const leader = { nodeId: 1, term: 4, memberships: [membership] };
  const diskUpTo = (last: number): DurableState => ({
    hardState: { term: 4, vote: 1, commit: 0 },
    holds: (index) => index <= last,
  });

  function disks(...lasts: number[]): DurableQuorum {
    const quorum = new DurableQuorum();
    lasts.forEach((last, at) => quorum.onStarted(at + 1, diskUpTo(last)));
    return quorum;
  }

  it('is two of three disks, including those of nodes that are down', () => {
    const quorum = disks(7, 7, 0);
    quorum.onEnded(2, diskUpTo(7));
    quorum.onCommitted(leader, 7);
  });

  it('detects an entry that is committed on fewer disks', () => {
    const quorum = disks(7, 7, 0);
    quorum.onEnded(2, diskUpTo(6));
    expect(() => quorum.onCommitted(leader, 7)).toThrow('durable only on 1:');
  });

  it('counts a node that was started and stopped before it did anything', () => {
    const quorum = disks(7, 7, 0);
    quorum.onEnded(2, diskUpTo(7));
    quorum.onStarted(2, diskUpTo(7));
    quorum.onEnded(2, undefined);
    quorum.onCommitted(leader, 7);
    expect(() => quorum.onCommitted(leader, 8)).toThrow('durable only on no node');
  });
});

describe('log matching', () => {
  const entry = { index: 5, term: 2, prevTerm: 1, hash: 77 };

  it('allows equal entries in two logs, and different entries with different terms', () => {
    const logs = new LogMatching();
    logs.onEntry(1, entry);
    logs.onEntry(2, entry);
    logs.onEntry(3, { ...entry, prevTerm: undefined });
    logs.onEntry(3, { ...entry, term: 3, hash: 78 });
  });

  it('detects different entries with the same index and term', () => {
    const logs = new LogMatching();
    logs.onEntry(1, entry);
    expect(() => logs.onEntry(2, { ...entry, hash: 78 })).toThrow('differ');
  });

  it('detects equal entries that follow different ones', () => {
    const logs = new LogMatching();
    logs.onEntry(1, entry);
    expect(() => logs.onEntry(2, { ...entry, prevTerm: 2 })).toThrow('terms 2 and 1');
  });
});

describe('the committed log', () => {
  it('is the same on all nodes', () => {
    const committed = new CommittedLog();
    expect(committed.onCommitted(1, 1, 1, { term: 1, hash: 7 })).toBe(true);
    expect(committed.onCommitted(2, 1, 1, { term: 1, hash: 7 })).toBe(false);
    expect(committed.lastIndex).toBe(1);
    expect(committed.term(1)).toBe(1);
  });

  it('detects an entry with a different term or content', () => {
    const committed = new CommittedLog();
    committed.onCommitted(1, 1, 3, { term: 1, hash: 7 });
    expect(() => committed.onCommitted(2, 2, 3, { term: 2, hash: 7 })).toThrow(
      'committedIsImmutable',
    );
    expect(() => committed.onCommitted(2, 2, 3, { term: 1, hash: 8 })).toThrow('different content');
  });
});

describe('leader completeness', () => {
  const log = (terms: readonly number[]) => ({
    firstIndex: 1,
    lastIndex: terms.length,
    term: (index: number) => terms[index - 1] ?? 0,
  });

  function committed(...terms: number[]): LeaderCompleteness {
    const entries = new CommittedLog();
    terms.forEach((term, at) => entries.onCommitted(1, term, at + 1, { term, hash: 0 }));
    return new LeaderCompleteness(entries);
  }

  it('accepts a leader that has every committed entry', () => {
    committed(1, 1, 2).check(2, 3, log([1, 1, 2, 3]), 0);
  });

  it('does not apply to the leader of an earlier term', () => {
    committed(1, 3).check(2, 2, log([1, 2]), 0);
  });

  it('does not apply to a node that led before an older entry was committed in a later term', () => {
    const entries = new CommittedLog();
    entries.onCommitted(1, 6, 1, { term: 3, hash: 0 });
    const completeness = new LeaderCompleteness(entries);
    completeness.check(2, 5, log([5]), 0);
    expect(() => completeness.check(2, 7, log([5]), 0)).toThrow('entry of term 5');
  });

  it('detects a leader with a missing or different entry', () => {
    expect(() => committed(1, 1, 2).check(2, 3, log([1, 1]), 0)).toThrow('nothing at index 3');
    expect(() => committed(1, 1, 2).check(2, 3, log([1, 1, 1]), 0)).toThrow('entry of term 1');
  });
});

describe('state machine safety', () => {
  it('lets nodes apply the same entries in order, also after a snapshot', () => {
    const applied = new StateMachineSafety();
    expect(applied.onApplied(1, 1, 11)).toBe(true);
    expect(applied.onApplied(1, 2, 12)).toBe(true);
    applied.onRestored(2, 1);
    expect(applied.onApplied(2, 2, 12)).toBe(false);
  });

  it('detects a node that applies a different entry', () => {
    const applied = new StateMachineSafety();
    applied.onApplied(1, 1, 11);
    expect(() => applied.onApplied(2, 1, 12)).toThrow('stateMachineSafety');
  });

  it('detects a gap, and an entry applied twice', () => {
    const applied = new StateMachineSafety();
    applied.onApplied(1, 1, 11);
    expect(() => applied.onApplied(1, 3, 13)).toThrow('applies 3 after 1');
    expect(() => applied.onApplied(1, 1, 11)).toThrow('applies 1 after 1');
  });
});

describe('term and commit index', () => {
  it('may stay the same or increase', () => {
    const monotonic = new MonotonicTermAndCommit(1);
    monotonic.observe(1, 5);
    monotonic.observe(1, 5);
    monotonic.observe(2, 6);
  });

  it('never decrease', () => {
    const monotonic = new MonotonicTermAndCommit(1);
    monotonic.observe(2, 5);
    expect(() => monotonic.observe(1, 5)).toThrow('term fell from 2 to 1');
    expect(() => monotonic.observe(2, 4)).toThrow('commit index fell from 5 to 4');
  });
});

describe('persisted before sent', () => {
  const recovered = (term: number, vote: number, lastIndex: number) => ({
    hardState: { term, vote, commit: 0 },
    lastIndex,
  });

  it('detects a vote that is sent before it is durable', () => {
    const promises = new PersistedBeforeSent();
    promises.onVoteLeaving(1, 3, 2, { term: 3, vote: 2, commit: 0 });
    promises.onVoteLeaving(1, 3, 2, { term: 4, vote: 0, commit: 0 });
    for (const durable of [
      { term: 2, vote: 2, commit: 0 },
      { term: 3, vote: 0, commit: 0 },
    ]) {
      expect(() => promises.onVoteLeaving(1, 3, 2, durable)).toThrow('persistedBeforeSent');
    }
  });

  it('detects entries that are dropped in the term in which they were acknowledged', () => {
    const promises = new PersistedBeforeSent();
    promises.onAcknowledged(1, 3, 9, { term: 3, persistedIndex: 9 });
    promises.onLog(1, 3, 9);
    promises.onLog(1, 4, 5);
    expect(() => promises.onLog(1, 3, 8)).toThrow('dropped entries after 8');
  });

  it('accepts a disk that holds everything acknowledged', () => {
    const promises = new PersistedBeforeSent();
    promises.onVote(1, 3, 2);
    promises.onAcknowledged(1, 3, 9, { term: 3, persistedIndex: 9 });
    promises.onRecovered(1, recovered(3, 2, 9));
    promises.onRecovered(1, recovered(4, 0, 7));
  });

  it('allows a later leader to replace acknowledged entries', () => {
    const promises = new PersistedBeforeSent();
    promises.onAcknowledged(1, 3, 9, { term: 4, persistedIndex: 5 });
    promises.onRecovered(1, recovered(4, 0, 5));
  });

  it('detects an acknowledgement that is ahead of the disk', () => {
    const promises = new PersistedBeforeSent();
    const now = { term: 3, persistedIndex: 8 };
    expect(() => promises.onAcknowledged(1, 3, 9, now)).toThrow('acknowledges 9 with 8 durable');
  });

  it('detects a log, a vote or a term that is lost in a restart', () => {
    const promises = new PersistedBeforeSent();
    promises.onVote(1, 3, 2);
    promises.onAcknowledged(1, 3, 9, { term: 3, persistedIndex: 9 });
    expect(() => promises.onRecovered(1, recovered(3, 2, 8))).toThrow('has 8 on disk');
    expect(() => promises.onRecovered(1, recovered(3, 0, 9))).toThrow('forgot its vote for 2');
    expect(() => promises.onRecovered(1, recovered(2, 0, 9))).toThrow('is back in term 2');
  });

  it('detects two votes in a term', () => {
    const promises = new PersistedBeforeSent();
    promises.onVote(1, 3, 2);
    expect(() => promises.onVote(1, 3, 3)).toThrow('votes for 2 and 3 in term 3');
  });
});

describe('exactly once', () => {
  const payload = Uint8Array.of(1, 2, 3);
  const command = (sequence: number) => ({ nodeId: 1, incarnation: 7, sequence, payload });

  function proposed(count: number): ExactlyOnce {
    const commands = new ExactlyOnce();
    commands.onStarted(1, 7);
    for (let sequence = 1; sequence <= count; sequence++) {
      commands.onProposed(1, 7, sequence, payload);
    }
    return commands;
  }

  it('counts commands by outcome', () => {
    const commands = proposed(3);
    commands.onCommitted(command(1), 10);
    commands.onAcknowledged(1, 7, 1);
    expect(commands.counts).toEqual({ done: 1, pending: 2, indeterminate: 0 });
    commands.onEnded(1, 7);
    expect(commands.counts).toEqual({ done: 1, pending: 0, indeterminate: 2 });
  });

  it('allows a gap that was reported to the service, even if it ends late', () => {
    const commands = proposed(4);
    expect(() => commands.onOutcomesUnknown(1, 7, 3)).toThrow('without cause');
    commands.onGivenUp(1, 7, 3);
    commands.onOutcomesUnknown(1, 7, 3);
    commands.onCommitted(command(2), 10);
    commands.onAcknowledged(1, 7, 2);
    commands.onCommitted(command(4), 11);
    commands.onAcknowledged(1, 7, 4);
    expect(commands.counts).toEqual({ done: 2, pending: 0, indeterminate: 2 });
  });

  it('detects a command that is duplicated, lost or altered', () => {
    const commands = proposed(3);
    commands.onCommitted(command(1), 10);
    expect(() => commands.onCommitted(command(1), 11)).toThrow('duplicated at index 11');
    expect(() => commands.onCommitted(command(3), 11)).toThrow('command 2 of node 1/7 is lost');
    const other = { ...command(2), payload: Uint8Array.of(9) };
    expect(() => commands.onCommitted(other, 11)).toThrow('not what was proposed');
    expect(() => commands.onCommitted({ ...command(2), incarnation: 8 }, 11)).toThrow(
      'never started',
    );
  });

  it('detects notifications to the service that are spurious, duplicated or late', () => {
    const commands = proposed(3);
    expect(() => commands.onAcknowledged(1, 7, 1)).toThrow('not committed');
    for (const sequence of [1, 2, 3]) commands.onCommitted(command(sequence), 9 + sequence);
    commands.onAcknowledged(1, 7, 1);
    expect(() => commands.onAcknowledged(1, 7, 1)).toThrow('got an ack for 1 after 1');
    expect(() => commands.onAcknowledged(1, 7, 3)).toThrow('but none for 2');
  });
});

describe('linearizable reads', () => {
  it('may return the state committed when they were issued, or a later one', () => {
    const reads = new LinearizableReads(1);
    reads.onAsked(1, 10);
    reads.onAsked(2, 12);
    reads.onAnswered(2, 12);
    reads.onAnswered(1, 11);
  });

  it('detect a stale response, and a response without a request', () => {
    const reads = new LinearizableReads(1);
    reads.onAsked(1, 10);
    expect(() => reads.onAnswered(1, 9)).toThrow('although 10 was committed');
    expect(() => reads.onAnswered(1, 10)).toThrow('was not pending');
  });
});

describe('command timestamps', () => {
  it('may repeat, but never decrease', () => {
    const time = new TimeNeverDecreases();
    time.onCommitted(1, 100);
    time.onCommitted(2, 100);
    expect(() => time.onCommitted(3, 99)).toThrow('99 at index 3, after 100 at 2');
  });
});

describe('one lease holder', () => {
  const leaderOf = (term: number, holdsLease: boolean) => ({
    role: 'leader' as const,
    term,
    holdsLease,
  });

  it('lets nodes hold a lease in turn, also if one expires without an event', () => {
    const leases = new OneLeaseHolder();
    const first = leaderOf(3, true);
    leases.onState(1, first);
    leases.onState(2, { role: 'follower', term: 4, holdsLease: false });
    first.holdsLease = false;
    leases.onState(2, leaderOf(4, true));
    leases.onEnded(2);
    expect(() => leases.onState(3, leaderOf(5, true))).not.toThrow();
  });

  it('detects two holders at the same time', () => {
    const leases = new OneLeaseHolder();
    leases.onState(2, leaderOf(4, true));
    expect(() => leases.onState(1, leaderOf(3, true))).toThrow('of term 4 and node 1 of term 3');
  });

  it('detects a newer leader while a lease lasts', () => {
    const leases = new OneLeaseHolder();
    leases.onState(1, leaderOf(3, true));
    expect(() => leases.onState(2, leaderOf(4, false))).toThrow('node 2 leads term 4 while node 1');
  });
});

describe('replicas', () => {
  it('are equal at the same applied index', () => {
    const replicas = new ReplicasAgree();
    replicas.onState(1, 8, () => 'a');
    replicas.onState(2, 8, () => 'a');
    replicas.onState(2, 12, () => 'b');
  });

  it('are reported if they differ', () => {
    const replicas = new ReplicasAgree();
    replicas.onState(1, 8, () => 'a');
    expect(() => replicas.onState(2, 8, () => 'b')).toThrow('nodes 1 and 2 differ at index 8');
  });
});
