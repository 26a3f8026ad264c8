import { SAMPLE_INTERVAL_SHARE, REPORT_SHARE } from '../limits.ts';
import type { MissedTime } from './missed-time.ts';

type Missed = Pick<MissedTime, 'totalMs' | 'noticedMs'>;

const NOTHING_MISSED: Missed = { totalMs: () => 0, noticedMs: Number.NEGATIVE_INFINITY };

/**
 * Computes the time before which no server can have expired the session, despite process pauses and
 * network or server failures.
 *
 * Replies to reads and pings prove nothing: a partitioned server still answers them while the
 * others expire the session. A write, however, is committed by a quorum. The leader that committed
 * it grants a full timeout from the last client activity that it knew of, and a later leader grants
 * a full timeout afresh. ZooKeeper servers report activity to the leader every half tick, and grant
 * at least two ticks unless minSessionTimeout is lowered. So the leader knew of anything sent on
 * the same connection at least half a tick, and at least a quarter of the timeout, before the
 * write.
 *
 * Stored times include the time that the monotonic clock has missed; arguments do not.
 */
export class SessionSafety {
  readonly #missed: Missed;
  readonly #reportMsMin: () => number;
  /** 0 if the session has never been safe. */
  #untilMs = 0;
  #timeoutMs = 0;
  #paceMs = 0;
  /** Send time of this connection's handshake, which the server checks with the leader. */
  #openedMs = 0;
  /** A sample of send times on this connection, oldest first. */
  #sentMs: number[] = [];
  #judgedMs = 0;

  /** @param reportMsMin lower bound on the assumed delay before the leader learns of activity */
  constructor(missed: Missed = NOTHING_MISSED, reportMsMin = (): number => 0) {
    this.#missed = missed;
    this.#reportMsMin = reportMsMin;
  }

  /** On the runtime's clock; 0 if the session has never been safe. */
  get untilMs(): number {
    return this.#untilMs === 0 ? 0 : this.#untilMs - this.#missed.totalMs();
  }

  /**
   * Records that a session was created or resumed on a new connection.
   *
   * @param paceMs a shorter timeout that the servers grant too, which bounds the delay of reports
   */
  onOpened(
    sentMs: number,
    timeoutMs: number,
    session: 'new' | 'resumed',
    paceMs = timeoutMs,
  ): void {
    const missedMs = this.#missed.totalMs();
    // The machine may have been suspended since the handshake was sent.
    const isDoubtful = sentMs < this.#missed.noticedMs;
    this.#timeoutMs = timeoutMs;
    this.#paceMs = paceMs;
    this.#openedMs = isDoubtful ? Number.NEGATIVE_INFINITY : sentMs + missedMs;
    this.#sentMs = [];
    this.#judgedMs = 0;
    // Creating a session is committed by a quorum.
    if (session === 'new') this.#untilMs = this.#openedMs + timeoutMs;
  }

  onSent(nowMs: number): void {
    const timeMs = nowMs + this.#missed.totalMs();
    const last = this.#sentMs.at(-1) ?? this.#openedMs;
    if (timeMs - last < this.#paceMs * SAMPLE_INTERVAL_SHARE) return;
    this.#sentMs.push(timeMs);
    if (this.#sentMs[0]! < timeMs - 2 * this.#timeoutMs) this.#sentMs.shift();
  }

  /** Records that the write sent at `sentMs` was committed by a quorum. */
  onWriteAnswered(sentMs: number): void {
    if (sentMs < this.#judgedMs) return;
    this.#judgedMs = sentMs + this.#paceMs * SAMPLE_INTERVAL_SHARE;
    const missedMs = this.#missed.totalMs();
    if (sentMs < this.#missed.noticedMs) return;
    const reportMs = Math.max(this.#paceMs * REPORT_SHARE, this.#reportMsMin());
    const reportedMs = sentMs + missedMs - reportMs;
    const knownMs = this.#sentMs.findLast((each) => each <= reportedMs) ?? this.#openedMs;
    this.#untilMs = Math.max(this.#untilMs, knownMs + this.#timeoutMs);
  }

  onLost(): void {
    this.#untilMs = 0;
  }
}
