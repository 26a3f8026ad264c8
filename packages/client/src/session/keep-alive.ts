import { OpCode, SpecialXid } from '@bellwether/protocol';
import { STALL_MS } from '../limits.ts';
import type { HostPort } from '../connect-string.ts';
import type { Runtime } from '../runtime.ts';
import type { Connection } from './connection.ts';
import { Timer } from './timer.ts';

/** A ping is sent after this share of the session timeout without a request. */
const PING_AFTER = 1 / 3;
/** For a client whose holds begin only if a recent request proves that its session will last. */
const PING_AFTER_EAGERLY = 1 / 12;
/** The connection is dead after this share without data; the rest is left for reconnecting. */
const DEAD_AFTER = 2 / 3;
/** Time allowed for reading data that arrived while this process was stalled. */
const RECHECK_MS = 50;

/** Pings the server while the connection is idle, and closes an unresponsive connection. */
export class KeepAlive {
  readonly #runtime: Runtime;
  readonly #onAnswered: (target: HostPort, roundTripMs: number) => void;
  #connection: Connection | undefined;
  #timeoutMs = 0;
  #pingMs = 0;
  readonly #timer: Timer;
  #pingSentMs: number | undefined;
  #resumedMs = -Infinity;

  /** @param onAnswered called when a ping is answered */
  constructor(runtime: Runtime, onAnswered: (target: HostPort, roundTripMs: number) => void) {
    this.#runtime = runtime;
    this.#timer = new Timer(runtime);
    this.#onAnswered = onAnswered;
  }

  /** Send time of the oldest unanswered ping, if there is one. */
  get pingSentMs(): number | undefined {
    return this.#pingSentMs;
  }

  start(connection: Connection, timeoutMs: number, sessionTimeoutMs: number): void {
    const isEager = this.#runtime.lease !== undefined || timeoutMs < sessionTimeoutMs;
    this.#pingMs = timeoutMs * (isEager ? PING_AFTER_EAGERLY : PING_AFTER);
    this.#connection = connection;
    this.#timeoutMs = timeoutMs;
    this.#pingSentMs = undefined;
    this.#schedule(this.#pingMs);
  }

  stop(): void {
    this.#timer.clear();
    this.#connection = undefined;
  }

  /** Pings now, unless a ping is unanswered. */
  ping(): void {
    if (this.#connection === undefined || this.#pingSentMs !== undefined) return;
    this.#ping(this.#connection, this.#runtime.nowMs());
  }

  onPong(): void {
    const sentMs = this.#pingSentMs;
    this.#pingSentMs = undefined;
    const target = this.#connection?.target;
    if (target === undefined || sentMs === undefined) return;
    this.#onAnswered(target, this.#runtime.nowMs() - sentMs);
  }

  readonly #onTime = (lateMs: number): void => {
    const connection = this.#connection;
    if (connection === undefined) return;
    const nowMs = this.#runtime.nowMs();
    // The only server is in this process, and was stalled with it.
    if (lateMs > STALL_MS && this.#runtime.hasOneServer) this.#resumedMs = nowMs;
    const silenceMs = nowMs - Math.max(connection.lastHeardMs, this.#resumedMs);
    const deadMs = this.#timeoutMs * DEAD_AFTER;
    if (silenceMs >= deadMs) {
      // This process was stalled, so the reply may be waiting unread.
      if (lateMs > STALL_MS && silenceMs < this.#timeoutMs) return this.#schedule(RECHECK_MS);
      return connection.close(new Error(`no answer for ${Math.round(silenceMs)} ms`));
    }
    const idleMs = nowMs - connection.lastSentMs;
    const pingMs = this.#pingMs;
    if (idleMs >= pingMs) this.#ping(connection, nowMs);
    this.#schedule(Math.min(idleMs >= pingMs ? pingMs : pingMs - idleMs, deadMs - silenceMs));
  };

  #ping(connection: Connection, nowMs: number): void {
    this.#pingSentMs ??= nowMs;
    connection.output.send(SpecialXid.ping, OpCode.ping);
  }

  #schedule(delayMs: number): void {
    this.#timer.set(this.#onTime, Math.max(1, delayMs));
  }
}
