/** A node's permanent id: an integer from 1 to 2^32 - 1. */
export type NodeId = number;
/** Logical epoch; never decreases. 0 before the first election. */
export type Term = number;
/** Position in the log; the first entry is 1. 0 means "before the log". */
export type LogIndex = number;
/** Numbers the batches of work that `RaftNode.ready()` hands out, from 1. */
export type ReadyNumber = number;
/** Chosen by the requester of a read index and returned with the answer. Unique per node. */
export type RequestId = number;

/** Stands for no vote, or no known leader. */
export const NO_NODE: NodeId = 0;

/** A log position and the term in which its entry was created. Identifies an entry uniquely. */
export interface EntryId {
  readonly term: Term;
  readonly index: LogIndex;
}

export type EntryKind = 'command' | 'noop' | 'membership';

/** One entry of the log. Its data is immutable. */
export interface Entry {
  readonly index: LogIndex;
  readonly term: Term;
  readonly kind: EntryKind;
  readonly data: Uint8Array;
}

/**
 * Must be durable before anything that depends on it leaves the node (Raft section 5, figure 2).
 */
export interface HardState {
  readonly term: Term;
  /** The node that this one voted for in `term`, or NO_NODE. */
  readonly vote: NodeId;
  /** commit <= last durable index. Only a hint after a restart: the leader confirms the rest. */
  readonly commit: LogIndex;
}

export type Role = 'follower' | 'preCandidate' | 'candidate' | 'leader';

/** Volatile: need not survive a restart. */
export interface SoftState {
  readonly leaderId: NodeId;
  readonly role: Role;
}

/**
 * The cluster's voters and learners. While `votersOutgoing` is not empty the configuration is joint
 * (Raft section 6): every decision needs a majority of both `voters` and `votersOutgoing`.
 */
export interface Membership {
  readonly voters: readonly NodeId[];
  readonly votersOutgoing: readonly NodeId[];
  /**
   * Receive the log but do not vote. Disjoint from `voters`. One that is also in `votersOutgoing`
   * is a voter until the joint configuration is left.
   */
  readonly learners: readonly NodeId[];
  /**
   * Opaque data of the runtime, such as the members' addresses. It is replicated and rolled back
   * with the membership. Absent, never empty, if there is none.
   */
  readonly context?: Uint8Array;
}

/** The target membership, which the core reaches through a joint configuration. */
export interface MembershipChange {
  readonly voters: readonly NodeId[];
  readonly learners: readonly NodeId[];
  /** At most MEMBERSHIP_CONTEXT_BYTES_MAX. If absent, the previous context is kept. */
  readonly context?: Uint8Array;
}

/** Describes a snapshot: the state after applying `index`, and the membership at that point. */
export interface SnapshotMetadata {
  readonly index: LogIndex;
  readonly term: Term;
  readonly membership: Membership;
}

/**
 * The core's read-only view of the log. The runtime appends the entries of a `Ready` before it
 * calls the core again, so that they are readable here even before they are durable.
 */
export interface LogReader {
  /** Index of the oldest remaining entry; lastIndex() + 1 if there is none. */
  firstIndex(): LogIndex;
  /** Index of the newest entry; the snapshot's index when there is none. */
  lastIndex(): LogIndex;
  /** Term of the entry at `index`; firstIndex() - 1 <= index <= lastIndex(). */
  term(index: LogIndex): Term;
  /**
   * Entries `from`..`to`, both inclusive, as many as fit into `bytesMax` bytes of data, but never
   * fewer than one. firstIndex() <= from <= to <= lastIndex().
   */
  entries(from: LogIndex, to: LogIndex, bytesMax: number): readonly Entry[];
  /** The newest durable snapshot; index 0 and term 0 when there is none. */
  snapshot(): SnapshotMetadata;
  /** The durable hard state when the log was opened. */
  hardState(): HardState;
  /**
   * Returns an index after which no entry is a membership. Without it, startup scans all entries.
   */
  readonly membershipIndexMax?: () => LogIndex;
}

/** Uniform in [0, 1); the core's only source of randomness. */
export type Random = () => number;

