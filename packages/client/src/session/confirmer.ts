import { CONFIRM_INTERVAL_SHARE, CONFIRM_TIMEOUT_SHARE, STALL_MS } from '../limits.ts';
import { confirmOperation } from '../operations/catalogue.ts';
import type { Runtime } from '../runtime.ts';
import { submitOwn, type SessionRequest } from './request.ts';
import { Timer } from './timer.ts';

/** Time allowed for reading data that arrived while this process was stalled. */
const RECHECK_MS = 50;
/** Intervals between a caller's confirmation and the next periodic one. */
const POSTPONEMENT = 1.1;

/** The parts of a session that the confirmer uses. */
export interface Watched {
  readonly timeoutMs: number;
  readonly paceMs: number;
  readonly state: string;
  submit(request: SessionRequest): void;
  /** Drops the connection and continues with another server, if there is one. */
  leaveServer(reason: Error): void;
}

/**
 * Confirms with a quorum that the session is alive, either once or several times per session
 * timeout. A server that does not reply may be dead, or partitioned from the others, which would
 * expire the session; the client then switches servers.
 */
export class SessionConfirmer {
  readonly #runtime: Runtime;
  readonly #session: Watched;
  #keepers = 0;
  /** Start of the wait for the pending confirmation. */
  #askedMs: number | undefined;
  readonly #timer: Timer;

  constructor(runtime: Runtime, session: Watched) {
    this.#runtime = runtime;
    this.#timer = new Timer(runtime);
    this.#session = session;
  }

  /** Confirms once, waiting up to the session timeout. */
  confirm(): Promise<void> {
    // With one server, the periodic ones detect nothing, so a caller at their pace replaces them.
    if (this.#keepers > 0 && this.#runtime.hasOneServer) {
      this.#schedule(this.#session.paceMs * CONFIRM_INTERVAL_SHARE * POSTPONEMENT);
    }
    return this.#submit();
  }

  #submit(): Promise<void> {
    const session = this.#session;
    return submitOwn(session, confirmOperation, null, this.#runtime.nowMs() + session.timeoutMs);
  }

  /** Starts periodic confirmation. Returns an idempotent function that stops it. */
  keep(): () => void {
    let isKept = true;
    this.#keepers++;
    if (this.#keepers === 1) this.#schedule();
    return () => {
      if (!isKept) return;
      isKept = false;
      this.#keepers--;
      if (this.#keepers === 0) this.stop();
    };
  }

  /** Confirms immediately on a new connection. */
  onConnected(): void {
    if (this.#keepers === 0) return;
    if (this.#askedMs !== undefined) this.#askedMs = this.#runtime.nowMs();
    this.#confirmSoon();
    this.#schedule();
  }

  stop(): void {
    this.#timer.clear();
  }

  #schedule(delayMs = this.#session.paceMs * CONFIRM_INTERVAL_SHARE): void {
    this.#timer.set((lateMs) => this.#onTime(lateMs), delayMs);
  }

  #onTime(lateMs: number): void {
    const waitedMs = this.#askedMs === undefined ? 0 : this.#runtime.nowMs() - this.#askedMs;
    const limitMs = this.#session.paceMs * CONFIRM_TIMEOUT_SHARE;
    if (this.#session.state !== 'connected' || waitedMs === 0) {
      this.#confirmSoon();
      return this.#schedule();
    }
    if (waitedMs < limitMs) return this.#schedule(Math.max(1, limitMs - waitedMs));
    // This process was stalled, so the reply may be waiting unread.
    if (lateMs > STALL_MS) return this.#schedule(RECHECK_MS);
    this.#schedule();
    if (this.#runtime.hasOneServer) return;
    const reason = new Error(`no quorum has answered for ${Math.round(waitedMs)} ms`);
    this.#session.leaveServer(reason);
  }

  /** Sends a confirmation if connected and none is pending. */
  #confirmSoon(): void {
    if (this.#session.state !== 'connected' || this.#askedMs !== undefined) return;
    this.#askedMs = this.#runtime.nowMs();
    const end = (): void => void (this.#askedMs = undefined);
    this.#submit().then(end, end);
  }
}
