import { ROUTING_LIMITS } from './limits.ts';
import type { RoutingNode } from './routing-node.ts';

/** Decides when a direct link may be used again. A link that keeps failing waits ever longer. */
export class LinkRecovery {
  readonly #node: Pick<RoutingNode, 'tick' | 'ticks'>;
  #waitMs: number = ROUTING_LIMITS.recoveryMsMin;
  #badTick = 0;
  /** When the link was last put back into use. */
  #usedTick = -Infinity;

  constructor(node: Pick<RoutingNode, 'tick' | 'ticks'>) {
    this.#node = node;
  }

  get isRecovered(): boolean {
    return this.#node.tick - this.#badTick >= this.#node.ticks.of(this.#waitMs);
  }

  /** A relay has taken over from the link. */
  onFailed(): void {
    const { recoveryMsMin, recoveryMsMax } = ROUTING_LIMITS;
    const { tick, ticks } = this.#node;
    const isRelapse = tick - this.#usedTick < ticks.of(recoveryMsMax);
    this.#waitMs = Math.min(
      Math.max(recoveryMsMin, isRelapse ? 2 * this.#waitMs : 0),
      recoveryMsMax,
    );
    this.#usedTick = -Infinity;
    this.onBad();
  }

  /** A relay has connected a new process first. The link has not failed, so it need not wait. */
  onUntried(): void {
    this.#waitMs = 0;
  }

  /** The link is closed, or lags behind the relay. */
  onBad(): void {
    this.#badTick = this.#node.tick;
  }

  /** The link has taken over from a relay. */
  onUsed(): void {
    this.#usedTick = this.#node.tick;
  }
}
