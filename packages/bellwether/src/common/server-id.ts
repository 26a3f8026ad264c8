/*
 * Users see server ids; the cluster uses node ids. ZooKeeper's servers may be numbered from 0, but
 * in the log, on disk and between nodes 0 means "no node". Server 0 is therefore represented by the
 * highest node id, in every cluster. Only input and output use the 0.
 */
import { NO_NODE, NODE_ID_MAX, type NodeId } from '@bellwether/raft';
import { Refusal } from './refusal.ts';

const SERVER_0: NodeId = NODE_ID_MAX;

/** A configuration may name server 0 by its node id. A request may not: it could mean a new node. */
export const isReservedId = (serverId: unknown): boolean => serverId === SERVER_0;

export const RESERVED_ID = `id ${SERVER_0} is reserved for server 0`;

/** Like `nodeIdOf`, for the id in a request. @throws Refusal */
export function requestedNodeId(serverId: number): NodeId {
  if (isReservedId(serverId)) throw new Refusal(400, `${RESERVED_ID}: use 0, or a lower id`);
  return nodeIdOf(serverId);
}

/** Converts a server id, from 0 to NODE_ID_MAX, to a node id. */
export function nodeIdOf(serverId: number): NodeId {
  return serverId === 0 ? SERVER_0 : serverId;
}

/** Converts a node id to a server id. For NO_NODE, use `leaderIdAmong`. */
export function serverIdOf(nodeId: NodeId): number {
  return nodeId === SERVER_0 ? 0 : nodeId;
}

/** Replaces node ids in a message with server ids. */
export function withServerIds(text: string): string {
  return text.replaceAll(new RegExp(`\\b${SERVER_0}\\b`, 'g'), '0');
}

/** The id that reports use for "no leader": 0, or -1 if there is a server 0. */
export function noLeaderAmong(nodeIds: readonly NodeId[]): 0 | -1 {
  return nodeIds.includes(SERVER_0) ? -1 : 0;
}

/** The id that reports show for a leader, or for NO_NODE. */
export function leaderIdAmong(nodeIds: readonly NodeId[], leaderId: NodeId): number {
  return leaderId === NO_NODE ? noLeaderAmong(nodeIds) : serverIdOf(leaderId);
}