export interface RaftConfig {
  readonly id: NodeId;
  /**
   * The members of a new cluster, which its first leader writes into the first entry. Ignored once
   * the log or a snapshot has a membership. Empty on a joining node.
   */
  readonly initialMembership: Membership;
  /** Replaces the context of `initialMembership` in that first entry. */
  readonly bootstrapContext?: Uint8Array | undefined;
  /** Shortest time without a leader before an election, in ticks; > heartbeatTicks. */
  readonly electionTicksMin: number;
  /**
   * Each timeout is drawn from [electionTicksMin, electionTicksMin + electionTicksSpread), and half
   * a spread is added for every voter with a higher priority.
   */
  readonly electionTicksSpread: number;
  readonly heartbeatTicks: number;
  /** Bytes of entry data in one AppendEntries. At least one entry is always sent. */
  readonly appendBytesMax: number;
  /** AppendEntries in flight to one follower in state replicate. */
  readonly inflightMessagesMax: number;
  /** Bytes of entry data in flight to one follower in state replicate. */
  readonly inflightBytesMax: number;
  /** Uncommitted bytes of entry data at which propose() returns overloaded. */
  readonly uncommittedBytesMax: number;
  /** Bytes of committed entries in one Ready. At least one entry is always handed out. */
  readonly committedBytesMax: number;
  /**
   * Allows lease reads. Must be the same on all nodes. A node that has promised a lease grants no
   * vote until it expires, even if it suspects the leader, so failover waits for the lease. The
   * same holds after a restart, when it cannot know what it promised. The lease is only as good as
   * the ticks: they must follow a monotonic clock, and missed ones must be made up before any read.
   */
  readonly leaseReads: boolean;
  /** Allows lease reads without ticks, instead of `leaseReads`. May differ between nodes. */
  readonly demandLeases?:
    | {
        /** A monotonic clock that keeps running while the node is paused. */
        readonly nowMs: () => number;
        /** How long this node refuses votes after a leader has asked it to, and after a restart. */
        readonly promiseMs: number;
      }
    | undefined;
  /**
   * Lets a follower commit what both it and the leader have flushed, if the two are a majority and
   * leases are off. May differ between nodes. Default: false.
   */
  readonly commitsItself?: boolean;
  /**
   * Committed entries are handed out before they are durable here, while fewer bytes than this wait
   * for the disk. Such a follower relies on the leader's commit instead of its own. The runtime
   * must store no state that is ahead of its log. May differ between nodes. Default: 0.
   */
  readonly unflushedBytesMax?: number | undefined;
  /**
   * Election priority per node; default 1. A higher priority waits less (see electionTicksSpread)
   * and wins ties between pre-candidates. Priority 0 never campaigns, and is never a transfer
   * target.
   */
  readonly priorities: ReadonlyMap<NodeId, number>;
}

/**
 * - accepted: appended to the leader's log at this position. Another leader may still replace it:
 *   only a committed entry with the same index and term is this one.
 * - notLeader: ask `leaderId`, or wait for a leader if that is NO_NODE.
 * - overloaded: too much is uncommitted; retry after a commit.
 * - refused: the membership change is invalid, or not possible now.
 */
export type ProposeResult =
  | { readonly outcome: 'accepted'; readonly id: EntryId }
  | { readonly outcome: 'notLeader'; readonly leaderId: NodeId }
  | { readonly outcome: 'overloaded' }
  | { readonly outcome: 'refused'; readonly reason: MembershipRefusal };

export type MembershipRefusal =
  | 'changePending'
  | 'noCommittedEntryOfTerm'
  | 'noVoters'
  | 'voterIsLearner'
  | 'leadershipTransferring';

/**
 * The proof behind a read index. quorum: a majority answered the leader after the request. lease:
 * the leader's lease suffices if leases are enabled; otherwise the same as quorum.
 */
export type ReadBasis = 'quorum' | 'lease';

/**
 * A read index is confirmed: once `index` is applied, the read may be served (dissertation 6.4).
 */
export interface ReadState {
  readonly requestId: RequestId;
  readonly index: LogIndex;
}

export type ProgressState = 'probe' | 'replicate' | 'snapshot';

/** The leader's view of one follower, copied for reports. */
export interface ProgressStatus {
  readonly nodeId: NodeId;
  /** Highest index known to be durable there; decreases only if its disk was lost. match < next. */
  readonly match: LogIndex;
  readonly next: LogIndex;
  readonly state: ProgressState;
  readonly recentlyActive: boolean;
  readonly isLearner: boolean;
}

/** An immutable copy of the core's state. */
export interface RaftStatus {
  readonly id: NodeId;
  readonly role: Role;
  readonly term: Term;
  readonly leaderId: NodeId;
  readonly vote: NodeId;
  readonly firstIndex: LogIndex;
  readonly lastIndex: LogIndex;
  readonly persistedIndex: LogIndex;
  readonly commitIndex: LogIndex;
  readonly appliedIndex: LogIndex;
  readonly membership: Membership;
  readonly transferTarget: NodeId;
  readonly progress: readonly ProgressStatus[];
}
