import type { Message, NodeId, RaftNode, Random, Role, Term } from '@bellwether/raft';
import { campaign, extendElection, forgetLeader, NO_NODE } from '@bellwether/raft';
import { LIMITS } from '../limits.ts';
import type { PeerMessage } from '../wire/peer-message.ts';
import { ElectionProgress, type ElectionEvidence } from './election-progress.ts';

/** Why a leader is suspected. */
export type SuspicionCause = 'connection closed' | 'silence' | 'stall';

export interface CampaignPlanOptions {
  readonly evidence: ElectionEvidence;
  readonly tickMs: number;
  readonly random: Random;
  readonly isConnected: (peer: NodeId) => boolean;
  /** Runs the action later, unless the node has stopped by then. */
  readonly after: (delayMs: number, action: () => void) => void;
  /** This node suspects its leader from now on. */
  readonly onSuspected: (leaderId: NodeId, cause: SuspicionCause) => void;
  /** This node has begun a campaign: the core has work. */
  readonly onCampaign: () => void;
}

/** A phase of a node without a leader. A voter has voted for another, who may be elected any moment. */
type Phase = Exclude<Role, 'leader'> | 'voter';

/** The shortest wait before a retry in each phase, in ticks. */
const RETRY_TICKS: Readonly<Record<Phase, number>> = {
  follower: LIMITS.suspicionRetryTicks.follower,
  voter: LIMITS.suspicionRetryTicks.candidate,
  preCandidate: LIMITS.suspicionRetryTicks.preCandidate,
  candidate: LIMITS.suspicionRetryTicks.candidate,
};

/**
 * Decides when this node campaigns after it has lost its leader: the leader's kernel closed its
 * connection, the leader is silent for too long, or it says itself that it is stuck. A node that sees
 * one of these vouches for the leader no longer, at once, so that it stands in nobody's way. The nodes
 * settle who campaigns without a message: of those that can be reached, the first in the order in which
 * the core has them yield to each other begins at once, and each other one a step later, unless it heard
 * somebody campaign by then. A node whose own log is more complete than that of the one who asks does not
 * wait at all: the other can't win. And each goes on until a leader is known: the first may be dead too,
 * and would otherwise cost an election time-out.
 *
 * A retry discards the votes that are on their way. So it waits for the measured round trip and for
 * pending flushes, and backs off with each election that ends without a leader.
 */
export class CampaignPlan {
  readonly #options: CampaignPlanOptions;
  readonly #core: RaftNode;
  readonly #progress: ElectionProgress;
  #isActive = false;
  /** The term whose leader is missed. */
  #missedTerm: Term = 0;
  /** Ticks until a retry in the present phase and term, not counting the round trip. */
  #ticksLeft = 0;
  #phase: Phase = 'follower';
  #term: Term = 0;
  /** Elections that this node has voted in since it knew a leader, and the term of the last. */
  #elections = 0;
  #votedTerm: Term = 0;
  /** Counts what makes a planned campaign void. */
  #plan = 0;

  constructor(options: CampaignPlanOptions) {
    this.#options = options;
    this.#core = options.evidence.core;
    this.#progress = new ElectionProgress(options.evidence, options.isConnected);
  }

  onDisconnected(peer: NodeId): void {
    this.#progress.onDisconnected(peer);
    const { leaderId, awaitedLeaderId } = this.#core;
    if (peer === leaderId || peer === awaitedLeaderId) this.onLeaderMissed('connection closed');
  }

