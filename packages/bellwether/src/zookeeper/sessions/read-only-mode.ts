import type { Replica } from '../../node/replica.ts';
import type { Connection } from '../connections/connection.ts';

/**
 * ZooKeeper's readonlymode.enabled: an isolated node serves its local state to clients that accept
 * stale reads. They are disconnected once there is a leader, so that they get real sessions.
 */
export class ReadOnlyMode {
  readonly #isAllowed: boolean;
  readonly #replica: Replica;
  readonly #connections = new Set<Connection>();

  constructor(isAllowed: boolean, replica: Replica) {
    this.#isAllowed = isAllowed;
    this.#replica = replica;
  }

  get isActive(): boolean {
    return this.#isAllowed && !this.#replica.isRestoring && this.#replica.isIsolated;
  }

  get isIsolated(): boolean {
    return this.#replica.isIsolated;
  }

  onServing(): void {
    for (const connection of this.#connections) connection.end();
  }

  add(connection: Connection): void {
    this.#connections.add(connection);
  }

  remove(connection: Connection): void {
    this.#connections.delete(connection);
  }

  /** There is no leader to expire these sessions. */
  closeTimedOut(): void {
    const nowMs = this.#replica.options.nowMs();
    for (const connection of this.#connections) {
      if (nowMs - connection.heardMs > connection.sessionTimeoutMs) connection.destroy();
    }
  }
}
