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
import type { AddressFault, LinkStatus } from './transport/transport.ts';
import type { Failover } from './failover/failover.ts';
import type { FailoverReport } from './failover/failover-history.ts';
import type { HistoryStatus, RepairStatus } from './history/history-status.ts';
import type { Members, MembersChange, MembersOutcome } from './membership/members.ts';
import type { PeerVitals, Vitals } from './detection/vitals.ts';
import type { RepairCounts } from './repair/repair-log.ts';
import type { ConsensusWork } from './work/consensus-work.ts';
import type { PeerWitness, WitnessStatus } from './witness/witness.ts';

/** A node's view of the current leader. */
export interface Leadership {
  readonly role: Role;
  readonly term: Term;
  /** NO_NODE while no leader is known. */
  readonly leaderId: NodeId;
  /**
   * True once the leader's first entry of this term is applied here. All writes of earlier terms
   * that will ever commit have then been applied.
   */
  readonly isServing: boolean;
}

/**
 * A cursor over committed entries, which avoids allocating an object per entry. The fields describe
 * the entry that the last `next()` moved to. Every index is included, also noop and membership
 * entries. The payload of a membership entry is its data: see `membersInEntry`.
 */
export interface CommittedBatch {
  /** Moves to the next entry. Returns false at the end. */
  next(): boolean;
  readonly index: LogIndex;
  readonly term: Term;
  readonly kind: EntryKind;
  /** True if this node proposed the entry since it started, so a caller may be waiting here. */
  readonly isOwn: boolean;
  /** The node that proposed the entry. */
  readonly origin: NodeId;
  /** The result of `propose` on the origin. Own entries appear once each, in sequence order. */
  readonly sequence: number;
  /**
   * Time at which the leader ordered the entry, in ms since 1970. Never decreases along the log.
   */
  readonly timeMs: number;
  /** A view into the batch, whose buffer is reused after the call. Copy it to keep it. */
  readonly payload: Uint8Array;
}

/** One entry of a CommittedBatch. */
export type CommittedEntry = Omit<CommittedBatch, 'next'>;

/** The log that a durable state must continue from, at startup. */
export interface StoredLog {
  /** Entries are delivered from after this index. */
  readonly snapshotIndex: LogIndex;
  /** True if the newest snapshot holds no state: it only records that the state was flushed. */
  readonly isCheckpoint: boolean;
  /** The service's first chunk in that snapshot. */
  readonly header: Uint8Array | undefined;
  readonly lastIndex: LogIndex;
  /** False if this node is the only member. */
  readonly hasPeers: boolean;
}

/**
 * Takes the place of a service's `onCommitted`, `beginSnapshot` and restore methods if its state is
 * on disk. Later events wait for each promise, and none rejects.
 */
export interface DurableEvents {
  /** True once the node is stopping. Events have no effect then. */
  readonly isStopped: boolean;
  /** The first event. Resolves with the reason why the state must be restored, if there is one. */
  open(log: StoredLog): Promise<string | undefined>;
  apply(batch: CommittedBatch): Promise<void>;
  /** Flushes the state, and yields a checkpoint's chunks. @throws SnapshotFailure */
  checkpoint(): AsyncIterator<Uint8Array>;
  /** Yields the whole state as of the call. @throws SnapshotFailure */
  snapshot(): AsyncIterator<Uint8Array>;
  beginRestore(): Promise<void>;
  restoreChunk(chunk: Uint8Array): Promise<void>;
  /** Resolves with the reason why the restore must be repeated, if there is one. */
  endRestore(appliedIndex: LogIndex): Promise<string | undefined>;
  /** Closes the state's files, after the event in progress. */
  close(): Promise<void>;
}

/** The state of the log at startup. */
export interface Recovered {
  /** The node can apply entries up to this index without contacting another node. */
  readonly replayIndex: LogIndex;
  /** The last entry. The commit index is written lazily, so the previous run may have applied it. */
  readonly lastIndex: LogIndex;
  readonly lastTerm: Term;
}

/**
 * The reason why a running node cannot serve.
 *
 * - rebuild: its state is lost or wrong, and must not be read until a restore completes.
 * - diskFull: its state is valid, but does not advance, because its disk is full or hangs.
 */
export type Outage = 'rebuild' | 'diskFull';

/** A non-fatal failure of a service's snapshot. The consensus retries later. */
export class SnapshotFailure extends Error {
  /** Set if a durable state already has the entries up to here, which have not been delivered. */
  storedIndex?: LogIndex;
}

/**
 * The replicated state machine and its clients, called on the service thread. Calls never overlap;
 * each runs to completion.
 */
