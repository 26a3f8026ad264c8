/*
 * The time of SQL's date functions. Normally writes use the time of their log entry, and queries the
 * machine's clock. But the log's time follows a step of the clocks only slowly, and one machine's
 * clock may be wrong. Both then use the clock of the majority.
 *
 * A replica whose clock differs from the log's time tells its peers, and one that starts asks them.
 *
 * In an application, its time takes the place of both the machine's clock and the majority's. The
 * reports then only lead the replicas of releases up to 0.4.0 to that time.
 */
import { realTime, sleep } from '@bellwether/basics';
import type { Cluster } from '@bellwether/cluster';
import { isOfKind, JSON_KINDS, jsonInMessage, jsonMessage } from '@bellwether/cluster/internal';
import { TIME_LIMITS } from './limits.ts';
import { TIMED_VERSION } from './machine/commands.ts';

type Node = Pick<Cluster, 'id' | 'status' | 'failure' | 'inspection' | 'lowestVersion'>;

const { clockToleranceMs, clockCheckMs } = TIME_LIMITS;
/** A peer's report, and a sample of the log's time, counts for this many checks. */
const CHECKS_KEPT = 3;

/** A start waits this long for the peers' reports, if nothing suggests that they matter. */
const USUAL_WAIT_MS = 50;
const POLL_MS = 5;

/** The body of a `clockReport` message. Both times are relative to the log's. */
interface Report {
  readonly aheadMs: number;
  readonly correctionMs: number;
  readonly isAsking: boolean;
}

export class DatabaseClock {
  readonly #node: Node;
  readonly #appMs: (() => number) | undefined;
  readonly #reports = new Map<number, Report & { checksLeft: number }>();
  #sampledMs = 0;
  #samples: number[] = [];
  /** The log's time minus the monotonic clock. */
  #offsetMs: number | undefined;
  /** The majority's time minus the log's. */
  #correctionMs = 0;
  #isOwnClockWrong = false;

  /** Runs until the node stops. @param appMs returns the application's time */
  constructor(node: Node, appMs?: () => number) {
    this.#appMs = appMs;
    this.#node = node;
    node.inspection.listen((from, bytes) => this.#onMessage(from, bytes));
    // A status is up to date only after the messages that a blocked event loop has left waiting.
    const check = (): void => {
      if (node.failure === undefined) realTime.setImmediate(() => this.#check());
      else realTime.clearTimeout(timer);
    };
    const timer = realTime.setInterval(check, clockCheckMs).unref();
  }

  /** Resolves once the peers that are up have reported, or after a second at most. */
  async settle(): Promise<void> {
    const beganMs = realTime.nowMs();
    for (;;) {
      this.#decide();
      const silent = this.#reached.filter((id) => !this.#reports.has(id));
      const isSuspect =
        differs(this.#aheadMs) || [...this.#reports.values()].some((it) => differs(it.aheadMs));
      if (silent.length === 0 && (this.#isUsable || !isSuspect)) return;
      if (realTime.nowMs() - beganMs > (isSuspect ? clockCheckMs : USUAL_WAIT_MS)) return;
      this.#send(silent, 'asking');
      await sleep(POLL_MS);
    }
  }

  /** Undefined if the time of the log entry is right. */
  get forWrite(): number | undefined {
    const isWrong = this.#appMs
      ? differs(this.#aheadMs) && this.#isUsable
      : this.#correctionMs !== 0;
    return isWrong ? this.#nowMs : undefined;
  }

  /** Undefined if this machine's clock is right. */
  get forQuery(): number | undefined {
    const nowMs = this.#nowMs;
    const isWrong = this.#isOwnClockWrong || differs(realTime.wallMs() - nowMs);
    return isWrong ? nowMs : undefined;
  }

  get #nowMs(): number {
    return Math.floor(this.#appMs?.() ?? this.#logMs + this.#correctionMs);
  }

  get #logMs(): number {
    return this.#offsetMs === undefined ? realTime.wallMs() : realTime.nowMs() + this.#offsetMs;
  }

  get #aheadMs(): number {
    return Math.round((this.#appMs?.() ?? realTime.wallMs()) - this.#logMs);
  }

  /** Version 1 cannot read a write that carries its time. */
  get #isUsable(): boolean {
    return this.#node.lowestVersion >= TIMED_VERSION;
  }

  get #reached(): readonly number[] {
    return this.#node.status.peers.filter((it) => it.connected).map((it) => it.nodeId);
  }

  #check(): void {
    if (this.#node.failure !== undefined) return;
    for (const [id, report] of this.#reports) {
      if (report.checksLeft-- === 0) this.#reports.delete(id);
    }
    this.#sample();
    this.#decide();
    if (differs(this.#aheadMs) || this.#correctionMs !== 0) this.#send(this.#reached, 'asking');
  }

  #sample(): void {
    const { timeMs } = this.#node.status;
    if (timeMs === undefined || timeMs === this.#sampledMs) return;
    this.#sampledMs = timeMs;
    // A status can only be late.
    this.#samples = [...this.#samples, timeMs - realTime.nowMs()].slice(-CHECKS_KEPT);
    this.#offsetMs = Math.max(...this.#samples);
  }

  #decide(): void {
    if (this.#offsetMs === undefined) this.#sample();
    if (this.#offsetMs === undefined) return;
    const aheadMs = this.#aheadMs;
    const known = [this.#correctionMs, ...[...this.#reports.values()].map((it) => it.correctionMs)];
    // All report while there is a correction. A silent voter, or a tie, leaves the correction as it is.
    const formerMs = known.find((it) => it !== 0) ?? 0;
    const opinionOf = (id: number): number =>
      id === this.#node.id ? aheadMs : (this.#reports.get(id)?.aheadMs ?? formerMs);
    const { voters } = this.#node.status.raft.membership;
    const majorityMs = this.#appMs ? aheadMs : medianOf(voters.map(opinionOf), formerMs);
    this.#correctionMs = this.#isUsable && differs(majorityMs) ? majorityMs : 0;
    this.#isOwnClockWrong = differs(aheadMs - this.#correctionMs);
  }

  #send(peers: readonly number[], why: 'asking' | 'telling'): void {
    if (this.#offsetMs === undefined) return;
    const report: Report = {
      aheadMs: this.#aheadMs,
      correctionMs: this.#correctionMs,
      isAsking: why === 'asking',
    };
    for (const id of peers)
      this.#node.inspection.sendTo(id, jsonMessage(JSON_KINDS.clockReport, report));
  }

  #onMessage(from: number, bytes: Uint8Array): void {
    if (!isOfKind(JSON_KINDS.clockReport, bytes)) return;
    const report = jsonInMessage(bytes) as Report;
    this.#reports.set(from, { ...report, checksLeft: CHECKS_KEPT });
    this.#decide();
    if (report.isAsking) this.#send([from], 'telling');
  }
}

const differs = (differenceMs: number): boolean => Math.abs(differenceMs) > clockToleranceMs;

/** Between two middle values, the one that is closest to `preferred`. */
function medianOf(values: readonly number[], preferred: number): number {
  const sorted = values.toSorted((a, b) => a - b);
  const low = sorted[(sorted.length - 1) >> 1] ?? 0;
  const high = sorted[sorted.length >> 1] ?? 0;
  return Math.min(Math.max(preferred, low), high);
}
