import { NO_NODE, type NodeId, type RaftNode } from '@bellwether/raft';
import { LIMITS } from '../limits.ts';
import type { Leadership, TransferOutcome } from '../service.ts';
import type { Succession } from './succession.ts';

/** Somebody wants another node to lead. */
export interface TransferWish {
  /** Undefined: the best of the others. */
  readonly target: NodeId | undefined;
  /**
   * What comes of it when nobody can take over just now: the answer at once, or when it took too
   * long.
   */
  readonly whenUnfit: 'answer' | 'wait';
  readonly onOutcome: (outcome: TransferOutcome) => void;
}

interface Pending {
  readonly wish: TransferWish;
  ticksLeft: number;
}

interface Owner {
  readonly core: RaftNode;
  /** It leads, and `successor` is to lead next. */
  handOverTo(successor: NodeId): void;
}

/** Wishes that another node lead, from the first word to the moment at which it serves. */
export class Transfers {
  readonly #owner: Owner;
  readonly #succession: Succession;
  readonly #allowanceTicks: () => number;
  #pending: readonly Pending[] = [];

  /** @param allowanceTicks the ticks to add to a timeout that spans a commit */
  constructor(owner: Owner, succession: Succession, allowanceTicks: () => number) {
    this.#allowanceTicks = allowanceTicks;
    this.#owner = owner;
    this.#succession = succession;
  }

  get isWaiting(): boolean {
    return this.#pending.length > 0;
  }

  add(wish: TransferWish): void {
    const outcome = this.#refusalOf(wish) ?? this.#pursue(wish);
    if (outcome !== undefined) return wish.onOutcome(outcome);
    this.#pending = [...this.#pending, { wish, ticksLeft: LIMITS.transferTicksMax }];
  }

  /** A successor that does not take over in time, or is gone, may be followed by another one. */
  tick(): void {
    if (this.#pending.length === 0) return;
    this.#settle((pending) => {
      pending.ticksLeft -= 1;
      const isLate = pending.ticksLeft + this.#allowanceTicks() <= 0;
      return isLate ? 'tookTooLong' : this.#pursue(pending.wish);
    });
  }

  /** The service has been told of it. */
  onLeadership({ role, leaderId, isServing }: Leadership): void {
    if (role === 'leader' || leaderId === NO_NODE || !isServing) return;
    this.#settle(() => 'transferred');
  }

  #settle(outcomeOf: (pending: Pending) => TransferOutcome | undefined): void {
    const pending = this.#pending;
    this.#pending = [];
    const left = pending.filter((one) => {
      const outcome = outcomeOf(one);
      if (outcome !== undefined) one.wish.onOutcome(outcome);
      return outcome === undefined;
    });
    this.#pending = [...left, ...this.#pending];
  }

  /** What is wrong with it, whoever is well. */
  #refusalOf({ target }: TransferWish): TransferOutcome | undefined {
    const { core } = this.#owner;
    if (target !== undefined && target === core.leaderId) return 'leadsAlready';
    if (core.role !== 'leader') return 'notLeading';
    const { voters, votersOutgoing, learners } = core.membership;
    if (target === undefined || voters.includes(target)) return undefined;
    return [...votersOutgoing, ...learners].includes(target) ? 'noVoter' : 'unknownNode';
  }

  /** Undefined while it is under way. */
  #pursue({ target, whenUnfit }: TransferWish): TransferOutcome | undefined {
    const { core } = this.#owner;
    // It has handed over, or was deposed: somebody will lead, if anybody is left.
    if (core.role !== 'leader') return this.#succession.isAlone ? 'nobodyFit' : undefined;
    const fit = this.#succession.fit.filter((id) => target === undefined || id === target);
    if (fit.includes(core.transferTarget)) return undefined;
    const [successor] = fit;
    if (successor !== undefined) this.#owner.handOverTo(successor);
    else if (whenUnfit === 'answer') return target === undefined ? 'nobodyFit' : 'notFit';
    return undefined;
  }
}
