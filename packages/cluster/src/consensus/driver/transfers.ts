import { NO_NODE, type NodeId, type RaftNode } from '@bellwether/raft';
import type { Leadership, TransferOutcome } from '../../shared/service.ts';
import type { Succession } from './succession.ts';

/** A request to transfer leadership. */
export interface TransferAttempt {
  /** If undefined, the best follower is chosen. */
  readonly target: NodeId | undefined;
  /** If no node can take over now: 'answer' at once, or 'wait' until the timeout. */
  readonly whenUnfit: 'answer' | 'wait';
  readonly onOutcome: (outcome: TransferOutcome) => void;
}

interface Pending {
  readonly request: TransferAttempt;
  ticks: number;
}

interface Owner {
  readonly core: RaftNode;
  handOverTo(successor: NodeId, reason: 'request'): void;
}

/** Tracks leadership transfers from the request until the new leader serves. */
export class Transfers {
  readonly #owner: Owner;
  readonly #succession: Succession;
  readonly #timeoutTicks: () => number;
  #pending: readonly Pending[] = [];

  /** @param timeoutTicks asked on each tick, because it grows while commits are slow */
  constructor(owner: Owner, succession: Succession, timeoutTicks: () => number) {
    this.#timeoutTicks = timeoutTicks;
    this.#owner = owner;
    this.#succession = succession;
  }

  get isWaiting(): boolean {
    return this.#pending.length > 0;
  }

  add(request: TransferAttempt): void {
    const outcome = this.#refusalOf(request) ?? this.#pursue(request);
    if (outcome !== undefined) return request.onOutcome(outcome);
    this.#pending = [...this.#pending, { request, ticks: 0 }];
  }

  /** Retries with another successor if the first is gone or too slow. */
  tick(): void {
    if (this.#pending.length === 0) return;
    this.#settle((pending) => {
      const isLate = ++pending.ticks >= this.#timeoutTicks();
      return isLate ? 'tookTooLong' : this.#pursue(pending.request);
    });
  }

  /** Called after the change has been reported to the service. */
  onLeadership({ role, leaderId, isServing }: Leadership): void {
    if (role === 'leader' || leaderId === NO_NODE || !isServing) return;
    this.#settle(() => 'transferred');
  }

  #settle(outcomeOf: (pending: Pending) => TransferOutcome | undefined): void {
    const pending = this.#pending;
    this.#pending = [];
    const left = pending.filter((one) => {
      const outcome = outcomeOf(one);
      if (outcome !== undefined) one.request.onOutcome(outcome);
      return outcome === undefined;
    });
    this.#pending = [...left, ...this.#pending];
  }

  /** Checks the request itself, regardless of the nodes' health. */
  #refusalOf({ target }: TransferAttempt): TransferOutcome | undefined {
    const { core } = this.#owner;
    if (target !== undefined && target === core.leaderId) return 'leadsAlready';
    if (core.role !== 'leader') return 'notLeading';
    const { voters, votersOutgoing, learners } = core.membership;
    if (target === undefined || voters.includes(target)) return undefined;
    return [...votersOutgoing, ...learners].includes(target) ? 'noVoter' : 'unknownNode';
  }

  /** Returns undefined while the transfer is in progress. */
  #pursue({ target, whenUnfit }: TransferAttempt): TransferOutcome | undefined {
    const { core } = this.#owner;
    // This node has handed over or was deposed. Another will lead, if any is left.
    if (core.role !== 'leader') return this.#succession.isAlone ? 'nobodyFit' : undefined;
    const fit = this.#succession.fit.filter((id) => target === undefined || id === target);
    if (fit.includes(core.transferTarget)) return undefined;
    const [successor] = fit;
    if (successor !== undefined) this.#owner.handOverTo(successor, 'request');
    else if (whenUnfit === 'answer') return target === undefined ? 'nobodyFit' : 'notFit';
    return undefined;
  }
}