export interface Service {
  /** Set if the state is on disk. Requires `isDurable` in the consensus's options. */
  readonly durable?: DurableEvents | undefined;
  /** Called once, before `start` resolves; a restore or the first entries may come earlier. */
  onStarted?(recovered: Recovered): void;
  /** The consensus has sent a new `status`. */
  onStatus?(): void;
  /** The SharedHold passed to `renewHold` has begun or ended. */
  onHoldChanged?(): void;
  /** Delivers committed entries in log order, without gaps or duplicates. */
  onCommitted(batch: CommittedBatch): void;
  /** A fast leader change is reported in a single call (see `LeadershipWatch`). */
  onLeadership(leadership: Leadership): void;
  /** Called shortly after a leader change has completed, with this node's view of it. */
  onFailover?(failover: Failover): void;
  /** Answers `readIndex`. The read may be served once `index` is applied. */
  onReadIndex(requestId: RequestId, index: LogIndex): void;
  /** Answers `changeMembers`. */
  onMembersOutcome(requestId: RequestId, outcome: MembersOutcome): void;
  /** Answers `transferLeadership`, after the `onLeadership` call for the resulting change. */
  onTransferOutcome?(requestId: RequestId, outcome: TransferOutcome): void;
  /** A message from the service of any node. Best effort; in order while connected. */
  onMessage(from: NodeId, bytes: Uint8Array): void;
  /**
   * Begins a snapshot of the current state. Each `next()` yields a chunk of at most
   * SNAPSHOT_CHUNK_BYTES_MAX. Entries are applied between the calls and must not appear in the
   * snapshot. A chunk's buffer may be reused once the next chunk is requested.
   *
   * @throws SnapshotFailure here or from `next()`
   */
  beginSnapshot(): Iterator<Uint8Array>;
  /**
   * This node's pending proposals up to `sequence` may have been executed: a peer's snapshot, which
   * may contain them, has replaced the state. They may also still be delivered.
   */
  onOutcomesUnknown(sequence: number): void;
  /** Discards the state. The chunks of a local or a peer's snapshot follow, exactly as yielded. */
  onRestoreBegin(): void;
  /** With a ProcessChannel, the chunk's buffer is reused after this returns. */
  onRestoreChunk(chunk: Uint8Array): void;
  /** The state is now that at `appliedIndex`. Index 0, without chunks, means the empty state. */
  onRestoreEnd(appliedIndex: LogIndex): void;
  /** An outage has begun, or, if undefined, ended. */
  onOutage?(outage: Outage | undefined): void;
  /** The node cannot continue (failed flush, corrupt log). Report the error and exit. */
  onFatal(error: Error): void;
}

/**
 * The outcome of a leadership transfer.
 *
 * - transferred: another node is the leader and serves; it is the target, unless the target failed
 *   meanwhile.
 * - leadsAlready: the target already is the leader.
 * - notLeading: this node is not the leader.
 * - unknownNode, noVoter: the target cannot be the leader.
 * - notFit, nobodyFit: the target, or every follower, is unreachable or unhealthy.
 * - tookTooLong: timed out; the transfer may still happen.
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

/** The consensus, as the service sees it. */
export interface Consensus {
  readonly nodeId: NodeId;
  /**
   * Proposes a copy of `payload` and returns its sequence. The command is delivered to
   * `onCommitted` exactly once, with `isOwn` and that sequence, unless this node stops first or
   * `onOutcomesUnknown` covers it. It is held while there is no leader, and resent to the next
   * leader if the old one lost it.
   */
  propose(payload: Uint8Array): number;
  /** Bytes proposed through this node but not yet applied here. Use it for backpressure. */
  readonly pendingBytes: number;
  /** Requests a linearizable read index; waits while there is no leader. Default basis: 'lease'. */
  readIndex(basis?: ReadBasis): RequestId;
  /** Sends to the leader's service, best effort. Dropped if there is no leader. */
  sendToLeader(bytes: Uint8Array): void;
  /**
   * Sends to the services of all other members, best effort. A `routine` message does not pass
   * between two learners, because that traffic would grow with the square of their number.
   */
  sendToPeers(bytes: Uint8Array, kind?: 'news' | 'routine'): void;
  /** Sends to the service of one node, which may be this one, best effort. */
  sendTo(node: NodeId, bytes: Uint8Array): void;
  /**
   * Transfers leadership, if this node is the leader. Answered by `onTransferOutcome`, at the
   * latest after a timeout.
   *
   * @param target defaults to the best follower
   * @param whenUnfit if no node can take over now: 'answer' at once (the default), or 'wait' for
   *   one
   */
  transferLeadership(target?: NodeId, whenUnfit?: 'answer' | 'wait'): RequestId;
  /**
   * Requests a membership change, on any node; waits while there is no leader. Answered by
   * `onMembersOutcome` once the decision is final. Nodes then join and leave automatically.
   */
  changeMembers(change: MembersChange): RequestId;
  /**
   * Replaces this node's state with a peer's. A restore follows.
   *
   * @param donors the majority from which the state differs; absent if its files are damaged
   * @returns false if the node must stop instead: self-repair is off, or it keeps rebuilding
   */
  rebuild?(reason: string, donors?: readonly NodeId[]): boolean;
  /** Postpones the membership entries that record replaced disks, while they would abort other work. */
  deferDiskRecords?(isDeferred: boolean): void;
  /** The latest report of the consensus, sent every `LIMITS.statusIntervalMs`: see StatusPace. */
  readonly status: NodeStatus;
  /** The leader changes that this node has seen since it started. */
  readonly failovers: FailoverReport;
  /** Stops the consensus, flushes the log and closes the data directory. */
  stop(): Promise<void>;
}

