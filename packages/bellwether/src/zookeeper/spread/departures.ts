import type { Coordinator } from '@bellwether/coordination';
import type { NodeId } from '@bellwether/raft';
import type { Connection } from '../connections/connection.ts';
import type { LocalSessions } from '../sessions/local-sessions.ts';

/**
 * Remembers which sessions were asked to move, so that none is asked repeatedly. Entries end with
 * their sessions.
 */
export class Departures {
  /** Their connection was closed, and they have not been seen since. */
  readonly #underway = new Set<number>();
  readonly #sent = new Set<number>();
  /** They reconnected here at once, so they know no other address. */
  readonly #bound = new Set<number>();

  maySend(sessionId: number): boolean {
    return !this.#sent.has(sessionId) && !this.#bound.has(sessionId);
  }

  onSent(connection: Connection): void {
    this.#sent.add(connection.sessionId);
    if (!connection.traits.offersToMove) this.#underway.add(connection.sessionId);
  }

  /** A server has joined or returned, so clients that can move may be asked again. */
  onNewServer(): void {
    this.#sent.clear();
  }

  /** Updates where these sessions are connected. */
  look(nodeId: NodeId, { sessions }: Coordinator, local: LocalSessions): void {
    for (const sessionId of this.#underway) {
      const isBack = local.get(sessionId) !== undefined;
      if (isBack) this.#bound.add(sessionId);
      if (isBack || sessions.get(sessionId)?.owner !== nodeId) this.#underway.delete(sessionId);
    }
    for (const ids of [this.#sent, this.#bound]) {
      for (const sessionId of ids) if (!sessions.has(sessionId)) ids.delete(sessionId);
    }
  }
}
