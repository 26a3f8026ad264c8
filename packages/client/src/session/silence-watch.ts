import type { HostPort } from '../connect-string.ts';
import {
  FAILOVER_ROUND_TRIPS_MIN,
  IDLE_SHARE,
  PATIENCE_MAX,
  PING_SHARE,
  PROBE_SHARE,
  REPLY_SHARE,
  RETRY_SHARE,
  SEARCH_GROWTH,
  SEARCH_SHARE,
  SLOW_LINK_BYTES_PER_MS,
} from '../limits.ts';
import type { Connection } from './connection.ts';
import { Prober } from './prober.ts';
import type { SessionParts } from './session-parts.ts';

/**
 * Replaces a server that is frozen or silently cut off, independently of the session timeout.
 * Leaving fails the writes in flight, so it takes three steps, and any data from the server ends
 * them:
 *
 * 1. A reply is late: ping the server.
 * 2. The ping is late: hold back new requests, and search for another server that is serving.
 * 3. One is found, so the client's own network works: probe the silent server on a second
 *    connection, and leave if that is late too. A ping can be stuck behind a large request or a
 *    lost packet, and ZooKeeper answers it only after earlier writes.
 *
 * Each step's time counts from the previous step, so a stall of this process is not blamed on the
 * server. The servers order the move: they reject writes from the old connection once the session
 * has been resumed elsewhere.
 */
export class SilenceWatch {
  readonly #parts: SessionParts;
  readonly #prober: Prober;
  #connection: Connection | undefined;
  /** False during the handshake and the login, when a ping is not allowed. */
  #isOpen = false;
  /** Start of the silence that the steps are checking; undefined if they are not running. */
  #suspectedMs: number | undefined;
  /** The last time that the server answered a probe instead of this connection. */
  #probedMs = 0;
  /** Multiplies all times. Doubles with each such answer, to spare an overloaded server. */
  #patience = 1;
  /** The lowest on this connection, which excludes the stalls of both sides. */
  #roundTripMs = Number.POSITIVE_INFINITY;

  constructor(parts: SessionParts) {
    this.#parts = parts;
    this.#prober = new Prober(parts.runtime);
  }

  /** Called when a server is dialled. */
  start(connection: Connection): void {
    const { failoverTimeoutMs, runtime } = this.#parts;
    if (failoverTimeoutMs === Number.POSITIVE_INFINITY || runtime.hasOneServer === true) return;
    this.#connection = connection;
    this.#isOpen = false;
    this.#patience = 1;
    this.#roundTripMs = Number.POSITIVE_INFINITY;
    this.onSent();
  }

  /** Called when the connection starts serving the session. */
  onOpen(): void {
    this.#isOpen = true;
  }

  stop(): void {
    this.#endSteps();
    this.#connection = undefined;
  }

