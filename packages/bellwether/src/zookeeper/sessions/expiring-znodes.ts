import type { Leadership } from '@bellwether/cluster';
import type { Consensus } from '@bellwether/cluster/internal';
import { type Coordinator, encodeDeleteExpired, type ExpiryScan } from '@bellwether/coordination';
import { JuteWriter } from '@bellwether/protocol';
import { SERVER_LIMITS } from '../limits.ts';

/**
 * Deletes empty containers and expired TTL znodes, like ZooKeeper's ContainerManager. The leader
 * scans periodically, one slice per tick, and proposes the deletions. Each is checked again when it
 * is applied.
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
  #scan: ExpiryScan | undefined;

  constructor(
    coordinator: Coordinator,
    consensus: Consensus,
    options: {
      /** Monotonic. */
      readonly nowMs: () => number;
      /** The cluster's time, in ms since 1970. */
      readonly timeMs: () => number;
      readonly intervalMs: number;
      /** A container that never had children is deleted after this long; 0: never. */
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

  /** The time until a tick may have something to delete. */
  get restMs(): number {
    if (!this.#isLeading || !this.#coordinator.hasExpirable) return Infinity;
    return this.#scan === undefined ? this.#startedMs + this.#intervalMs - this.#nowMs() : 0;
  }

  onLeadership(leadership: Leadership): void {
    this.#isLeading = leadership.role === 'leader' && leadership.isServing;
    this.#scan = undefined;
  }

  onRestore(): void {
    this.#scan = undefined;
  }

  /** Scans one slice, if a scan is due. */
  tick(): void {
    if (!this.#isLeading) return;
    const nowMs = this.#nowMs();
    if (this.#scan === undefined) {
      if (nowMs - this.#startedMs < this.#intervalMs) return;
      this.#startedMs = nowMs;
      this.#scan = this.#coordinator.scanExpirable();
    }
    const { expiryChecksPerTick } = SERVER_LIMITS;
    for (const path of this.#scan.next(expiryChecksPerTick, this.#timeMs(), this.#neverUsedMsMax)) {
      this.#command.reset();
      encodeDeleteExpired(this.#command, path, this.#neverUsedMsMax);
      this.#consensus.propose(this.#command.view());
    }
    if (this.#scan.isDone) this.#scan = undefined;
  }
}
