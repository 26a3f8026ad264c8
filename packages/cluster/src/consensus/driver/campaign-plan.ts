import type { Message, NodeId, RaftNode, Random, Role, Term } from '@bellwether/raft';
import { campaign, extendElection, forgetLeader, NO_NODE } from '@bellwether/raft';
import { LIMITS } from '../../shared/limits.ts';
import { retryTicks } from '../../shared/ticks.ts';
import type { PeerMessage } from '../../shared/wire/peer-message.ts';
import { ElectionProgress, type ElectionEvidence } from './election-progress.ts';

export type SuspicionCause = 'connection closed' | 'silence' | 'stall';

export interface CampaignPlanOptions {
  readonly evidence: ElectionEvidence;
  readonly tickMs: number;
  readonly random: Random;
  readonly isConnected: (peer: NodeId) => boolean;
  /** True for a voter that would lead badly: see Ranking. */
  readonly isAvoided: (voter: NodeId) => boolean;
  /** Runs the action later, unless the node has stopped by then. */
  readonly after: (delayMs: number, action: () => void) => void;
  /** Called when this node starts suspecting its leader. */
  readonly onSuspected: (leaderId: NodeId, cause: SuspicionCause) => void;
  /** Called when this node has started a campaign, so the core has work. */
  readonly onCampaign: () => void;
}

/** The phases of a node without a leader. A 'voter' has voted for a peer and awaits the result. */
type Phase = Exclude<Role, 'leader'> | 'voter';

/** The shortest wait before a retry in each phase, in ticks. */
const RETRY_TICKS: Readonly<Record<Phase, number>> = {
  follower: LIMITS.suspicionRetryTicks.follower,
  voter: LIMITS.suspicionRetryTicks.candidate,
  preCandidate: LIMITS.suspicionRetryTicks.preCandidate,
  candidate: LIMITS.suspicionRetryTicks.candidate,
};

/**
 * Decides when this node campaigns after losing its leader: the leader's connection closed, it was
 * silent too long, or it reports that it is stalled. The node then forgets the leader at once, so
 * that it blocks no peer's pre-vote.
 *
 * Nodes agree on who campaigns without exchanging messages. Among the reachable ones, the first in
 * the core's ranking starts at once, and each further one a step later, unless it has seen a
 * campaign by then. A node whose log is more complete than a candidate's does not wait, because
 * that candidate cannot get its vote. Every node keeps retrying until a leader is known: the first
 * may be dead too, which would otherwise cost an election timeout.
 *
 * A retry discards the votes in flight. So it waits for the measured round trip and for pending
 * flushes, and backs off with each election that ends without a leader.
 */
export class CampaignPlan {
  readonly #options: CampaignPlanOptions;
  readonly #core: RaftNode;
  readonly #progress: ElectionProgress;
  #isActive = false;
  /** The term of the lost leader. */
  #missedTerm: Term = 0;
  /** Ticks until a retry in the present phase and term, not counting the round trip. */
  #ticksLeft = 0;
  #phase: Phase = 'follower';
  #term: Term = 0;
  /** Elections that this node has voted in since it knew a leader, and the term of the last. */
  #elections = 0;
  #votedTerm: Term = 0;
  /** Incremented to cancel a scheduled campaign. */
  #plan = 0;

  constructor(options: CampaignPlanOptions) {
    this.#options = options;
    this.#core = options.evidence.core;
    this.#progress = new ElectionProgress(options.evidence, options.isConnected);
  }

  /** The peer is reached by a new connection or route. */
  onConnected(peer: NodeId): void {
    this.#progress.onRouteEnded(peer);
  }

  onDisconnected(peer: NodeId): void {
    this.#progress.onRouteEnded(peer);
    const { leaderId, awaitedLeaderId } = this.#core;
    if (peer === leaderId || peer === awaitedLeaderId) this.onLeaderMissed('connection closed');
  }

  /** The leader has failed, or there is none. No-op on the leader itself. */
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
    const rank = this.#rankAmong(this.#rivals(leaderId));
    if (rank === 0) return this.#campaign();
    this.#options.after(rank * LIMITS.suspicionStepMs, () => {
      if (plan === this.#plan && core.term === this.#missedTerm) this.#campaign();
    });
  }

  /** Called for each message that the core sends. */
  onSend(message: Message): void {
    this.#progress.onSend(message);
    if (message.type === 'RequestPreVoteResponse' && message.granted) this.#yield();
  }

  /** Called after the core has handled a peer's message. */
  onMessage(message: PeerMessage): void {
    this.#progress.onMessage(message);
    const { type } = message;
    if (type !== 'RequestPreVote' && type !== 'RequestVote') return;
    const core = this.#core;
    const isGranted = core.vote === message.from && core.term === message.term;
    if (type === 'RequestVote' && isGranted && core.leaderId === NO_NODE) this.#joinElection();
    const last = { index: message.lastIndex, term: message.lastTerm };
    // A node that has voted waits for the outcome, even if a node that cannot win asks.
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

  /** An election that began without a suspicion here, as at startup, is paced like any other. */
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

  /** This node granted a peer's pre-vote, so it lets that peer try first. */
  #yield(): void {
    if (!this.#isActive || this.#core.role !== 'follower') return;
    this.#plan += 1;
    const ticks = this.#jittered(RETRY_TICKS.preCandidate);
    this.#ticksLeft = this.#hasVoted ? Math.max(ticks, this.#ticksLeft) : ticks;
  }

  /** The reachable nodes that may also campaign. */
  #rivals(leaderId: NodeId): readonly NodeId[] {
    const { voters } = this.#core.membership;
    return voters.filter((id) => id !== leaderId && this.#options.isConnected(id));
  }

  /** Voters that would lead badly come after all others. */
  #rankAmong(rivals: readonly NodeId[]): number {
    const { isAvoided, evidence } = this.#options;
    const isLast = isAvoided(evidence.id);
    const equals = rivals.filter((id) => isAvoided(id) === isLast);
    return this.#core.rankAmong(equals) + (isLast ? rivals.length - equals.length : 0);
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
    const { tickMs, random } = this.#options;
    const { heartbeatTicks } = this.#core.state.config;
    return Math.ceil(retryTicks(ticks, { tickMs, heartbeatTicks }) * (1 + random()));
  }

  #phaseNow(): Phase {
    const { role, term, vote } = this.#core;
    if (role !== 'follower' && role !== 'leader') return role;
    return term > this.#missedTerm && vote !== NO_NODE ? 'voter' : 'follower';
  }
}
