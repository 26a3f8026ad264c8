import { MoveWish } from '@bellwether/protocol';
import type { Connection } from '../connections/connection.ts';
import type { SpreadParts } from './client-spread.ts';
import { SPREAD_LIMITS } from './limits.ts';
import { askToMove, isAnswered, stakeOf } from './mobility.ts';

/** Sends clients away because an operator says so: ZooKeeper's `shed_connections`. */
export class Shedding {
  readonly #parts: SpreadParts;
  /** With the time at which each has its turn. */
  readonly #leaving = new Map<Connection, { readonly turnMs: number; isAsked: boolean }>();

  constructor(parts: SpreadParts) {
    this.#parts = parts;
  }

  /**
   * Sends away those who lose the least by it.
   *
   * @returns how many; some take a moment
   */
  shed(percentage: number): number {
    const { sessions, coordinator, stats, options } = this.#parts;
    const staying = sessions.all().filter((connection) => !this.#leaving.has(connection));
    const chosen = staying
      .map((connection) => ({ connection, stake: stakeOf(connection, coordinator) }))
      .sort((a, b) => a.stake - b.stake)
      .slice(0, Math.round((staying.length * percentage) / 100));
    // All at once, their handshakes would wait for each other, and their programs would notice.
    const gapMs = Math.min(SPREAD_LIMITS.shedGapMs, SPREAD_LIMITS.shedMsMax / chosen.length);
    for (const [at, { connection }] of chosen.entries()) {
      const turnMs = options.nowMs() + (connection.habits.offersToMove ? at * gapMs : 0);
      this.#leaving.set(connection, { turnMs, isAsked: false });
    }
    stats.connectionsShed += chosen.length;
    this.tick();
    return chosen.length;
  }

  tick(): void {
    const nowMs = this.#parts.options.nowMs();
    for (const [connection, leave] of this.#leaving) {
      if (!connection.isOpen) this.#leaving.delete(connection);
      else if (nowMs >= leave.turnMs + SPREAD_LIMITS.leaveMsMax) connection.end();
      else if (!connection.habits.offersToMove) {
        if (isAnswered(connection)) connection.end();
      } else if (nowMs >= leave.turnMs && !leave.isAsked) {
        leave.isAsked = true;
        askToMove(connection, MoveWish.now);
      }
    }
  }
}
