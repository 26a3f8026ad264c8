import { assert } from './assert.ts';
import { SCAN_BYTES_MAX } from './limits.ts';
import { decodeMembership } from './membership-codec.ts';
import { MembershipHistory, canonicalMembership } from './membership.ts';
import type { RequestPreVote } from './messages.ts';
import { Outbox } from './outbox.ts';
import { ProgressTracker } from './progress-tracker.ts';
import { RaftLog } from './raft-log.ts';
import { ReadQueue } from './read-queue.ts';
import type {
  EntryId,
  HardState,
  LogIndex,
  LogReader,
  Membership,
  NodeId,
  Random,
  RaftConfig,
  ReadyNumber,
  Role,
  SoftState,
  Term,
} from './types.ts';
import { NO_NODE } from './types.ts';

/** The start tick of a lease that has always expired. */
export const NO_LEASE = Number.NEGATIVE_INFINITY;

/**
 * A node's entire state, as plain fields. The handlers and the other files of this package are
 * functions over it.
 */
export class RaftState {
  readonly id: NodeId;
  readonly config: RaftConfig;
  readonly random: Random;
  readonly log: RaftLog;
  readonly memberships: MembershipHistory;
  readonly outbox: Outbox;

  /** Never decreases. */
  term: Term;
  /** Changes at most once in a term, from NO_NODE. */
  vote: NodeId;
  role: Role = 'follower';
  /** At most one per term; NO_NODE also while the leader is suspected. On the leader: itself. */
  leaderId: NodeId = NO_NODE;
  /** The node appointed to lead this term, until it is heard in it; otherwise NO_NODE. */
  awaitedLeaderId: NodeId = NO_NODE;

  // Elections.
  /** Responses to this node's pre-vote or vote requests. Empty in other roles. */
  readonly votes = new Map<NodeId, boolean>();
  /** Ticks since the leader was heard, a vote was granted, or a campaign began. */
  electionElapsed = 0;
  /** The node campaigns after this many ticks. Redrawn whenever its role or term changes. */
  electionTimeoutTicks = 0;
  /** Ticks since the leader of the current term was heard, whatever else happened since. */
  leaderSilenceTicks: number;
  /** True if the runtime has found this node unfit to lead, so it does not campaign. */
  isHeldBack = false;
  /** See `setBarred`. */
  isBarred = false;
  /** The membership under which this candidate campaigns, and which it appends: see takeover.ts. */
  takeover: Membership | undefined;
  /** Set while this node may lack what it has promised: see amnesia.ts. */
  amnesia: { readonly floor: EntryId | undefined } | undefined;
  /** See `setCommittedElsewhere`. */
  committedElsewhere: readonly EntryId[] = [];
  /** The newest pre-vote request, with its tick, if it was refused because the leader was alive. */
  refusedPreVote: { readonly request: RequestPreVote; readonly tick: number } | undefined;
  /** This node grants no vote before its clock shows this time: see demand-lease.ts. */
  promiseEndMs = -Infinity;
  /** The term of the node's own vote that the next Ready carries, or 0. */
  ownVoteTerm: Term = 0;
  /** The Ready that makes this node's latest granted vote durable; 0 once it is. */
  voteReadyNumber: ReadyNumber = 0;

  // Leadership. Meaningful on a leader only.
  readonly tracker: ProgressTracker;
  readonly reads = new ReadQueue();
  /** Ticks since this node started; the clock of leases and check-quorum. */
  ticks = 0;
  heartbeatElapsed = 0;
  /** Up to here this node's log is known to match the current leader's. <= lastIndex. */
  matchedIndex: LogIndex = 0;
  /** The highest `flushed` that the current term's leader has sent, as far as this node knows. */
  leaderFlushedIndex: LogIndex = 0;
  /** Index of the first entry of the leader's own term. */
  termStartIndex: LogIndex = 0;
  /** Bytes of this term's entries that have not been handed out as committed. */
  uncommittedBytes = 0;
  /** Entry data that this node has appended as a leader. Only differences matter. */
  appendedBytes = 0;
  /** The target of a leadership transfer, or NO_NODE. */
  transferTarget: NodeId = NO_NODE;
  transferElapsed = 0;
  /** Tick at which the newest round that a quorum answered was sent; NO_LEASE before the first. */
  leaseStartTick = NO_LEASE;
  /** The next round asks for a lease on demand. */
  isLeaseWanted = false;
  /** When the last such round was sent. */
  leaseAskedMs = NO_LEASE;
  /** There may be something to send to a follower. Checked when the next Ready is built. */
  appendsDue = false;
  /** A heartbeat round starts with the next Ready. */
  roundDue = false;
  /** This leader was removed from the voters, and steps down once the commit has been announced. */
  resignationDue = false;

  // The contents of the last Ready.
  readyNumber: ReadyNumber = 0;
  lastHardState: HardState;
  wasAmnesiac = false;
  /** The newest term that has been included in a flush. */
  flushedTerm: Term;
  lastSoftState: SoftState = { leaderId: NO_NODE, role: 'follower' };