/** A node's view of a peer. */
export interface PeerStatus {
  readonly nodeId: NodeId;
  readonly address: string;
  readonly connected: boolean;
  /** The peer's latest health report, if it has sent one. */
  readonly vitals: PeerVitals | undefined;
  /** Time since the peer's last message on any connection; undefined if there never was one. */
  readonly silentMs?: number | undefined;
  /** The path to the peer; undefined if its release does not report on its links. */
  readonly link?: LinkStatus | undefined;
  /** Only on the leader. A new voter stays a learner while it has this fault. */
  readonly addressFault?: AddressFault | undefined;
  /** Absent unless the peer has a witness. */
  readonly witness?: PeerWitness | undefined;
}

/** A node's report on itself, for programs, metrics and operators. */
export interface NodeStatus {
  /** Undefined until this node has joined. */
  readonly members: Members | undefined;
  /** True if this node is a member, as far as it knows. */
  readonly isMember: boolean;
  /** A listed peer whose cluster has yet to add this node, which therefore does not bootstrap. */
  readonly excludedBy?: NodeId | undefined;
  readonly raft: RaftStatus;
  readonly leadership: Leadership;
  readonly peers: readonly PeerStatus[];
  /** The peers connected in plaintext; undefined if this node has no TLS. */
  readonly peersInClear?: readonly NodeId[] | undefined;
  /** Undefined for a named group, which shares its node's history. */
  readonly history?: HistoryStatus | undefined;
  /** The members whose recorded address is not dialled, because the cluster was moved or cloned. */
  readonly moved?: readonly NodeId[] | undefined;
  /** Absent unless the node has a witness. */
  readonly witness?: WitnessStatus | undefined;
  /** Undefined unless the node is repairing itself. */
  readonly repair?: RepairStatus | undefined;
  /** Only in the status of a `Cluster`, while replicas differ and no majority repairs that. */
  readonly divergence?: DivergenceStatus | undefined;
  /** For a named group: true until this node has its data, and its vote if it is to have one. */
  readonly lacksCopy?: boolean;
  /** For a named group: the version of the cluster's members that its voters have followed. */
  readonly followedVersion?: number | undefined;
  /** Repairs started since the node started. */
  readonly repairs?: RepairCounts;
  /** Covers the files of all groups. Absent from the status of a named group. */
  readonly scrub?: ScrubProgress | undefined;
  readonly logBytes: number;
  readonly flushes: number;
  readonly flushMsMean: number;
  readonly flushMsMax: number;
  readonly elections: number;
  /** This node's own health. */
  readonly vitals: Vitals;
  /** Cluster time in ms since 1970; undefined if the node does not know it. */
  readonly timeMs?: number | undefined;
  /**
   * The leader's current silence, and the silence after which it is suspected, in ms. Undefined on
   * the leader and while there is none.
   */
  readonly leaderSilence: { readonly silenceMs: number; readonly boundMs: number } | undefined;
  /** Counters of the consensus since it started. */
  readonly work?: ConsensusWork;
  readonly loop?: ConsensusLoop;
  /**
   * Present while the consensus has stopped reporting: for how long, in ms. The node then has no
   * leader and no connected peers, and the other fields are those of the last report.
   */
  readonly consensusSilentMs?: number;
}

/** Replicas that have different states, and all keep serving. */
export interface DivergenceStatus {
  /** The entry at which a difference was first seen. */
  readonly index: LogIndex;
  readonly nodes: readonly NodeId[];
  /** For a database: up to ten parts that differ, such as 'table orders'. */
  readonly subjects: readonly string[];
  /**
   * - operator: call `keepReplica`.
   * - upgrade: it ends by itself once all replicas run one version of SQLite.
   * - copies: a replica has been chosen, and the others copy its state.
   */
  readonly waitsFor: 'operator' | 'upgrade' | 'copies';
  readonly message: string;
  readonly advice: string;
}

/** Statistics of the consensus's own event loop and heap. */
export interface ConsensusLoop {
  /** Event loop delay. */
  readonly delayMs: Measured;
  readonly heapBytes: number;
  readonly heapBytesMax: number;
  /** Undefined unless the consensus has its own process. */
  readonly residentBytes?: number | undefined;
}
