/* Every release words this refusal the same way: the text is part of the protocol. */
import type { NodeId } from '@bellwether/raft';

export const otherNodeRefusal = (meant: NodeId, own: NodeId): string =>
  `node ${meant} was meant, but this is node ${own}`;

/** The node that has answered in place of the dialled one, if that is why a handshake failed. */
export function otherNodeIn(failure: string | undefined): NodeId | undefined {
  const id = /node \d+ was meant, but this is node (\d+)$/.exec(failure ?? '')?.[1];
  return id === undefined ? undefined : Number(id);
}
