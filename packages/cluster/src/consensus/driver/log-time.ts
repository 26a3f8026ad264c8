import type { Clock } from '../../shared/clock.ts';

/** Rate at which the replicated time is slewed towards the wall clock. */
const CORRECTION = 0.01;
const CHECK_MS = 1000;
/** Shorter gaps are within the precision of the system's uptime. */
const SLEEP_MS_MIN = 2000;

/**
 * The cluster-wide time that stamps commands and expires znodes, in ms since 1970. It advances with
 * elapsed time, across leader changes and wall clock jumps. If the leader's wall clock differs, the
 * time is slewed towards it by 1%, so a TTL of an hour is off by at most 36 seconds. It is set from
 * a wall clock only if no node knows it, because all have just started.
 */
export class LogTime {
  readonly #clock: Clock;
  /** Offset from the machine's monotonic clock. */
  #offsetMs: number;
  /** True once this is the cluster's time, not only this node's. */
  #isShared = false;
  #checkedMs: number;
  #upMs: number;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#checkedMs = clock.nowMs();
    this.#upMs = this.#up();
    this.#offsetMs = clock.wallMs() - this.#checkedMs;
  }

  /** The cluster time; undefined while this node has only its own clock. */
  get sharedMs(): number | undefined {
    return this.#isShared ? Math.floor(this.#nowMs) : undefined;
  }

  /** Returns a timestamp. Jumps forward to `newestMs`, the latest in the log, if that is later. */
  after(newestMs: number): number {
    const nowMs = this.#nowMs;
    if (newestMs > nowMs) this.#offsetMs += newestMs - nowMs;
    return Math.floor(this.#nowMs);
  }

  /**
   * Adopts the leader's time always, and another peer's only if this node does not know the time.
   */
  onHeard(timeMs: number | undefined, from: 'leader' | 'peer'): void {
    if (timeMs === undefined || (from === 'peer' && this.#isShared)) return;
    this.#offsetMs = timeMs - this.#clock.nowMs();
    this.#isShared = true;
  }

  tick(role: 'leader' | 'other'): void {
    if (role === 'leader') this.#isShared = true;
    const nowMs = this.#clock.nowMs();
    const passedMs = nowMs - this.#checkedMs;
    if (passedMs < CHECK_MS) return;
    this.#checkedMs = nowMs;
    this.#addSleep(passedMs);
    if (role === 'leader') this.#correct(passedMs * CORRECTION);
  }

  get #nowMs(): number {
    return this.#clock.nowMs() + this.#offsetMs;
  }

  /** The monotonic clock stands still while a machine is suspended. */
  #addSleep(passedMs: number): void {
    const upMs = this.#up();
    const sleptMs = upMs - this.#upMs - passedMs;
    this.#upMs = upMs;
    if (sleptMs >= SLEEP_MS_MIN) this.#offsetMs += sleptMs;
  }

  #correct(stepMs: number): void {
    const wrongByMs = this.#clock.wallMs() - this.#nowMs;
    this.#offsetMs += Math.min(Math.max(wrongByMs, -stepMs), stepMs);
  }

  #up(): number {
    return this.#clock.upMs?.() ?? this.#clock.nowMs();
  }
}
