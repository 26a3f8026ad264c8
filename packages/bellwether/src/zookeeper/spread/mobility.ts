import type { Coordinator } from '@bellwether/coordination';
import { MOVE_XID, type MoveRequest } from '@bellwether/protocol';
import type { Connection } from '../connections/connection.ts';
import { writeHeaderReply } from '../requests/header-reply.ts';

/** The cost of a move to a client, lowest first. */
export const Stake = {
  /** It moves on request, between two of its own requests. */
  nothing: 0,
  /** Its application sees a lost connection. */
  connection: 1,
  /** kazoo drops its watches, and persistent watches miss the events in between. */
  watches: 2,
  /** The znodes stay, but Curator's leaders step down. */
  ephemerals: 3,
} as const;
export type Stake = (typeof Stake)[keyof typeof Stake];

export function stakeOf(connection: Connection, coordinator: Coordinator): Stake {
  const { offersToMove, restoresWatches, hasPersistentWatches } = connection.traits;
  if (offersToMove) return hasPersistentWatches ? Stake.watches : Stake.nothing;
  if (coordinator.ephemeralsOf(connection.sessionId).length > 0) return Stake.ephemerals;
  const keepsWatches = restoresWatches && !hasPersistentWatches;
  return keepsWatches || coordinator.watches.countOf(connection) === 0
    ? Stake.connection
    : Stake.watches;
}

/** Whether the connection has no outstanding requests. */
export function isAnswered({ waiting, isHolding }: Connection): boolean {
  return waiting.size === 0 && !isHolding;
}

/** Only for a client that has opted in: any other would treat this as an out-of-order reply. */
export function askToMove(connection: Connection, wish: MoveRequest): void {
  writeHeaderReply(connection.output, MOVE_XID, 0, wish);
  connection.onReplyWritten();
  connection.flush();
}
