import type { NodeId, RaftNode } from '@bellwether/raft';
import type { Transport } from '../transport/transport.ts';
import { participants } from './members.ts';

interface Observer {
  readonly core: Pick<RaftNode, 'membership'>;
  readonly transport: Pick<Transport, 'isConnected'>;
}

/** Deletes the nodes that have left and disconnected. Each deploy of an application brings new ids. */
export function forgetFormerMembers(
  { core, transport }: Observer,
  ...tables: readonly (Map<NodeId, unknown> | Set<NodeId>)[]
): void {
  const members = participants(core.membership);
  for (const table of tables) {
    for (const id of table.keys()) {
      if (!members.has(id) && !transport.isConnected(id)) table.delete(id);
    }
  }
}
