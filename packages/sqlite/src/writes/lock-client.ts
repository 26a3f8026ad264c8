import { realTime } from '@bellwether/basics';
import { type ClusterError, isClusterError } from '@bellwether/cluster';
import { TRANSACTION_LIMITS } from '../limits.ts';
import { ignore, type Node, untimed } from '../replica.ts';
import type { CommandOf } from '../sql/command-codec.ts';
import { isHeldBy, type LockState, UNLOCKED } from '../sql/write-lock.ts';

const { renewMs, turnMs } = TRANSACTION_LIMITS;

/** A holder without a connection is evicted when it has missed this many renewals. */
const MISSED_RENEWALS = 3;

interface Owner {
  /** The answer of another call may have changed. */
  onChange(): void;
  /** A member runs a release without the lock. */
  onRefused(error: ClusterError): void;
}

/** This replica's side of the write lock. Its methods never wait: call them again after a change. */
export class LockClient {
  readonly #node: Node;
  readonly #owner: Owner;
  /** While a request is on its way, the state is about to be outdated. */
  #isAsking = false;
  #isRenewing = false;
  #hasCaughtUp = false;
  #usedSinceMs: number | undefined;
  #timer: NodeJS.Timeout | undefined;

  constructor(node: Node, owner: Owner) {
    this.#node = node;
    this.#owner = owner;
  }

  /** True if no replica wants the lock, so that a write can be proposed at once. */
  get isUnused(): boolean {
    return !this.#isAsking && this.#state.queue.length === 0 && !this.#isBlocked;
  }

  get isWantedByOthers(): boolean {
    return this.#state.queue.some(({ origin }) => origin !== this.#node.cluster.id);
  }

  get isTurnOver(): boolean {
    if (this.#position < 0) this.#usedSinceMs = undefined;
    return this.isWantedByOthers && realTime.nowMs() - (this.#usedSinceMs ?? Infinity) > turnMs;
  }

  /** True if this replica holds the lock. Otherwise it asks for it. */
  hold(leaseMs: number): boolean {
    if (this.#isAsking) return false;
    const own = this.#state.queue[this.#position];
    if (this.#isBlocked || own?.isExclusive !== true || own.leaseMs < leaseMs) {
      this.#ask('joinExclusive', leaseMs);
      return false;
    }
    this.#keepPlace();
    return isHeldBy(this.#state, own.origin);
  }

  /** True if a plain write may be proposed. Otherwise it queues for that. */
  share(): boolean {
    if (this.#isAsking) return false;
    const position = this.#position;
    const ahead = this.#state.queue.slice(0, position < 0 ? undefined : position);
    if (!this.#isBlocked && !ahead.some((place) => place.isExclusive)) return true;
    if (this.#isBlocked || position < 0) this.#ask('joinShared', TRANSACTION_LIMITS.leaseMs);
    else this.#keepPlace();
    return false;
  }

  onUsed(): void {
    this.#usedSinceMs ??= realTime.nowMs();
  }

  /** The log orders it after all that this replica has proposed. */
  leave(): void {
    this.#usedSinceMs = undefined;
    if (this.#isAsking || (this.#position < 0 && !this.#isBlocked)) return;
    this.#ask('leave', 0);
    this.#node.machine.state?.rehearsals.release().catch(ignore);
  }

  get #state(): LockState {
    return this.#node.machine.state?.writer.lock ?? UNLOCKED;
  }

  get #position(): number {
    return this.#state.queue.findIndex(({ origin }) => origin === this.#node.cluster.id);
  }

  get #isBlocked(): boolean {
    const { blocked } = this.#state;
    return blocked.length > 0 && blocked.includes(this.#node.cluster.id);
  }

  /**
   * The others would wait for a holder that has yet to apply its grant. Also, only a current state
   * tells a member with an older release from one that has never run.
   */
  get #mayBeBehind(): boolean {
    const { status, appliedIndex } = this.#node.cluster;
    return !this.#hasCaughtUp || appliedIndex < status.raft.commitIndex;
  }

  #ask(action: CommandOf<'lock'>['action'], value: number): void {
    this.#isAsking = true;
    const onAnswer = (): void => {
      this.#isAsking = false;
      this.#owner.onChange();
    };
    this.#propose(action, value).then(onAnswer, (error: unknown) => {
      const isRefused =
        isClusterError(error, 'VERSION_NOT_SUPPORTED') && action === 'joinExclusive';
      if (isRefused) this.#owner.onRefused(error);
      // The refused transaction may still be proposed in the older form, before the next write.
      if (isRefused || this.#node.cluster.failure !== undefined) realTime.setImmediate(onAnswer);
      else realTime.setTimeout(onAnswer, renewMs);
    });
  }

  async #propose(action: CommandOf<'lock'>['action'], value: number): Promise<void> {
    const { cluster } = this.#node;
    if (action.startsWith('join') && this.#mayBeBehind) {
      await cluster.readBarrier(untimed());
      this.#hasCaughtUp = true;
    }
    const outcome = await cluster.propose({ kind: 'lock', action, value }, untimed());
    if (!outcome.ok) throw outcome.error;
  }

  #keepPlace(): void {
    if (this.#timer !== undefined) return;
    this.#timer = realTime.setTimeout(() => {
      this.#timer = undefined;
      if (this.#position >= 0) this.#renew();
      this.#owner.onChange();
    }, renewMs);
  }

  /**
   * A waiter's entry ends a lease that has run out. Only one is on its way at a time, so a replica
   * that cannot apply the log loses the lock.
   */
  #renew(): void {
    if (this.#isRenewing) return;
    this.#isRenewing = true;
    const { cluster, machine } = this.#node;
    const { queue, renewedMs } = this.#state;
    const holder = queue[0]!.origin;
    const isGone =
      machine.lastEntryMs - renewedMs > MISSED_RENEWALS * renewMs &&
      cluster.status.peers.some(({ nodeId, connected }) => nodeId === holder && !connected);
    const renewed = this.#propose(isGone ? 'evict' : 'renew', holder).catch(ignore);
    void renewed.then(() => (this.#isRenewing = false));
  }
}
