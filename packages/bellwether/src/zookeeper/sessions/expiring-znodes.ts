import type { Leadership } from '@bellwether/cluster';
import type { Consensus } from '@bellwether/cluster/internal';
import { type Coordinator, encodeDeleteMortal, type MortalScan } from '@bellwether/coordination';
import { JuteWriter } from '@bellwether/protocol';
import { SERVER_LIMITS } from '../limits.ts';

/**
 * Removes containers that have lost their last child, and TTL nodes whose time is over
 * (ContainerManager). The leader looks for them from time to time, a slice in each tick, and
 * proposes; what it proposes is judged again where it is applied.
 */
export class ExpiringZnodes {
  readonly #coordinator: Coordinator;
  readonly #consensus: Consensus;
  readonly #nowMs: () => number;
  readonly #timeMs: () => number;
  readonly #intervalMs: number;
  readonly #neverUsedMsMax: number;
  readonly #command = new JuteWriter();
  #isLeading = false;
  #startedMs: number;
  #scan: MortalScan | undefined;

  constructor(
    coordinator: Coordinator,
    consensus: Consensus,
    options: {
      /** Monotonic. */
      readonly nowMs: () => number;
      /** What time it is in the cluster, ms since 1970. */
      readonly timeMs: () => number;
      readonly intervalMs: number;
      /** A container that never had children goes after this long; 0: never. */
      readonly neverUsedMsMax: number;
    },
  ) {
    this.#coordinator = coordinator;
    this.#consensus = consensus;
    this.#nowMs = options.nowMs;
    this.#timeMs = options.timeMs;
    this.#intervalMs = options.intervalMs;
    this.#neverUsedMsMax = options.neverUsedMsMax;
    this.#startedMs = options.nowMs();
  }

  onLeadership(leadership: Leadership): void {
    this.#isLeading = leadership.role === 'leader' && leadership.isServing;
    this.#scan = undefined;
  }

  /** The state is another one. */
  onRestore(): void {
    this.#scan = undefined;
  }

  /** One slice, if it is time for one. */
  tick(): void {
    if (!this.#isLeading) return;
    const nowMs = this.#nowMs();
    if (this.#scan === undefined) {
      if (nowMs - this.#startedMs < this.#intervalMs) return;
      this.#startedMs = nowMs;
      this.#scan = this.#coordinator.scanMortals();
    }
    const { mortalsPerTick } = SERVER_LIMITS;
    for (const path of this.#scan.next(mortalsPerTick, this.#timeMs(), this.#neverUsedMsMax)) {
      this.#command.reset();
      encodeDeleteMortal(this.#command, path, this.#neverUsedMsMax);
      this.#consensus.propose(this.#command.view());
    }
    if (this.#scan.isDone) this.#scan = undefined;
  }
}
