import { largest } from '../../node/resources/client-buffers.ts';
import { SERVER_LIMITS } from '../limits.ts';
import type { Connection } from './connection.ts';
import { Hold } from './hold.ts';

/** All client connections of this node, and the limits that apply to them together. */
export class ClientConnections {
  readonly #all = new Set<Connection>();
  /** Connections without a session, or closing. Both states have a timeout. */
  readonly #transient = new Set<Connection>();
  /** Connections whose reading is paused, and some that have resumed since. */
  readonly #held = new Set<Connection>();
  #isHolding = false;

  get size(): number {
    return this.#all.size;
  }

  add(connection: Connection): void {
    this.#all.add(connection);
    this.#transient.add(connection);
  }

  onOpen(connection: Connection): void {
    this.#transient.delete(connection);
    if (this.#isHolding) connection.hold(Hold.proposals);
  }

  /** A copy, because connections may close during the iteration. */
  all(): readonly Connection[] {
    return [...this.#all];
  }

  onHeld(connection: Connection): void {
    this.#held.add(connection);
  }

  /**
   * The pings of a paused connection are not read. Calls `touch` for the sessions that count as
   * active anyway.
   */
  touchHeld(touch: (sessionId: number) => void): void {
    for (const connection of this.#held) {
      if (!connection.isHolding || !connection.isOpen) this.#held.delete(connection);
      else if (connection.showsLifeWhileHeld()) touch(connection.sessionId);
    }
  }

  onEnding(connection: Connection, nowMs: number): void {
    connection.transientSinceMs = nowMs;
    this.#transient.add(connection);
  }

  remove(connection: Connection): void {
    this.#all.delete(connection);
    this.#transient.delete(connection);
    this.#held.delete(connection);
  }

  /**
   * Pauses all connections with a session while too much is proposed and not applied. New
   * connections are still read, since they may be diagnostic queries.
   */
  checkProposals(pendingBytes: number): void {
    if (!this.#isHolding && pendingBytes > SERVER_LIMITS.pendingProposalBytesMax) {
      this.#isHolding = true;
      for (const connection of this.#all) {
        if (connection.isOpen) connection.hold(Hold.proposals);
      }
    } else if (this.#isHolding && pendingBytes <= SERVER_LIMITS.pendingProposalBytesResume) {
      this.#isHolding = false;
      for (const connection of this.#all) {
        connection.release(Hold.proposals);
        // Its buffered requests may have exceeded the limit again.
        if (this.#isHolding) return;
      }
    }
  }

  /**
   * Closes the connections that have been without a session, or closing, for too long.
   *
   * @returns the number of those that never opened a session
   */
  sweep(nowMs: number): number {
    let sessionless = 0;
    for (const connection of this.#transient) {
      // Without a leader, a handshake waits until the client gives up.
      if (connection.state === 'handshake') continue;
      const ageMs = nowMs - connection.transientSinceMs;
      if (ageMs <= SERVER_LIMITS.transientMsMax) continue;
      if (connection.state === 'greeting') sessionless += 1;
      connection.destroy();
    }
    return sessionless;
  }

  /**
   * The connections with the most unsent output, as many as needed to bring the total under
   * `bytesMax`. Each connection has its own limit too, but that does not bound their number.
   */
  slowest(bytesMax: number): readonly Connection[] {
    return largest(this.#all, (connection) => connection.unsentBytes, bytesMax);
  }

  /** Stops reading from all clients. */
  holdAll(): void {
    for (const connection of this.#all) connection.hold(Hold.ending);
  }

  /** Closes each connection after its pending replies. */
  endAll(): void {
    for (const connection of this.#all) connection.end();
  }

  destroyAll(): void {
    for (const connection of this.#all) connection.destroy();
  }
}
