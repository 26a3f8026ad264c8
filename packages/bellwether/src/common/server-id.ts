/*
 * What people call a server, and what the cluster calls the same node. ZooKeeper's servers may be
 * numbered from 0; in the log, on disk and between nodes 0 means "no node". So the highest node id
 * stands for server 0, in every cluster alike. Only what people write and read has the 0;
 * everything else has node ids.
 */
import { NO_NODE, NODE_ID_MAX, type NodeId } from '@bellwether/raft';

const SERVER_0: NodeId = NODE_ID_MAX;

/** The node that people call `serverId`, a whole number from 0 to NODE_ID_MAX. */
export function nodeIdOf(serverId: number): NodeId {
  return serverId === 0 ? SERVER_0 : serverId;
}

/** What people call this node. NO_NODE has no name: see `leaderIdAmong`. */
export function serverIdOf(nodeId: NodeId): number {
  return nodeId === SERVER_0 ? 0 : nodeId;
}

/** A text that names nodes by their ids, for people. */
export function withServerIds(text: string): string {
  return text.replaceAll(String(SERVER_0), '0');
}

/** How reports say that nobody leads: 0, unless a server of these has that number. */
export function noLeaderAmong(nodeIds: readonly NodeId[]): 0 | -1 {
  return nodeIds.includes(SERVER_0) ? -1 : 0;
}

/** A leader, or NO_NODE, in a report on these nodes. */
export function leaderIdAmong(nodeIds: readonly NodeId[], leaderId: NodeId): number {
  return leaderId === NO_NODE ? noLeaderAmong(nodeIds) : serverIdOf(leaderId);
}
