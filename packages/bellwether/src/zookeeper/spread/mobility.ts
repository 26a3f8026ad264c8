import type { Coordinator } from '@bellwether/coordination';
import { MOVE_XID, type MoveWish } from '@bellwether/protocol';
import type { Connection } from '../connections/connection.ts';
import { writeHeaderReply } from '../requests/header-reply.ts';

/** What a client stands to lose when it is sent away, the least first. */
export const Stake = {
  /** It goes by itself, between two requests. */
  nothing: 0,
  /** Its program is told of a lost connection. */
  connection: 1,
  /** kazoo drops its watches, and persistent ones miss what happens meanwhile. */
  watches: 2,
  /** The znodes stay, but Curator's leaders step down. */
  ephemerals: 3,
} as const;
export type Stake = (typeof Stake)[keyof typeof Stake];

export function stakeOf(connection: Connection, coordinator: Coordinator): Stake {
  const { offersToMove, restoresWatches, hasLastingWatches } = connection.habits;
  if (offersToMove) return hasLastingWatches ? Stake.watches : Stake.nothing;
  if (coordinator.ephemeralsOf(connection.sessionId).length > 0) return Stake.ephemerals;
  const keepsWatches = restoresWatches && !hasLastingWatches;
  return keepsWatches || coordinator.watches.countOf(connection) === 0
    ? Stake.connection
    : Stake.watches;
}

/** Whether all that it has asked is answered. */
export function isAnswered({ waiting, isHolding }: Connection): boolean {
  return waiting.size === 0 && !isHolding;
}

/** To a client that has offered it, and to no other: they would take it for a reply out of order. */
export function askToMove(connection: Connection, wish: MoveWish): void {
  writeHeaderReply(connection.output, MOVE_XID, 0, wish);
  connection.onReplyWritten();
  connection.flush();
}
