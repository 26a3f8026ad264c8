/*
 * The time of SQL's date functions. Normally writes use the time of their log entry, and queries the
 * machine's clock. But the log's time follows a step of the clocks only slowly, and one machine's
 * clock may be wrong. Both then use the clock of the majority.
 *
 * A replica whose clock differs from the log's time tells its peers.
 */
import { realTime } from '@bellwether/basics';
import type { Cluster } from '@bellwether/cluster';
import { isOfKind, JSON_KINDS, jsonInMessage, jsonMessage } from '@bellwether/cluster/internal';
import { TIME_LIMITS } from './limits.ts';
import { VERSION } from './machine/commands.ts';

type Node = Pick<Cluster, 'id' | 'status' | 'failure' | 'inspection' | 'lowestVersion'>;

const { clockToleranceMs, clockCheckMs } = TIME_LIMITS;
/** A peer's report, and a sample of the log's time, counts for this many checks. */
const CHECKS_KEPT = 3;

export class DatabaseClock {
  readonly #node: Node;
  readonly #reports = new Map<number, { readonly aheadMs: number; checksLeft: number }>();
  #sampledMs = 0;
  #samples: number[] = [];
  /** The log's time minus the monotonic clock. */
  #offsetMs: number | undefined;
  /** The majority's time minus the log's. */
  #correctionMs = 0;
  #isOwnClockWrong = false;

  /** Runs until the node stops. */
  constructor(node: Node) {
    this.#node = node;
    node.inspection.listen((from, bytes) => this.#onMessage(from, bytes));
    // A status is up to date only after the messages that a blocked event loop has left waiting.
    const check = (): void => {
      if (node.failure === undefined) realTime.setImmediate(() => this.#check());
      else realTime.clearTimeout(timer);
    };
    const timer = realTime.setInterval(check, clockCheckMs).unref();
    this.#check();
  }

  /** Undefined if the time of the log entry is right. */
  get forWrite(): number | undefined {
    return this.#correctionMs === 0 ? undefined : this.#nowMs;
  }

  /** Undefined if this machine's clock is right. */
  get forQuery(): number | undefined {
    const nowMs = this.#nowMs;
    const isWrong = this.#isOwnClockWrong || differs(realTime.wallMs() - nowMs);
    return isWrong ? nowMs : undefined;
  }

  get #nowMs(): number {
    if (this.#offsetMs === undefined) return realTime.wallMs();
    return Math.floor(realTime.nowMs() + this.#offsetMs + this.#correctionMs);
  }

  #check(): void {
    const { timeMs, peers, raft } = this.#node.status;
    if (timeMs === undefined || timeMs === this.#sampledMs || this.#node.failure) return;
    this.#sampledMs = timeMs;
    // A status can only be late.
    this.#samples = [...this.#samples, timeMs - realTime.nowMs()].slice(-CHECKS_KEPT);
    this.#offsetMs = Math.max(...this.#samples);
    const aheadMs = realTime.wallMs() - realTime.nowMs() - this.#offsetMs;
    for (const [id, report] of this.#reports)
      if (report.checksLeft-- === 0) this.#reports.delete(id);
    this.#reports.set(this.#node.id, { aheadMs, checksLeft: 0 });
    const isUsable = this.#node.lowestVersion >= VERSION;
    const reached = peers.filter((it) => it.connected).map((it) => it.nodeId);
    if (isUsable && differs(aheadMs)) for (const id of reached) this.#send(id, aheadMs);
    // A voter that is down leaves the correction as it is.
    const opinions = raft.membership.voters.map(
      (id) => this.#reports.get(id)?.aheadMs ?? (reached.includes(id) ? 0 : this.#correctionMs),
    );
    const majorityMs = isUsable ? medianOf(opinions) : 0;
    this.#correctionMs = differs(majorityMs) ? majorityMs : 0;
    this.#isOwnClockWrong = differs(aheadMs - this.#correctionMs);
  }

  #send(peer: number, aheadMs: number): void {
    this.#node.inspection.sendTo(peer, jsonMessage(JSON_KINDS.clockReport, { aheadMs }));
  }

  #onMessage(from: number, bytes: Uint8Array): void {
    if (!isOfKind(JSON_KINDS.clockReport, bytes)) return;
    const { aheadMs } = jsonInMessage(bytes) as { aheadMs: number };
    this.#reports.set(from, { aheadMs, checksLeft: CHECKS_KEPT });
  }
}

const differs = (differenceMs: number): boolean => Math.abs(differenceMs) > clockToleranceMs;

/** Between two middle values, the one that is closest to 0. */
function medianOf(values: readonly number[]): number {
  const sorted = values.toSorted((a, b) => a - b);
  const low = sorted[(sorted.length - 1) >> 1] ?? 0;
  const high = sorted[sorted.length >> 1] ?? 0;
  return Math.min(Math.max(0, low), high);
}