  /** Starts the timer, which does not run while the client expects nothing from the server. */
  onSent(): void {
    if (this.#prober.timer.isSet || this.#connection === undefined) return;
    if (this.#parts.hosts.targets.length > 1) this.#checkIn(this.#timeMs(REPLY_SHARE));
  }

  onHeard(): void {
    this.#patience = 1;
    if (this.#suspectedMs !== undefined) this.#onAlive();
  }

  onRoundTrip(roundTripMs: number): void {
    if (roundTripMs < this.#roundTripMs) this.#roundTripMs = roundTripMs;
  }

  readonly #check = (): void => {
    const { runtime, watches, keepAlive } = this.#parts;
    const connection = this.#connection;
    if (connection === undefined) return;
    const heardMs = Math.max(connection.lastHeardMs, this.#probedMs);
    const awaitedMs = this.#awaitedSinceMs(connection);
    if (awaitedMs === undefined && watches.count === 0) return;
    const sinceMs = Math.max(heardMs, awaitedMs ?? 0);
    const allowedMs = this.#timeMs(awaitedMs === undefined ? IDLE_SHARE : REPLY_SHARE);
    const leftMs = sinceMs + allowedMs - runtime.nowMs();
    // A request may be sent at any time, and its reply is due sooner than the idle ping.
    if (leftMs > 0) return this.#checkIn(Math.min(leftMs, this.#timeMs(REPLY_SHARE)));
    if (awaitedMs === undefined) {
      keepAlive.ping();
      return this.#checkIn(this.#timeMs(REPLY_SHARE));
    }
    this.#suspectedMs = sinceMs;
    if (this.#isOpen) keepAlive.ping();
    this.#stepIn(this.#timeMs(PING_SHARE), () => this.#searchOthers(connection, 1));
  };

  /** Returns the send time of the oldest message that awaits a reply, if there is one. */
  #awaitedSinceMs(connection: Connection): number | undefined {
    const { runtime, queue, keepAlive } = this.#parts;
    // A slow DNS lookup is not the server's fault, and probes would only add lookups.
    if (connection.isLookingUp) return runtime.nowMs();
    if (!this.#isOpen) return connection.dialledMs;
    const requestMs = queue.oldestSentMs;
    const pingMs = keepAlive.pingSentMs;
    if (requestMs === undefined || pingMs === undefined) return requestMs ?? pingMs;
    return Math.min(requestMs, pingMs);
  }

  /** Repeats with a growing interval, because the others may be electing a leader. */
  #searchOthers(connection: Connection, backoff: number): void {
    const { hosts, queue, zxids, runtime } = this.#parts;
    queue.pause('silence');
    const next = Math.min(backoff * SEARCH_GROWTH, PATIENCE_MAX);
    const again = (): void => this.#searchOthers(connection, next);
    this.#stepIn(this.#timeMs(SEARCH_SHARE) * backoff, again);
    const beganMs = runtime.nowMs();
    this.#prober.search(hosts.replacementsFor(connection.target), (found) => {
      if (found === undefined) return this.#stepIn(this.#timeMs(RETRY_SHARE) * backoff, again);
      // Nothing can have delayed a lone ping, and leaving fails no request.
      const isPingAlone = this.#isOpen && queue.inFlightCount === 0 && !zxids.isRestoring;
      if (isPingAlone && backoff === 1) this.#leaveFor(found);
      else this.#probeServer(connection, found, runtime.nowMs() - beganMs);
    });
  }

  #probeServer({ target }: Connection, successor: HostPort, searchMs: number): void {
    // On a slow link, the client's own requests delay the probe, or make a router drop it.
    // The search has passed the same queue, so it is the measure of a round trip.
    const uploadMs = this.#parts.queue.inFlightBytes / SLOW_LINK_BYTES_PER_MS;
    const queuedMs = Math.min(uploadMs, searchMs * FAILOVER_ROUND_TRIPS_MIN);
    this.#stepIn(Math.max(this.#timeMs(PROBE_SHARE), queuedMs), () => this.#leaveFor(successor));
    this.#prober.ask(target, 'srvr', (answer) => {
      if (answer === undefined) return;
      this.#probedMs = this.#parts.runtime.nowMs();
      this.#patience = Math.min(this.#patience * 2, PATIENCE_MAX);
      this.#onAlive();
    });
  }

  #leaveFor(successor: HostPort): void {
    const { runtime, leaveFor } = this.#parts;
    const silentMs = Math.round(runtime.nowMs() - (this.#suspectedMs ?? 0));
    leaveFor(successor, new Error(`no answer for ${silentMs} ms, while another server is serving`));
  }

  #onAlive(): void {
    this.#endSteps();
    this.onSent();
    this.#parts.queue.resume('silence');
  }

  #endSteps(): void {
    this.#suspectedMs = undefined;
    this.#prober.stop();
  }

  #checkIn(delayMs: number): void {
    this.#prober.timer.set(this.#check, Math.max(1, delayMs));
  }

  /**
   * Takes the step after pending input has been read. If this process stalls meanwhile, the server
   * gets the time once more.
   */
  #stepIn(delayMs: number, step: () => void): void {
    const { timer } = this.#prober;
    timer.set((lateMs) => timer.set(step, lateMs > delayMs / 4 ? delayMs : 1), delayMs);
  }

  #timeMs(share: number): number {
    const roundTripMs = Number.isFinite(this.#roundTripMs) ? this.#roundTripMs : 0;
    const totalMs = Math.max(this.#parts.failoverTimeoutMs, roundTripMs * FAILOVER_ROUND_TRIPS_MIN);
    return totalMs * share * this.#patience;
  }
}
