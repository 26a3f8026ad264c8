import { clearTimer, setTimer, type Timer } from '@bellwether/basics';
import { type Forget, forgotten, type Waiter } from '../../service/waiter.ts';
import { EMBEDDING_LIMITS } from '../../shared/embedding/limits.ts';
import { ClusterError } from '../../shared/errors.ts';
import type { Consensus } from '../../shared/service.ts';

export interface CopyRule {
  /** The fewest voters whose majority is enough copies. */
  readonly votersMin: () => number;
  /** False if the group's owner asks the gate itself, because some of its commands must pass. */
  readonly holdsProposals: boolean;
  /** Called once if writes have waited for a while. */
  readonly onLongWait: () => void;
}

/**
 * Makes writes wait while an application's group has too few voters, as it does during the deploy
 * that adds it. Voters may also leave while a write is on its way, so its answer waits too. The
 * consensus reports a new membership before it delivers any later entry.
 */
export class CopyGate {
  readonly #consensus: Pick<Consensus, 'status'>;
  readonly #holdProposals: () => () => void;
  readonly #waiters = new Set<Waiter<void>>();
  #rule: CopyRule | undefined;
  #isOpen = true;
  #release: (() => void) | undefined;
  #timer: Timer;
  #failure: ClusterError | undefined;

  /** @param holdProposals queues new proposals until its result is called */
  constructor(consensus: Pick<Consensus, 'status'>, holdProposals: () => () => void) {
    this.#consensus = consensus;
    this.#holdProposals = holdProposals;
  }

  get isOpen(): boolean {
    return this.#isOpen;
  }

  get isHolding(): boolean {
    return this.#release !== undefined;
  }

  require(rule: CopyRule): void {
    this.#rule = rule;
    this.onStatus();
  }

  /** Resolves when the gate is open. If the node stops first, a write's outcome is unknown. */
  wait(waiter: Waiter<void>): Forget {
    if (this.#isOpen) waiter.resolve();
    else if (this.#failure !== undefined) waiter.reject(this.#failure);
    else {
      this.#waiters.add(waiter);
      this.onWrite();
      return () => this.#waiters.delete(waiter);
    }
    return forgotten;
  }

  /** A write has begun to wait. */
  onWrite(): void {
    this.#timer ??= setTimer(this.#rule!.onLongWait, EMBEDDING_LIMITS.copyWaitReportMs);
  }

  onStatus(): void {
    if (this.#rule === undefined || this.#failure !== undefined) return;
    const { voters, votersOutgoing } = this.#consensus.status.raft.membership;
    const count = Math.min(voters.length, votersOutgoing.length || Infinity);
    this.#isOpen = count >= this.#rule.votersMin();
    if (this.#isOpen) this.#open();
    else if (this.#rule.holdsProposals) this.#release ??= this.#holdProposals();
  }

  end(failure: ClusterError): void {
    const { code, message } = failure;
    this.#failure = new ClusterError(code, message, { indeterminate: true, cause: failure });
    for (const waiter of this.#takeWaiters()) waiter.reject(this.#failure);
  }

  #open(): void {
    const release = this.#release;
    this.#release = undefined;
    for (const waiter of this.#takeWaiters()) waiter.resolve();
    release?.();
  }

  #takeWaiters(): Waiter<void>[] {
    const waiters = [...this.#waiters];
    this.#waiters.clear();
    clearTimer(this.#timer);
    this.#timer = undefined;
    return waiters;
  }
}
