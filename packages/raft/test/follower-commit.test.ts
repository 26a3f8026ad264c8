import { describe, expect, it } from 'vitest';
import type { NodeId } from '../src/types.ts';
import { entries, LoneNode, type LoneOptions } from './support/lone-node.ts';
import { bytes } from './support/render.ts';

const config = { commitsItself: true };

function acknowledge(lone: LoneNode, from: NodeId, index = lone.node.lastIndex): void {
  const answer = { accepted: true, index, hintIndex: 0, hintTerm: 0, commitsItself: true };
  lone.receive('AppendEntriesResponse', from, { term: lone.node.term, ...answer });
}

/** Node 2 has announced that it commits locally; the others have not. */
function leader(options: LoneOptions = {}): LoneNode {
  const lone = new LoneNode(options).lead();
  acknowledge(lone, 2);
  return lone;
}

function write(lone: LoneNode): LoneNode {
  lone.node.propose(bytes('x'));
  return lone.work();
}

const notices = (lone: LoneNode) => lone.take().filter(({ type }) => type === 'CommitNotice');
const reads = (lone: LoneNode) => lone.take().filter(({ type }) => type === 'ReadIndexResponse');

describe('a leader', () => {
  it('sends each follower one notice: of its flush, or of the commit', () => {
    const lone = write(leader());
    const index = lone.node.lastIndex;
    expect(notices(lone)).toMatchObject([{ to: 2, commit: index - 1, flushed: index }]);
    acknowledge(lone, 2);
    expect(notices(lone)).toMatchObject([{ to: 3, commit: index }]);
  });

  it.each([
    ['two are no majority', { voters: [1, 2, 3, 4] }],
    ['it reads by a lease', { config: { leaseReads: true } }],
  ])('sends no flush notice where %s', (_, options) => {
    expect(notices(write(leader(options)))).toEqual([]);
  });

  it('sends no flush notice before an entry of its own term is committed', () => {
    const lone = new LoneNode({ log: [1, 1], hardState: { term: 1, vote: 0, commit: 0 } });
    acknowledge(lone.lead('elected'), 2, 2);
    expect(notices(write(lone))).toEqual([]);
  });

  it('sends no flush notice during a membership change, or to a learner', () => {
    const lone = leader();
    lone.node.changeMembership({ voters: [1, 3], learners: [2] });
    expect(notices(write(lone))).toEqual([]);
    lone.accept(3).accept(3);
    acknowledge(lone, 2);
    expect(lone.node.membership).toEqual({ voters: [1, 3], votersOutgoing: [], learners: [2] });
    lone.take();
    expect(notices(write(lone))).toEqual([]);
  });

  it('answers a read only after committing all that a follower may have committed', () => {
    const lone = write(leader());
    const { term, lastIndex } = lone.node;
    lone.receive('ReadIndexRequest', 3, { term, requestId: 7, basis: 'quorum' });
    expect(reads(write(lone))).toEqual([]);
    acknowledge(lone, 2, lastIndex);
    expect(reads(lone)).toMatchObject([{ to: 3, requestId: 7, index: lastIndex }]);
  });
});

describe('a follower', () => {
  const append = { term: 2, prevIndex: 0, prevTerm: 0, entries: entries(1, 2, 2), commit: 0 };

  it('announces local commits, and commits as far as the leader has flushed', () => {
    const lone = new LoneNode({ config }).receive('AppendEntries', 2, append);
    expect(lone.take()).toMatchObject([{ accepted: true, commitsItself: true }]);
    lone.receive('CommitNotice', 2, { term: 2, commit: 0, flushed: 1 });
    expect(lone.applied.map(({ index }) => index)).toEqual([1]);
  });

  it('waits for its own disk', () => {
    const lone = new LoneNode({ config });
    lone.node.step({ type: 'AppendEntries', from: 2, to: 1, ...append });
    lone.node.step({ type: 'CommitNotice', from: 2, to: 1, term: 2, commit: 0, flushed: 2 });
    expect(lone.node.commitIndex).toBe(0);
    expect(lone.work().node.commitIndex).toBe(2);
  });

  it('does not commit what another leader has left in its log', () => {
    const lone = new LoneNode({ config, log: [1, 1] });
    lone.receive('CommitNotice', 2, { term: 2, commit: 0, flushed: 2 });
    expect(lone.node.commitIndex).toBe(0);
  });

  it('forgets what the leader of an earlier term had flushed', () => {
    const lone = new LoneNode({ config });
    lone.receive('CommitNotice', 3, { term: 1, commit: 0, flushed: 2 });
    expect(lone.receive('AppendEntries', 2, append).node.commitIndex).toBe(0);
  });
});
