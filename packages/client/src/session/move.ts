import { MOVE_XID, MoveWish, SpecialXid } from '@bellwether/protocol';
import type { HostPort } from '../connect-string.ts';
import { MOVE_STEP_MS_MAX, MOVE_STEP_SHARE } from '../limits.ts';
import type { Runtime, Transport } from '../runtime.ts';
import type { WatchRegistry } from '../watches/registry.ts';
import type { Connection } from './connection.ts';
import type { Connector } from './connector.ts';
import type { RequestQueue } from './request-queue.ts';
import { askWord } from './ask-word.ts';
import { cleared } from './timer.ts';

/** In the answer of a server that has room for this client, and has a leader. */
const SERVING = /^Mode: (leader|follower|observer)/m;

/** What a move works with. */
export interface MoveParts {
  readonly runtime: Runtime;
  readonly queue: RequestQueue;
  readonly watches: WatchRegistry;
  readonly connector: Connector;
  /** Gives the connection up without a word to the program. */
  readonly leave: () => void;
  /** The new connection takes so long that the program has to know. */
  readonly onLate: (reason: Error) => void;
}

/**
 * Goes to another server when this one asks for it, so that the program does not notice. It finds one that
 * serves, holds new requests back until those in flight are answered, and connects there. If one of the first two
 * steps fails, it stays.
 */
export class Move {
  readonly #parts: MoveParts;
  #phase: 'away' | 'toOffer' | 'staying' | 'probing' | 'draining' | 'switching' = 'away';
  #connection: Connection | undefined;
  #target: HostPort | undefined;
  #wish: number = MoveWish.ifUnnoticed;
  #stepMs = 0;
  #probe: Transport | undefined;
  #timer: unknown;

  constructor(parts: MoveParts) {
    this.#parts = parts;
  }

  /** The session counts as connected, though its connection is still being made. */
  get isSwitching(): boolean {
    return this.#phase === 'switching';
  }

  /** The session is served over this connection. */
  start(connection: Connection, timeoutMs: number): void {
    this.stop();
    this.#connection = connection;
    this.#stepMs = Math.min(MOVE_STEP_MS_MAX, timeoutMs * MOVE_STEP_SHARE);
    if (this.#parts.connector.hasChoice) this.#phase = 'toOffer';
  }

  stop(): void {
    this.#endStep();
    this.#phase = 'away';
    this.#connection = undefined;
  }

  /** Behind every reply. */
  onReply(xid: number): void {
    if (this.#phase === 'draining') this.#switchIfDrained();
    else if (this.#phase === 'toOffer' && xid !== SpecialXid.auth) this.#offer();
  }

  /** @param wish a `MoveWish`; anything else is a server's answer to the offer, which it took for a ping */
  onAsked(wish: number): void {
    if (wish !== MoveWish.ifUnnoticed && wish !== MoveWish.now) return;
    this.#wish = wish;
    if (this.#phase !== 'staying' || this.#connection === undefined || !this.#mayGo()) return;
    this.#phase = 'probing';
    this.#limitStep(() => this.#stay());
    this.#parts.connector.findOthers(this.#connection.target, (others) => {
      if (this.#phase === 'probing') this.#probeFirst(others);
    });
  }

  /** Not before something was answered: a server that demands a login cuts whoever pings without one. */
  #offer(): void {
    this.#phase = 'staying';
    this.#connection?.output.ping(MOVE_XID);
  }

  /** Persistent watches would miss what happens between the two connections. */
  #mayGo(): boolean {
    return this.#wish === MoveWish.now || !this.#parts.watches.hasLasting;
  }

  #probeFirst([target, ...rest]: readonly HostPort[]): void {
    if (target === undefined) return this.#stay();
    this.#probe?.destroy();
    this.#probe = askWord(this.#parts.runtime, target, 'srvr', (answer) => {
      if (!SERVING.test(answer)) return this.#probeFirst(rest);
      this.#target = target;
      this.#phase = 'draining';
      this.#limitStep(() => this.#stay());
      this.#parts.queue.pause();
      this.#switchIfDrained();
    });
  }

  #switchIfDrained(): void {
    const { queue, connector, leave, onLate } = this.#parts;
    if (queue.inFlightCount > 0) return;
    if (this.#target === undefined || !this.#mayGo()) return this.#stay();
    leave();
    this.#phase = 'switching';
    this.#limitStep(() => {
      this.stop();
      onLate(new Error(`changing servers takes over ${this.#stepMs} ms`));
    });
    connector.moveTo(this.#target);
  }

  #stay(): void {
    this.#endStep();
    this.#phase = 'staying';
    if (this.#connection !== undefined) this.#parts.queue.onConnected(this.#connection.output);
  }

  #limitStep(onTime: () => void): void {
    this.#endStep();
    this.#timer = this.#parts.runtime.setTimer(onTime, this.#stepMs);
  }

  #endStep(): void {
    this.#timer = cleared(this.#parts.runtime, this.#timer);
    this.#probe?.destroy();
    this.#probe = undefined;
  }
}
