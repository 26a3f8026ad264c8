import { clearTimer, setTimer, type Timer } from '@bellwether/basics';
import type { Term } from '@bellwether/raft';
import { ClusterError } from '../../shared/errors.ts';
import type { HoldRequest } from '../../shared/messages.ts';
import { processNowMs, SharedHold, termOfToken, type HoldEnd } from '../../shared/leader-hold.ts';
import type { CallOptions } from '../../service/call-timeout.ts';
import { forgotten, type Forget } from '../../service/waiter.ts';

/**
 * A period during which this node is the leader.
 *
 * No process can be sure at every moment that it is the leader: it may be paused or partitioned.
 * Leader work should therefore:
 *
 * 1. stop when `signal` aborts;
 * 2. check `isHeld` before each critical step;
 * 3. change replicated state only through `propose`;
 * 4. pass `fencingToken` to external systems, which must reject a token lower than the highest they
 *    have seen.
 *
 * Only the last two are safe if the process pauses between checking and acting.
 */
export interface LeaderTerm<Command, Result> {
  readonly term: Term;
  /** Higher than that of every earlier leader, and of every earlier run in the same term. */
  readonly fencingToken: number;
  /**
   * Aborts as soon as leadership is in doubt: this node was deposed or stopped, a new term began,
   * or no majority has confirmed it for `timing.silenceMsMin`. If the node turns out to be the
   * leader still, the work restarts in the same term with a higher token. A blocked event loop does
   * not abort it, up to `eventLoopBlockMsMax`.
   */
  readonly signal: AbortSignal;
  /**
   * Up to date even inside synchronous code, where the signal cannot abort. Once false, it stays
   * false and the signal aborts.
   */
  readonly isHeld: boolean;
  /**
   * Like `Cluster.propose`, but the command is executed only if it is ordered in this term.
   *
   * @throws ClusterError LEADERSHIP_LOST if it was not executed because the term has ended
   */
  propose(command: Command, options?: CallOptions): Promise<Result>;
}

export interface LeaderTermOptions extends Omit<HoldRequest, 'memory'> {
  readonly renewHold: (request: HoldRequest | undefined) => void;
  /** The clock of the hold's writer. Default: `processNowMs`. */
  readonly nowMs?: () => number;
}

/** A part of a term during which this node is known to be the leader. */
export class HeldTerm {
  readonly term: Term;
  readonly fencingToken: number;
  readonly controller = new AbortController();
  readonly #hold: SharedHold;

  constructor(hold: SharedHold, fencingToken: number) {
    this.#hold = hold;
    this.term = termOfToken(fencingToken);
    this.fencingToken = fencingToken;
  }

  get isHeld(): boolean {
    const state = this.#hold.read();
    return state.end === undefined && state.fencingToken === this.fencingToken;
  }

  lose(why: string): void {
    const message = `leadership in term ${this.term} may be lost: ${why}`;
    this.controller.abort(new ClusterError('LEADERSHIP_LOST', message));
  }
}

/**
 * Turns the SharedHold into abort signals, for as long as a caller is inside `lead()`. It has its
 * own timer, so a hold also expires when the consensus thread does not run.
 */
export class LeaderTermKeeper {
  readonly #options: LeaderTermOptions;
  /** Undefined unless this node leads and has applied the entries of earlier terms. */
  #ledTerm: Term | undefined;
  #hold: SharedHold | undefined;
  #held: HeldTerm | undefined;
  #wanted = 0;
  #deadline: Timer;
  readonly #waiting = new Set<(held: HeldTerm) => void>();

  constructor(options: LeaderTermOptions) {
    this.#options = options;
  }

  /** @param term the term in which this node is the leader, or undefined */
  onLeadership(term: Term | undefined): void {
    if (term === this.#ledTerm) return;
    this.#ledTerm = term;
    this.#lose(term === undefined ? 'this node was deposed' : 'another term began');
    this.onHoldChanged();
  }

  onHoldChanged(): void {
    clearTimer(this.#deadline);
    const hold = this.#hold;
    if (hold === undefined) return;
    const state = hold.read();
    if (state.end !== undefined) return this.#lose(this.#describe(state.end));
    const { fencingToken, leftMs } = state;
    if (termOfToken(fencingToken) !== this.#ledTerm) return this.#lose('another term began');
    if (this.#held !== undefined && this.#held.fencingToken !== fencingToken) {
      this.#lose(this.#describe('expired'));
      // A listener of the signal may have changed anything.
      return this.onHoldChanged();
    }
    this.#deadline = setTimer(() => this.onHoldChanged(), leftMs);
    if (this.#held === undefined) this.#begin(new HeldTerm(hold, fencingToken));
  }

  /** Keeps the hold renewed until the returned function is called. */
  want(): () => void {
    const { renewHold, holdMs, intervalMs, nowMs = processNowMs } = this.#options;
    this.#wanted += 1;
    if (this.#wanted === 1) {
      this.#hold = new SharedHold(undefined, nowMs);
      renewHold({ memory: this.#hold.memory, holdMs, intervalMs });
    }
    return () => {
      this.#wanted -= 1;
      if (this.#wanted > 0) return;
      renewHold(undefined);
      this.#end('lead() has returned');
    };
  }

  /** Calls back once this node is known to be the leader, which may be immediately. */
  onHeld(callback: (held: HeldTerm) => void): Forget {
    if (this.#held !== undefined) {
      callback(this.#held);
      return forgotten;
    }
    this.#waiting.add(callback);
    return () => this.#waiting.delete(callback);
  }

  stop(): void {
    this.#ledTerm = undefined;
    this.#end('this node was stopped');
  }

  #begin(held: HeldTerm): void {
    this.#held = held;
    const waiting = [...this.#waiting];
    this.#waiting.clear();
    for (const callback of waiting) callback(held);
  }

  #describe(end: HoldEnd): string {
    if (end === 'deposed') return 'this node was deposed';
    if (end === 'disconnected') return 'this node is not connected to a majority';
    return `no majority has confirmed it for ${this.#options.holdMs} ms`;
  }

  #end(why: string): void {
    clearTimer(this.#deadline);
    this.#hold = undefined;
    this.#lose(why);
  }

  #lose(why: string): void {
    const held = this.#held;
    this.#held = undefined;
    held?.lose(why);
  }
}
