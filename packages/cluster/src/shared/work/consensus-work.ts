import type { Measured } from '@bellwether/basics';
import type { NodeId } from '@bellwether/raft';

export interface MeasuredPeer {
  readonly nodeId: NodeId;
  readonly measured: Measured;
}

/**
 * Metrics of a node's consensus since it started. Times are in ms. Everything is measured per
 * batch: the time of an entry is that of the newest entry in its batch.
 */
export interface ConsensusWork {
  /** Entries appended to the log. */
  readonly entriesWritten: number;
  /** For each flush: its queueing time, its duration, and the entries that it made durable. */
  readonly flushQueueMs: Measured;
  readonly flushMs: Measured;
  /** Queueing plus flush: from an entry's arrival until this node can acknowledge it. */
  readonly durableMs: Measured;
  readonly flushEntries: Measured;
  /** As leader: entries proposed and committed. */
  readonly entriesProposed: number;
  readonly proposalsCommitted: number;
  /** As leader: the time to admit a batch of commands, and the number that had to queue. */
  readonly admissionMs: Measured;
  readonly admissionQueue: Measured;
  /** As leader: the time from a proposal until a majority, and each peer, has it on disk. */
  readonly majorityMs: Measured;
  readonly peerMs: readonly MeasuredPeer[];
  /** As leader: entries that each peer has not acknowledged, sampled a few times per second. */
  readonly peerBacklog: readonly MeasuredPeer[];
  /** As leader: followers that caught up from the log, and from a snapshot. */
  readonly syncsByEntries: number;
  readonly syncsBySnapshot: number;
  /** As follower: entries received and committed. */
  readonly entriesReceived: number;
  readonly commitsReceived: number;
  /** Time from the leader's timestamp until the entry arrived, and until it was committed here. */
  readonly arrivalMs: Measured;
  readonly commitMs: Measured;
  /** Time from the start of a snapshot until it was durable. */
  readonly snapshotMs: Measured;
  /** Time to restore a snapshot, at each start and for each snapshot received. */
  readonly restoreMs: Measured;
  /** Entries after the snapshot from which this node started. */
  readonly entriesAtStart: number;
}
