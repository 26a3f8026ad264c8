import type { NodeId, RaftNode, Term } from '@bellwether/raft';
import { NO_NODE } from '@bellwether/raft';
import { STALL_LIMITS } from '../../shared/detection/limits.ts';
import type { Stall } from '../../shared/detection/stall.ts';
import { isFit, stallOf } from '../../shared/detection/stall.ts';
import type { Vitals } from '../../shared/detection/vitals.ts';
import type { Succession } from './succession.ts';

/** The observations by which a node judges itself. */
interface Evidence {
  readonly core: RaftNode;
  readonly vitals: Vitals;
  /** Its service has no usable state, which its vitals do not show. */
  readonly isRebuilding?: boolean;
}

/** A decision of a stalled leader to hand over to `successor`. */
export interface Resignation {
  readonly successor: NodeId;
  readonly stall: Stall;
}

/**
 * A node's monitor of its own health. A stalled leader hands over to the best healthy voter, and a
 * stalled node does not campaign while such a voter exists. If all are stalled alike, nothing
 * changes, because a new leader would not help. All times are running time.
 */
export class StallWatch {
  readonly #evidence: Evidence;
  readonly #succession: Succession;
  #isHeldBack = false;
  #isLeaving = false;
  /** The term that this node leads, and since when. */
  #term: Term = 0;
  #sinceMs = 0;
  #nextHandOverMs = 0;
  /** The last time at which a leader was known. */
  #ledMs = 0;

  constructor(evidence: Evidence, succession: Succession) {
    this.#evidence = evidence;
    this.#succession = succession;
  }

  /** Call this after all input that had arrived by the last tick has been read. */
  judge(nowMs: number): Resignation | undefined {
    const { core, vitals, isRebuilding } = this.#evidence;
    this.#noteTerm(nowMs);
    if (this.#isLeaving) return undefined;
    const stall = isRebuilding === true ? 'service' : stallOf(vitals);
    const isLeaderless = this.#isLongWithoutLeader(nowMs);
    if (stall === undefined) {
      // Stay held back until clearly healthy, to avoid flapping.
      if (isLeaderless || isFit(vitals, 0)) this.#hold(false);
      return undefined;
    }
    this.#hold(this.#succession.healthy.length > 0 && !isLeaderless);
    return core.role === 'leader' ? this.#resign(stall, nowMs) : undefined;
  }

  /** This node is about to stop, so it no longer campaigns. */
  leave(): void {
    this.#isLeaving = true;
    this.#hold(true);
  }

  #isLongWithoutLeader(nowMs: number): boolean {
    if (this.#evidence.core.leaderId !== NO_NODE) this.#ledMs = nowMs;
    return nowMs - this.#ledMs >= STALL_LIMITS.heldBackMsMax;
  }

  #hold(isWanted: boolean): void {
    if (isWanted === this.#isHeldBack) return;
    this.#isHeldBack = isWanted;
    if (isWanted) this.#evidence.core.holdBack();
    else this.#evidence.core.standAgain();
  }

  #resign(stall: Stall, nowMs: number): Resignation | undefined {
    const graceMs = this.#evidence.isRebuilding === true ? 0 : STALL_LIMITS.graceMs;
    const isEarly = nowMs - this.#sinceMs < graceMs || nowMs < this.#nextHandOverMs;
    const successor = isEarly ? undefined : this.#succession.fit[0];
    if (successor === undefined) return undefined;
    this.#nextHandOverMs = nowMs + STALL_LIMITS.handOverRetryMs;
    return { successor, stall };
  }

  #noteTerm(nowMs: number): void {
    const { core } = this.#evidence;
    if (core.role !== 'leader' || core.term === this.#term) return;
    this.#term = core.term;
    this.#sinceMs = nowMs;
  }
}
