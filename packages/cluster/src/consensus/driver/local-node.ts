import type { NodeId, RaftNode } from '@bellwether/raft';
import type { Transport } from '../../shared/transport/transport.ts';

/**
 * This node, for the parts of the driver that talk to peers. The transport is created after those
 * parts, so they must not read `transport` in a constructor.
 */
export interface LocalNode {
  readonly id: NodeId;
  readonly core: RaftNode;
  readonly transport: Transport;
}
