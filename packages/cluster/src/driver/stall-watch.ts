import type { NodeId, RaftNode, Term } from '@bellwether/raft';
import { NO_NODE } from '@bellwether/raft';
import { STALL_LIMITS } from '../detection/limits.ts';
import type { Stall } from '../detection/stall.ts';
import { isFit, stallOf } from '../detection/stall.ts';
import type { Vitals } from '../detection/vitals.ts';
import type { Succession } from './succession.ts';

/** What a node judges itself by. */
interface Evidence {
  readonly core: RaftNode;
  readonly vitals: Vitals;
  /** Its service has no usable state, which its vitals do not show. */
  readonly isRebuilding?: boolean;
}

/** This node leads and can't go on for that reason: `successor` is to lead. */
export interface Resignation {
  readonly successor: NodeId;
  readonly stall: Stall;
}

/**
 * A node's eye on itself. A leader that is stuck hands over to the best of the voters that are not;
 * a node that is stuck does not campaign while there is such a voter. When all are stuck alike,
 * nothing changes: a change of leader would help nobody. Times in running time.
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
  /** When a leader was known last. */
  #ledMs = 0;

  constructor(evidence: Evidence, succession: Succession) {
    this.#evidence = evidence;
    this.#succession = succession;
  }

  /** To be called when all that had arrived by the last tick was read. Undefined: go on. */
  judge(nowMs: number): Resignation | undefined {
    const { core, vitals, isRebuilding } = this.#evidence;
    this.#noteTerm(nowMs);
    if (this.#isLeaving) return undefined;
    const stall = isRebuilding === true ? 'service' : stallOf(vitals);
    const isLeaderless = this.#isLongWithoutLeader(nowMs);
    if (stall === undefined) {
      // Held back until clearly well again, so that it does not go back and forth.
      if (isLeaderless || isFit(vitals, 0)) this.#hold(false);
      return undefined;
    }
    this.#hold(this.#succession.well.length > 0 && !isLeaderless);
    return core.role === 'leader' ? this.#resign(stall, nowMs) : undefined;
  }

  /** This node ends soon: it does not campaign any more. */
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
