import type { NodeId, RaftNode, Role, Term } from '@bellwether/raft';
import { electionTermAfter, NO_NODE } from '@bellwether/raft';
import type { Clock } from '../clock.ts';
import { LIMITS } from '../limits.ts';
import type { Leadership } from '../service.ts';
import type { PeerMessage } from '../wire/peer-message.ts';
import type { Failover, FailoverCause, FailoverPhase, HandOverReason } from './failover.ts';
import { FAILOVER_PHASES } from './failover.ts';

/** A leader change in progress, with the end times of its phases so far. */
interface Change {
  readonly cause: FailoverCause;
  /** Present once the old leader has announced a handover. Older releases give no reason. */
  handOver: { readonly reason: HandOverReason | undefined } | undefined;
  readonly beganMs: number;
  readonly beganAtMs: number;
  readonly oldLeaderId: NodeId;
  readonly oldTerm: Term;
  endedMs: Partial<Record<FailoverPhase, number>>;
}

export interface TimelineOptions {
  readonly clock: Clock;
  /** The newest term that this node knew when it started. */
  readonly term: Term;
  /** The heartbeat interval. */
  readonly beatMs: number;
  /** Returns true if writes are waiting at this node. */
  readonly hasWaiting: () => boolean;
  /** Time since that node was last heard, if known. */
  readonly silentMsOf: (peer: NodeId) => number | undefined;
  /** The time for which the leader has heard no majority, if it reports that. */
  readonly leaderDeafMs: () => number | undefined;
  /** When a recent pause of this node began, if it was longer than `lengthMs`. */
  readonly pausedAtMs: (lengthMs: number) => number | undefined;
  /** Returns true if a membership change has taken that node's vote. */
  readonly isRemoved: (node: NodeId) => boolean;
  /** Called when a leader change has completed. */
  readonly onFailover: (failover: Failover) => void;
}

/**
 * Records the duration of each phase of the leader changes that a node sees. A suspicion that ends
 * with the same leader in the same term is not recorded.
 */
export class FailoverTimeline {
  readonly #options: TimelineOptions;
  #change: Change | undefined;
  /** The newest leader that was known, and its term. */
  #leaderId: NodeId = NO_NODE;
  #term: Term;
  #role: Role = 'follower';
  #heardMs: number;
  #count = 0;
  /** A completed handover whose announcement was overtaken by the successor's messages. */
  #unexplained: { readonly failover: Failover; readonly untilMs: number } | undefined;
  /** Why the leader of `term` stopped, if it said so. */
  #farewell: { readonly term: Term; readonly reason: HandOverReason | undefined } | undefined;

  constructor(options: TimelineOptions) {
    this.#options = options;
    this.#term = options.term;
    this.#heardMs = options.clock.nowMs();
    this.#begin('start', this.#heardMs);
  }

  /** True while a record is held back, which needs ticks. */
  get isWaiting(): boolean {
    return this.#unexplained !== undefined;
  }