  /** The index at which a log without a membership begins; -1 if its snapshot has one. */
  readonly bootstrapIndex: LogIndex;

  constructor(config: RaftConfig, reader: LogReader, random: Random) {
    const hardState = reader.hardState();
    this.id = config.id;
    this.config = config;
    this.random = random;
    this.outbox = new Outbox(
      () => config.commitsItself === true && this.log.unflushedBytesMax === 0,
    );
    this.log = new RaftLog(reader);
    this.memberships = recoverMemberships(config, reader);
    const { index, membership } = reader.snapshot();
    this.bootstrapIndex = membership.voters.length === 0 ? index : -1;
    this.tracker = new ProgressTracker(config);
    // A snapshot may have become durable before its term did. Nothing has been promised in that
    // term, because a promise waits for the hard state.
    const isAhead = this.log.lastTerm > hardState.term;
    this.term = isAhead ? this.log.lastTerm : hardState.term;
    this.vote = isAhead ? NO_NODE : hardState.vote;
    this.flushedTerm = hardState.term;
    this.log.unflushedBytesMax = config.unflushedBytesMax ?? 0;
    this.lastHardState = { ...hardState, commit: this.log.savedCommitIndex };
    // A lease promised before the restart may not have expired yet.
    const mayHavePromised = config.leaseReads && this.term > 0;
    this.leaderSilenceTicks = mayHavePromised ? 0 : config.electionTicksMin;
    // Only a voter holds a lease on demand, so none depends on the sole voter.
    const { voters, votersOutgoing } = this.membership;
    const isSoleVoter = voters.length === 1 && voters[0] === this.id && votersOutgoing.length === 0;
    if (this.log.lastIndex > 0 && !isSoleVoter) this.startPromise();
  }

  /** The effective membership: the newest in the log, committed or not (Raft section 6). */
  get membership(): Membership {
    return this.memberships.current;
  }

  get isLeader(): boolean {
    return this.role === 'leader';
  }

  /**
   * True once an entry of the leader's own term is committed, so its commit index is current (6.4).
   */
  get hasCommittedInTerm(): boolean {
    return this.log.commitIndex >= this.termStartIndex;
  }

  /** True if the leader was heard recently and is not suspected. Votes are then refused (4.2.3). */
  get hasLiveLeader(): boolean {
    if (this.isLeader) return true;
    return this.leaderId !== NO_NODE && this.leaderSilenceTicks < this.config.electionTicksMin;
  }

  /**
   * True if a lease may depend on this node, so it must not vote even if it suspects the leader.
   */
  get hasPromisedLease(): boolean {
    const { leaseReads, demandLeases, electionTicksMin } = this.config;
    if (demandLeases !== undefined) return demandLeases.nowMs() < this.promiseEndMs;
    return leaseReads && this.leaderSilenceTicks < electionTicksMin;
  }

  /** With leases on demand, refuses votes for the length of a promise from now. */
  startPromise(): void {
    const leases = this.config.demandLeases;
    if (leases !== undefined) this.promiseEndMs = leases.nowMs() + leases.promiseMs;
  }

  priorityOf(id: NodeId): number {
    return this.config.priorities.get(id) ?? 1;
  }

  /**
   * True if this node may become the leader: it is a voter without amnesia, and its priority is not
   * 0. A node that is being removed counts until it knows that the removal is committed, because it
   * may be the only one whose log can win (dissertation 4.2.2). Its own vote does not count then.
   */
  get isPromotable(): boolean {
    const { memberships, log, id } = this;
    if (this.amnesia !== undefined || this.isBarred) return false;
    return memberships.isVoterSince(log.commitIndex, id) && this.priorityOf(id) > 0;
  }
}

function recoverMemberships(config: RaftConfig, reader: LogReader): MembershipHistory {
  const snapshot = reader.snapshot();
  // An initial snapshot has no members: the nodes that bootstrap on it become the members.
  const hasMembers = snapshot.membership.voters.length > 0;
  const initial = hasMembers ? snapshot.membership : config.initialMembership;
  const history = new MembershipHistory(snapshot.index, canonicalMembership(initial));
  const last = Math.min(reader.lastIndex(), reader.membershipIndexMax?.() ?? Infinity);
  let next = Math.max(reader.firstIndex(), snapshot.index + 1);
  while (next <= last) {
    const entries = reader.entries(next, last, SCAN_BYTES_MAX);
    assert(entries.length > 0, 'the log returns the entries that it claims to have');
    for (const entry of entries) {
      if (entry.kind !== 'membership') continue;
      const decoding = decodeMembership(entry.data);
      assert(decoding.outcome === 'decoded', 'a membership entry in the own log is readable');
      history.append(entry.index, decoding.membership);
    }
    next += entries.length;
  }
  return history;
}
