import type { Measured } from '@bellwether/basics';
import type {
  EntryKind,
  LogIndex,
  NodeId,
  RaftStatus,
  ReadBasis,
  RequestId,
  Role,
  Term,
} from '@bellwether/raft';
import type { ScrubProgress } from '@bellwether/storage';
import type { Failover } from './failover/failover.ts';
import type { FailoverReport } from './failover/failover-history.ts';
import type { HistoryStatus, RepairStatus } from './history/history-status.ts';
import type { Members, MembersChange, MembersOutcome } from './membership/members.ts';
import type { PeerVitals, Vitals } from './detection/vitals.ts';
import type { RepairCounts } from './repair/repair-log.ts';
import type { ConsensusWork } from './work/consensus-work.ts';

/** Who leads, as this node sees it. */
export interface Leadership {
  readonly role: Role;
  readonly term: Term;
  /** NO_NODE while no leader is known. */
  readonly leaderId: NodeId;
  /**
   * The leader's first entry of this term is applied here: every write of earlier terms that will
   * ever be in the log has been seen.
   */
  readonly isServing: boolean;
}

/**
 * A cursor over committed entries, so that a batch costs no object per entry. The fields describe
 * the entry that the last `next()` moved to. Entries of kind noop and membership are in it too
 * (every index is); the payload of a membership is the entry's data, see `membersInEntry`.
 */
export interface CommittedBatch {
  /** Moves to the next entry; false when there is none. */
  next(): boolean;
  readonly index: LogIndex;
  readonly term: Term;
  readonly kind: EntryKind;
  /** Proposed through this node since it started: whoever waits for `sequence` waits here. */
  readonly isOwn: boolean;
  /** Node through which it was proposed. */
  readonly origin: NodeId;
  /**
   * What `propose` returned there. Own entries appear in the order of their sequences, each once.
   */
  readonly sequence: number;
  /**
   * What time it was when the leader ordered the entry, ms since 1970; never decreases along the
   * log.
   */
  readonly timeMs: number;
  /** A view into the batch, which is used again after the call: copy what is to be kept. */
  readonly payload: Uint8Array;
}

/** What a node found in its log when it started. */
export interface Recovered {
  /** The node applies the entries up to here without help from another node. */
  readonly replayIndex: LogIndex;
  /** The last entry. The commit index is written lazily, so the previous run may have applied it. */
  readonly lastIndex: LogIndex;
  readonly lastTerm: Term;
}

/**
 * Why a node that runs cannot serve.
 *
 * - rebuild: its state is lost or wrong, and must not be read until a restore has ended.
 * - diskFull: its state is valid, and does not advance.
 */
export type Outage = 'rebuild' | 'diskFull';

/** Thrown by a snapshot of a service that can go on without it. The consensus retries later. */
export class SnapshotFailure extends Error {}

/**
 * The replicated state machine and what surrounds it, called on the service thread. Calls never
 * overlap; each runs to completion.
 */
export interface Service {
  /** Called once, before `start` resolves; a restore or the first entries may come earlier. */
  onStarted?(recovered: Recovered): void;
  /** The consensus has sent a new `status`. */
  onStatus?(): void;
  /** The SharedHold that was given to `renewHold` has begun or ended. */
  onHoldChanged?(): void;
  /** Committed entries, in log order, without a gap, each index once. */
  onCommitted(batch: CommittedBatch): void;
  /** Called once for a change that is quick (see `LeadershipWatch.tell`). */
  onLeadership(leadership: Leadership): void;
  /** A change of leadership has come to its end, as this node saw it; told a moment later. */
  onFailover?(failover: Failover): void;
  /** The answer to `readIndex`: it may be served as soon as `index` is applied. */
  onReadIndex(requestId: RequestId, index: LogIndex): void;
  /** The answer to `changeMembers`. */
  onMembersOutcome(requestId: RequestId, outcome: MembersOutcome): void;
  /** The answer to `transferLeadership`, behind the change of leadership that it is about. */
  onTransferOutcome?(requestId: RequestId, outcome: TransferOutcome): void;
  /** From the service of another node (or of this one); best effort, in order while connected. */
  onMessage(from: NodeId, bytes: Uint8Array): void;
  /**
   * Begins a snapshot of the state exactly as it is now. Each `next()` yields a chunk of at most
   * SNAPSHOT_CHUNK_BYTES_MAX; entries are applied between the calls and must not show in it. A
   * chunk is not read any more when the next one is asked for.
   *
   * @throws SnapshotFailure here or from `next()`
   */
  beginSnapshot(): Iterator<Uint8Array>;
  /**
   * Proposals through this node up to `sequence` that have not come back may have been executed:
   * the state was replaced by a peer's snapshot, which may contain them. They may still come back.
   */
  onOutcomesUnknown(sequence: number): void;
  /**
   * The state is thrown away; chunks of another node's or an earlier snapshot follow, as they were
   * yielded.
   */
  onRestoreBegin(): void;
  /** Behind a ProcessChannel the chunk is overwritten when this returns. */
  onRestoreChunk(chunk: Uint8Array): void;
  /** The state is that of `appliedIndex`; entries follow. 0, after no chunk: the empty state. */
  onRestoreEnd(appliedIndex: LogIndex): void;
  /** An outage has begun; undefined when it has ended. */
  onOutage?(outage: Outage | undefined): void;
  /** The node can't go on (a failed flush, a corrupt log): say so and end the process. */
  onFatal(error: Error): void;
}

