import { assert } from './assert.ts';
import { flushedFor } from './follower-commit.ts';
import type { Progress } from './progress.ts';
import { bytesOf } from './raft-log.ts';
import type { RaftState } from './raft-state.ts';
import type { Entry, LogIndex } from './types.ts';

const NO_ENTRIES: readonly Entry[] = [];
const CATCH_UP_MESSAGES = 2;

/**
 * Sends every follower what is due. Called once per Ready, so that everything proposed since the
 * last one is batched: at most one AppendEntries per follower, unless more is needed to fit it.
 */
export function sendAppends(state: RaftState): void {
  state.appendsDue = false;
  const batch = new BatchCache(state);
  for (const peer of state.tracker.peers) {
    if (peer.state === 'probe') sendProbe(state, peer, batch);
    else if (peer.state === 'replicate') sendAhead(state, peer, batch);
  }
}

/** True if `sendAppends` would send something to `peer`. */
export function isSendable(state: RaftState, peer: Progress): boolean {
  if (peer.state === 'snapshot') return false;
  if (peer.state === 'probe') return !peer.probeSent;
  if (peer.mustSend || isNoticeDue(state, peer)) return true;
  return takesEntries(state, peer);
}

/**
 * A peer that catches up has a smaller window, because reading several full ones from disk stalls
 * the leader. New writes widen it, so the peer gains on them however distant it is.
 */
function takesEntries(
  { log, config, appendedBytes }: RaftState,
  { next, inflights }: Progress,
): boolean {
  if (next > log.lastIndex || inflights.isFull) return false;
  if (next > log.commitIndex || inflights.count === 0) return true;
  const newBytes = appendedBytes - inflights.oldestStamp;
  return inflights.bytes < CATCH_UP_MESSAGES * config.appendBytesMax + newBytes;
}

function sendProbe(state: RaftState, peer: Progress, batch: BatchCache): void {
  if (peer.probeSent) return;
  if (isCompacted(state, peer)) return sendSnapshot(state, peer);
  const isBehind = peer.next <= state.log.lastIndex;
  sendAppend(state, peer, isBehind ? batch.from(peer.next).entries : NO_ENTRIES);
  peer.probeSent = true;
}

function sendAhead(state: RaftState, peer: Progress, batch: BatchCache): void {
  while (takesEntries(state, peer)) {
    if (isCompacted(state, peer)) return sendSnapshot(state, peer);
    const { entries, bytes } = batch.from(peer.next);
    sendAppend(state, peer, entries);
    peer.next += entries.length;
    peer.inflights.add(peer.next - 1, bytes, state.appendedBytes);
  }
  if (peer.mustSend) {
    if (isCompacted(state, peer)) return sendSnapshot(state, peer);
    sendAppend(state, peer, NO_ENTRIES);
  }
  if (isNoticeDue(state, peer)) sendCommitNotice(state, peer);
}

/** True if `peer` may commit more than it knows. */
export function isNoticeDue(state: RaftState, peer: Progress): boolean {
  const { commitSent } = peer;
  if (commitSent < state.log.commitIndex) return true;
  return commitSent < state.log.persistedIndex && commitSent < flushedFor(state, peer);
}

function sendCommitNotice(state: RaftState, peer: Progress): void {
  const { commitIndex: commit } = state.log;
  const { id: from, term } = state;
  const to = peer.nodeId;
  const flushed = flushedFor(state, peer);
  peer.commitSent = Math.max(commit, flushed);
  if (flushed <= commit) return state.outbox.send({ type: 'CommitNotice', from, to, term, commit });
  state.leaderFlushedIndex = flushed;
  state.outbox.send({ type: 'CommitNotice', from, to, term, commit, flushed });
}

function sendAppend(state: RaftState, peer: Progress, entries: readonly Entry[]): void {
  const { log } = state;
  const prevIndex = peer.next - 1;
  state.outbox.send({
    type: 'AppendEntries',
    from: state.id,
    to: peer.nodeId,
    term: state.term,
    prevIndex,
    prevTerm: log.term(prevIndex),
    entries,
    commit: log.commitIndex,
  });
  peer.commitSent = Math.max(peer.commitSent, log.commitIndex);
  peer.mustSend = false;
}

/** The entry before `next` has been compacted, so the peer needs a snapshot (Raft section 7). */
function isCompacted(state: RaftState, peer: Progress): boolean {
  return peer.next < state.log.firstIndex;
}

/** No snapshot is streamed to a silent member. Its next heartbeat response triggers a retry. */
function sendSnapshot(state: RaftState, peer: Progress): void {
  const isRecent = state.ticks - peer.heardTick < state.config.electionTicksMin;
  if (!isRecent) {
    peer.becomeProbe(peer.next);
    peer.probeSent = true;
    return;
  }
  const snapshot = state.log.snapshot();
  assert(snapshot.index + 1 >= state.log.firstIndex, 'a snapshot covers what the log has dropped');
  peer.becomeSnapshot(snapshot.index);
  state.outbox.send({
    type: 'InstallSnapshot',
    from: state.id,
    to: peer.nodeId,
    term: state.term,
    snapshot,
  });
}

interface Batch {
  readonly entries: readonly Entry[];
  readonly bytes: number;
}

/** Followers at the same position share one array, which is read and measured once per Ready. */
class BatchCache {
  readonly #state: RaftState;
  #from: LogIndex = 0;
  #batch: Batch = { entries: NO_ENTRIES, bytes: 0 };

  constructor(state: RaftState) {
    this.#state = state;
  }

  from(index: LogIndex): Batch {
    if (index === this.#from) return this.#batch;
    const entries = this.#state.log.slice(index, this.#state.config.appendBytesMax);
    assert(entries[0]?.index === index, 'the log returns the entries that it claims to have');
    this.#from = index;
    this.#batch = { entries, bytes: bytesOf(entries) };
    return this.#batch;
  }
}