  tick(): void {
    const untilMs = this.#unexplained?.untilMs;
    if (untilMs !== undefined && this.#options.clock.nowMs() >= untilMs) this.#release(undefined);
  }

  /** Called before a peer's message is handled. */
  onMessage(message: PeerMessage): void {
    if (message.from === this.#leaderId) this.#heardMs = this.#options.clock.nowMs();
    if (message.type === 'Farewell' && message.from === this.#leaderId) {
      this.#farewell = { term: this.#term, reason: message.reason };
    }
    if (message.type === 'RequestVote' && message.isTransfer) this.onSuspected('transfer');
    if (message.type === 'HandOver') this.onHandOver(message.lastTerm, message.reason);
    if (message.type !== 'RequestVote' && message.type !== 'RequestPreVote') return;
    if (this.#isLeaderSilent()) this.onSuspected('silence');
    this.onCampaign();
  }

  /** This node has noticed that the leader may change. */
  onSuspected(cause: FailoverCause): void {
    if (this.#change !== undefined) return;
    const { clock, isRemoved, leaderDeafMs } = this.#options;
    const beganMs = cause === 'silence' ? this.#silentSinceMs() : clock.nowMs();
    // A removed leader that has no successor steps down without a message.
    if (isRemoved(this.#leaderId)) this.#begin('transfer', beganMs, { reason: 'removal' });
    else if (cause === 'silence' && leaderDeafMs() !== undefined)
      this.#begin('lost quorum', beganMs);
    else this.#begin(cause, beganMs);
  }

  /** The leader of `term`, which may be this node, hands over. */
  onHandOver(term: Term, reason: HandOverReason | undefined): void {
    if (this.#unexplained?.failover.oldTerm === term) return this.#release(reason);
    this.onSuspected('transfer');
    const change = this.#change;
    if (change?.oldTerm === term) change.handOver = { reason: reason ?? change.handOver?.reason };
  }

  /**
   * Discards a change that left the leader in place: an abandoned handover, a late message of an
   * earlier one, or a suspicion that the next message ended.
   */
  afterWork(core: Pick<RaftNode, 'leaderId' | 'term' | 'transferTarget'>): void {
    if (this.#change === undefined || core.transferTarget !== NO_NODE) return;
    this.#forgetIfStill(core.leaderId, core.term);
  }

  /** This node has started a campaign, or received a vote request. */
  onCampaign(): void {
    this.#end('suspect');
  }

  /** The leader, term, role or serving state has changed. */
  onLeadership(leadership: Leadership): void {
    const { role, term, leaderId } = leadership;
    const isSame = leaderId === this.#leaderId && term === this.#term;
    if (!isSame) this.onSuspected(this.#causeOf(role, term));
    else if (this.#role !== 'leader') this.#forgetIfStill(leaderId, term);
    this.#role = role;
    if (this.#change !== undefined) this.#advance(this.#change, leadership);
  }

  /** A write that waited at this node was committed. */
  onOwnCommitted(): void {
    if (this.#change?.endedMs.catchUp !== undefined) this.#finish(this.#change);
  }

  /** A peer may suspect the leader before this node does, although writes here waited as long. */
  #isLeaderSilent(): boolean {
    return this.#options.clock.nowMs() - this.#silentSinceMs() > this.#silenceMsMin;
  }

  get #silenceMsMin(): number {
    return LIMITS.reportedSilenceBeats * this.#options.beatMs;
  }

  #silentSinceMs(): number {
    const { clock, silentMsOf, pausedAtMs, leaderDeafMs } = this.#options;
    if (this.#role === 'leader') return pausedAtMs(this.#silenceMsMin) ?? clock.nowMs();
    const deafMs = leaderDeafMs();
    if (deafMs !== undefined) return clock.nowMs() - deafMs;
    // The leader of a quiescent group sends nothing, so messages from its node count instead.
    return Math.max(this.#heardMs, clock.nowMs() - (silentMsOf(this.#leaderId) ?? Infinity));
  }

  /** Infers the cause of a change that began without a suspicion here. */
  #causeOf(role: Role, term: Term): FailoverCause {
    // Only a handover starts a term before the next election term.
    if (term > this.#term && term < electionTermAfter(this.#term)) return 'transfer';
    if (this.#isLeaderSilent()) return 'silence';
    if (this.#role === 'leader' && term === this.#term) return 'lost quorum';
    return role === 'preCandidate' ? 'silence' : 'campaign';
  }

  /** Discards the change if the suspected leader still leads the same term. */
  #forgetIfStill(leaderId: NodeId, term: Term): void {
    const change = this.#change;
    if (change === undefined || leaderId === NO_NODE) return;
    if (leaderId === change.oldLeaderId && term === change.oldTerm) this.#change = undefined;
  }

  #begin(cause: FailoverCause, beganMs: number, handOver?: Change['handOver']): void {
    const { clock } = this.#options;
    this.#change = {
      cause,
      handOver,
      beganMs,
      beganAtMs: clock.wallMs() - (clock.nowMs() - beganMs),
      oldLeaderId: this.#leaderId,
      oldTerm: this.#term,
      endedMs: {},
    };
  }

  #advance(change: Change, { term, leaderId, isServing }: Leadership): void {
    if (term > change.oldTerm) {
      this.#end('suspect');
      this.#end('confirm');
    }
    if (leaderId !== this.#leaderId || term !== this.#term) {
      // The leader has changed, or was lost again before it served.
      const { suspect, confirm } = change.endedMs;
      change.endedMs = {
        ...(suspect !== undefined && { suspect }),
        ...(confirm !== undefined && { confirm }),
      };
    }
    if (leaderId === NO_NODE) return;
    if (leaderId !== this.#leaderId) this.#heardMs = this.#options.clock.nowMs();
    this.#leaderId = leaderId;
    this.#term = term;
    this.#end('elect');
    if (!isServing) return;
    this.#end('catchUp');
    if (!this.#options.hasWaiting()) this.#finish(change);
  }

  #end(phase: FailoverPhase): void {
    if (this.#change !== undefined) {
      this.#change.endedMs[phase] ??= this.#options.clock.nowMs();
    }
  }

  #finish(change: Change): void {
    this.#end('serve');
    this.#change = undefined;
    this.#count += 1;
    this.#release(undefined);
    const { beganAtMs, cause, handOver, oldLeaderId, oldTerm, beganMs } = change;
    const failover: Failover = {
      number: this.#count,
      beganAtMs,
      cause,
      oldLeaderId,
      oldTerm,
      newLeaderId: this.#leaderId,
      newTerm: this.#term,
      phasesMs: durationsOf(change),
      totalMs: (change.endedMs.serve ?? beganMs) - beganMs,
    };
    const { clock, onFailover } = this.#options;
    const departure = this.#farewell?.term === oldTerm ? this.#farewell.reason : undefined;
    if (cause !== 'transfer') onFailover(explained(failover, departure));
    else if (handOver !== undefined) onFailover(explained(failover, handOver.reason));
    else this.#unexplained = { failover, untilMs: clock.nowMs() + LIMITS.handOverReasonWaitMs };
  }

  #release(reason: HandOverReason | undefined): void {
    const failover = this.#unexplained?.failover;
    this.#unexplained = undefined;
    if (failover !== undefined) this.#options.onFailover(explained(failover, reason));
  }
}

/** A change that a fault has forced is reported as that fault. */
function explained(failover: Failover, reason: HandOverReason | undefined): Failover {
  if (reason === undefined) return failover;
  const isFault = reason === 'crash' || reason === 'stall' || reason === 'disk failure';
  return isFault ? { ...failover, cause: reason } : { ...failover, reason };
}

/** A phase that was not observed has zero duration. */
function durationsOf({ beganMs, endedMs }: Change): Record<FailoverPhase, number> {
  const durations = { suspect: 0, confirm: 0, elect: 0, catchUp: 0, serve: 0 };
  let fromMs = beganMs;
  for (const phase of FAILOVER_PHASES) {
    const toMs = Math.max(fromMs, endedMs[phase] ?? fromMs);
    durations[phase] = toMs - fromMs;
    fromMs = toMs;
  }
  return durations;
}
