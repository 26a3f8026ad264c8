import type { NodeStatus } from '@bellwether/cluster';
import { type GroupRecord, livesOn } from '@bellwether/cluster/internal';
import { NO_NODE } from '@bellwether/raft';
import { serverIdOf, withServerIds } from '../../common/server-id.ts';
import type { GroupFigures } from '../../zookeeper/reports/server-report.ts';
import { doorsOf } from './group-ports.ts';
import type { GroupServer } from './group-replica.ts';

/** A group as one node sees it. What only a replica knows is null on a node that has none. */
export type GroupReport = {
  readonly name: string;
  /** Where it lives, or is moving to. */
  readonly nodes: readonly number[];
  /** For its clients: host:port,host:port. */
  readonly servers: string;
  readonly state: 'serving' | 'moving' | 'noLeader' | 'noPort' | 'opening' | 'elsewhere';
  readonly leader: number | null;
  readonly sessions: number | null;
  /** What a repair of its data on this node is doing, or waits for; absent without one. */
  readonly repair?: string;
};

interface Node {
  readonly status: NodeStatus;
  readonly clientPort: number;
}

export function reportOf(
  group: GroupRecord,
  node: Node,
  server: GroupServer | undefined,
): GroupReport {
  const all = doorsOf(node.status, node.clientPort);
  const members = all.filter(({ id }) => group.nodes?.includes(id) ?? true);
  const servers = members.map(({ host, clientPort }) => {
    return `${host.includes(':') ? `[${host}]` : host}:${clientPort + (group.portOffset ?? 0)}`;
  });
  const voters = members.filter(({ role }) => role === 'voter').map(({ id }) => id);
  const leaderId = server?.service.leadership.leaderId ?? NO_NODE;
  const away = group.leaving === undefined ? 'elsewhere' : 'moving';
  const repair = server?.options.consensus.status.repair;
  const without = livesOn(group, node.status.raft.id) ? 'opening' : away;
  return {
    name: group.name,
    nodes: members.map(({ id }) => serverIdOf(id)),
    servers: servers.join(','),
    state: server === undefined ? without : stateOf(server, voters),
    leader: leaderId === NO_NODE ? null : serverIdOf(leaderId),
    sessions: server?.service.coordinator.sessions.size ?? null,
    ...(repair && { repair: withServerIds(repair.message) }),
  };
}

/** `server`: undefined while the group is being opened. */
export function figuresOf(name: string, server: GroupServer | undefined): GroupFigures {
  if (server === undefined)
    return { name, isLeader: false, isServing: false, sessions: 0, commits: 0 };
  const { leadership, coordinator, stats } = server.service;
  return {
    name,
    isLeader: leadership.role === 'leader',
    isServing: leadership.isServing && server.portTrouble === undefined,
    sessions: coordinator.sessions.size,
    commits: stats.commits,
    repair: server.options.consensus.status.repair,
    repairs: server.options.consensus.status.repairs,
  };
}

function stateOf(server: GroupServer, wanted: readonly number[]): GroupReport['state'] {
  if (server.portTrouble !== undefined) return 'noPort';
  if (!server.service.leadership.isServing) return 'noLeader';
  const { voters, votersOutgoing } = server.options.consensus.status.raft.membership;
  return votersOutgoing.length === 0 && voters.join() === wanted.join() ? 'serving' : 'moving';
}