  /** The leader does not do what a leader should, or there is none. No-op on the leader itself. */
  onLeaderMissed(cause: SuspicionCause): void {
    const core = this.#core;
    const { leaderId } = core;
    if (core.role === 'leader' || (this.#isActive && leaderId === NO_NODE)) return;
    if (leaderId !== NO_NODE) {
      this.#end();
      this.#options.onSuspected(leaderId, cause);
    }
    forgetLeader(core);
    this.#isActive = true;
    this.#missedTerm = core.term;
    this.#wait();
    const plan = (this.#plan += 1);
    const rank = core.rankAmong(this.#rivals(leaderId));
    if (rank === 0) return this.#campaign();
    this.#options.after(rank * LIMITS.suspicionStepMs, () => {
      if (plan === this.#plan && core.term === this.#missedTerm) this.#campaign();
    });
  }

  /** The core's message is being sent. */
  onSend(message: Message): void {
    this.#progress.onSend(message);
    if (message.type === 'RequestPreVoteResponse' && message.granted) this.#yield();
  }

  /** After the core has taken a peer's message. */
  onMessage(message: PeerMessage): void {
    this.#progress.onMessage(message);
    const { type } = message;
    if (type !== 'RequestPreVote' && type !== 'RequestVote') return;
    const core = this.#core;
    const isGranted = core.vote === message.from && core.term === message.term;
    if (type === 'RequestVote' && isGranted && core.leaderId === NO_NODE) this.#joinElection();
    const last = { index: message.lastIndex, term: message.lastTerm };
    // A node that has voted waits for the outcome, also when a node that can't win asks.
    if (this.#phaseNow() === 'follower' && !core.isUpToDate(last)) this.#campaign();
  }

  tick(): void {
    const core = this.#core;
    if (core.leaderId !== NO_NODE) return this.#end();
    if (core.role === 'candidate') this.#joinElection();
    if (!this.#isActive) return;
    if (this.#phaseNow() !== this.#phase || core.term !== this.#term) this.#wait();
    else if (this.#hasVoted && this.#progress.awaitsFlush()) extendElection(core);
    else if (--this.#ticksLeft + this.#roundTripTicks <= 0) this.#campaign();
  }

  get #hasVoted(): boolean {
    return this.#phase === 'candidate' || this.#phase === 'voter';
  }

  get #roundTripTicks(): number {
    const waitMs = LIMITS.roundTripsPerRetry * this.#progress.roundTripMs;
    return Math.floor(waitMs / this.#options.tickMs);
  }

  /** An election that began without a suspicion here, as at a start, is paced like any other. */
  #joinElection(): void {
    if (this.#isActive) return;
    this.#isActive = true;
    this.#missedTerm = this.#core.term - 1;
    this.#wait();
  }

  #end(): void {
    this.#isActive = false;
    this.#elections = 0;
    this.#progress.reset();
  }

  /** This node would vote for a peer that asked: it lets that one try first. */
  #yield(): void {
    if (!this.#isActive || this.#core.role !== 'follower') return;
    this.#plan += 1;
    const ticks = this.#jittered(RETRY_TICKS.preCandidate);
    this.#ticksLeft = this.#hasVoted ? Math.max(ticks, this.#ticksLeft) : ticks;
  }

  /** Those who may campaign too, as far as they can be reached. */
  #rivals(leaderId: NodeId): readonly NodeId[] {
    const { voters } = this.#core.membership;
    return voters.filter((id) => id !== leaderId && this.#options.isConnected(id));
  }

  #campaign(): void {
    if (this.#core.leaderId !== NO_NODE) this.#end();
    if (!this.#isActive) return;
    campaign(this.#core);
    this.#options.onCampaign();
    this.#wait();
  }

  #wait(): void {
    this.#phase = this.#phaseNow();
    this.#term = this.#core.term;
    const backoff = this.#hasVoted ? this.#noteVote() : 1;
    this.#ticksLeft = this.#jittered(RETRY_TICKS[this.#phase] * backoff);
  }

  /** @returns the backoff factor for the election of this term */
  #noteVote(): number {
    if (this.#term !== this.#votedTerm) {
      this.#votedTerm = this.#term;
      this.#elections += 1;
      this.#progress.onWaitBegan();
    }
    return Math.min(2 ** Math.max(0, this.#elections - 1), LIMITS.electionBackoffMax);
  }

  #jittered(ticks: number): number {
    return Math.ceil(ticks * (1 + this.#options.random()));
  }

  #phaseNow(): Phase {
    const { role, term, vote } = this.#core;
    if (role !== 'follower' && role !== 'leader') return role;
    return term > this.#missedTerm && vote !== NO_NODE ? 'voter' : 'follower';
  }
}