/**
 * What came of the wish that another node lead.
 *
 * - transferred: another node leads and serves, the one that was wanted unless that one failed
 *   meanwhile.
 * - leadsAlready: the one that was wanted.
 * - notLeading: another node would have to be asked.
 * - unknownNode, noVoter: the one that was wanted can't lead.
 * - notFit, nobodyFit: the one that was wanted, or anybody, can't take over now: it is not heard,
 *   or not well.
 * - tookTooLong: it may still happen.
 */
export type TransferOutcome =
  | 'transferred'
  | 'leadsAlready'
  | 'notLeading'
  | 'unknownNode'
  | 'noVoter'
  | 'notFit'
  | 'nobodyFit'
  | 'tookTooLong';

/** What the service thread asks of the consensus thread. */
export interface Consensus {
  readonly nodeId: NodeId;
  /**
   * Asks the cluster to order `payload` (copied). It comes back in `onCommitted` with `isOwn` and
   * the returned sequence, exactly once, unless this node stops first or `onOutcomesUnknown` names
   * it: while there is no leader it is held, and it is resent to the next one if it was lost with
   * the old one.
   */
  propose(payload: Uint8Array): number;
  /**
   * Bytes proposed through this node and not yet applied here; stop reading clients above a limit.
   */
  readonly pendingBytes: number;
  /** Asks for a linearizable read index; held while there is no leader. 'lease' when absent. */
  readIndex(basis?: ReadBasis): RequestId;
  /** Best effort: to the service of the current leader, dropped when there is none. */
  sendToLeader(bytes: Uint8Array): void;
  /** Best effort: to the services of all other members. */
  sendToPeers(bytes: Uint8Array): void;
  /** Best effort: to the service of one node, which may be this one. */
  sendTo(node: NodeId, bytes: Uint8Array): void;
  /**
   * Has another node lead, if this one does. Answered by `onTransferOutcome`, soon or when it took
   * too long.
   *
   * @param target the best of the others when undefined
   * @param whenUnfit whether the answer comes at once or somebody is waited for, when nobody can
   *   take over now; 'answer' when absent
   */
  transferLeadership(target?: NodeId, whenUnfit?: 'answer' | 'wait'): RequestId;
  /**
   * Asks for other members, whoever leads; held while there is no leader. Answered by
   * `onMembersOutcome`, once it is decided for good; joining and leaving then go on by themselves.
   */
  changeMembers(change: MembersChange): RequestId;
  /**
   * A majority has another state: has this node's replaced by that of one of `donors`. A restore
   * follows.
   *
   * @returns false if the node has to stop instead: self-repair is off, or it keeps diverging
   */
  rebuild?(reason: string, donors: readonly NodeId[]): boolean;
  /** The newest report of the consensus thread, at most `STATUS_INTERVAL_MS` old. */
  readonly status: NodeStatus;
  /** Every change of leadership that this node has seen since it started. */
  readonly failovers: FailoverReport;
  /** Stops both threads' work, flushes, and closes the data directory. */
  stop(): Promise<void>;
}

/** What a node knows of a peer. */
export interface PeerStatus {
  readonly nodeId: NodeId;
  readonly address: string;
  readonly connected: boolean;
  /** What it said of itself lately; undefined when it has said nothing. */
  readonly vitals: PeerVitals | undefined;
  /** Since it was heard last, also over a connection that is gone; undefined when it never was. */
  readonly silentMs?: number | undefined;
}

/** A report of a node on itself, for its users, its metrics and its operators. */
export interface NodeStatus {
  /** Undefined while this node knows of no members: it has yet to join. */
  readonly members: Members | undefined;
  /** Whether this node takes part, as far as it knows. */
  readonly isMember: boolean;
  readonly raft: RaftStatus;
  readonly leadership: Leadership;
  readonly peers: readonly PeerStatus[];
  /** The connected peers with whom this node speaks in clear; undefined when it has no TLS. */
  readonly peersInClear?: readonly NodeId[] | undefined;
  /** Undefined for a named group, which belongs to the history of its node. */
  readonly history?: HistoryStatus | undefined;
  /** Undefined unless the node is repairing itself. */
  readonly repair?: RepairStatus | undefined;
  /** The repairs that it has begun since it started. */
  readonly repairs?: RepairCounts;
  /** Of the files of all its groups; absent from the status of a named group. */
  readonly scrub?: ScrubProgress | undefined;
  readonly logBytes: number;
  readonly flushes: number;
  readonly flushMsMean: number;
  readonly flushMsMax: number;
  readonly elections: number;
  /** How this node itself is. */
  readonly vitals: Vitals;
  /** What time it is in the cluster, ms since 1970; undefined when the node does not know. */
  readonly timeMs?: number | undefined;
  /**
   * How long the leader has been silent, and how long it may be before it is suspected, in ms;
   * undefined without a leader, and on it.
   */
  readonly leaderSilence: { readonly silenceMs: number; readonly boundMs: number } | undefined;
  /** What its consensus has done since it started. */
  readonly work?: ConsensusWork;
  readonly loop?: ConsensusLoop;
}

/** The consensus has an event loop and a heap of its own. */
export interface ConsensusLoop {
  /** How late it gets to what is due. */
  readonly delayMs: Measured;
  readonly heapBytes: number;
  readonly heapBytesMax: number;
}
