import type { Coordinator } from '@bellwether/coordination';
import type { NodeId } from '@bellwether/raft';
import type { Connection } from '../connections/connection.ts';
import type { LocalSessions } from '../sessions/local-sessions.ts';

/** Who was sent away and what came of it, so that nobody is pestered. One entry for a session that lives. */
export class Departures {
  /** Their connection was closed, and they have not been seen since. */
  readonly #underway = new Set<number>();
  readonly #sent = new Set<number>();
  /** Their connection was closed, and they came straight back: they know no other address. */
  readonly #bound = new Set<number>();

  maySend(sessionId: number): boolean {
    return !this.#sent.has(sessionId) && !this.#bound.has(sessionId);
  }

  onSent(connection: Connection): void {
    this.#sent.add(connection.sessionId);
    if (!connection.habits.offersToMove) this.#underway.add(connection.sessionId);
  }

  /** A server has come, or come back: that is a new reason to go, for those who can. */
  onNewServer(): void {
    this.#sent.clear();
  }

  /** Looks where they are now. */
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
