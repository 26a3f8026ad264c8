import { MoveRequest } from '@bellwether/protocol';
import type { Connection } from '../connections/connection.ts';
import type { SpreadParts } from './client-spread.ts';
import { SPREAD_LIMITS } from './limits.ts';
import { askToMove, isAnswered, stakeOf } from './mobility.ts';

/** Moves clients away at an operator's request: ZooKeeper's `shed_connections`. */
export class Shedding {
  readonly #parts: SpreadParts;
  /** The connections being shed, with the time at which each is asked. */
  readonly #leaving = new Map<
    Connection,
    { readonly turnMs: number; readonly withinMs: number; askMs: number }
  >();

  constructor(parts: SpreadParts) {
    this.#parts = parts;
  }

  /**
   * Sheds the clients for which a move costs least.
   *
   * @param withinMs all are asked within this time, and one that stays is asked again after it
   * @returns their number; some leave only after a moment
   */
  shed(percentage: number, withinMs: number = SPREAD_LIMITS.shedMsMax): number {
    const { sessions, coordinator, stats, options } = this.#parts;
    const staying = sessions.all().filter((connection) => !this.#leaving.has(connection));
    const chosen = staying
      .map((connection) => ({ connection, stake: stakeOf(connection, coordinator) }))
      .sort((a, b) => a.stake - b.stake)
      .slice(0, Math.round((staying.length * percentage) / 100));
    // If all moved at once, their handshakes would queue, and their applications would notice.
    const gapMs = Math.min(SPREAD_LIMITS.shedGapMs, withinMs / chosen.length);
    for (const [at, { connection }] of chosen.entries()) {
      const turnMs = options.nowMs() + (connection.traits.offersToMove ? at * gapMs : 0);
      this.#leaving.set(connection, { turnMs, withinMs, askMs: turnMs });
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
      else if (!connection.traits.offersToMove) {
        if (isAnswered(connection)) connection.end();
      } else if (nowMs >= leave.askMs) {
        leave.askMs = nowMs + leave.withinMs;
        askToMove(connection, MoveRequest.now);
      }
    }
  }
}
