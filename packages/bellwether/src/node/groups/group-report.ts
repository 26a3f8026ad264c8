import type { NodeStatus } from '@bellwether/cluster';
import { type GroupRecord, livesOn } from '@bellwether/cluster/internal';
import { NO_NODE } from '@bellwether/raft';
import { serverIdOf, withServerIds } from '../../common/server-id.ts';
import type { GroupFigures } from '../reports/node-report.ts';
import { endpointsOf } from './group-ports.ts';
import type { GroupReplica } from './group-replica.ts';

/** A group as one node sees it. `leader` and `sessions` are null on a node without a replica. */
export type GroupReport = {
  readonly name: string;
  /** The nodes that hold it, or that it is moving to. */
  readonly nodes: readonly number[];
  /** The connection string: host:port,host:port. */
  readonly servers: string;
  readonly state: 'serving' | 'moving' | 'noLeader' | 'noPort' | 'opening' | 'elsewhere';
  readonly leader: number | null;
  readonly sessions: number | null;
  /** The state of a repair of its replica on this node; absent without one. */
  readonly repair?: string;
};

interface Node {
  readonly status: NodeStatus;
  readonly clientPort: number;
}

export function reportOf(
  group: GroupRecord,
  node: Node,
  open: GroupReplica | undefined,
): GroupReport {
  const all = endpointsOf(node.status, node.clientPort);
  const members = all.filter(({ id }) => group.nodes?.includes(id) ?? true);
  const servers = members.map(({ host, clientPort }) => {
    return `${host.includes(':') ? `[${host}]` : host}:${clientPort + (group.portOffset ?? 0)}`;
  });
  const voters = members.filter(({ role }) => role === 'voter').map(({ id }) => id);
  const leaderId = open?.replica.leadership.leaderId ?? NO_NODE;
  const away = group.leaving === undefined ? 'elsewhere' : 'moving';
  const repair = open?.replica.options.consensus.status.repair;
  const without = livesOn(group, node.status.raft.id) ? 'opening' : away;
  return {
    name: group.name,
    nodes: members.map(({ id }) => serverIdOf(id)),
    servers: servers.join(','),
    state: open === undefined ? without : stateOf(open, voters),
    leader: leaderId === NO_NODE ? null : serverIdOf(leaderId),
    sessions: open?.replica.service.load().sessions ?? null,
    ...(repair && { repair: withServerIds(repair.message) }),
  };
}

/** `open`: undefined while the group is being opened. */
export function figuresOf(name: string, open: GroupReplica | undefined): GroupFigures {
  if (open === undefined)
    return { name, isLeader: false, isServing: false, sessions: 0, commits: 0 };
  const { leadership, service } = open.replica;
  const { sessions, commits } = service.load();
  return {
    name,
    isLeader: leadership.role === 'leader',
    isServing: leadership.isServing && open.portError === undefined,
    sessions,
    commits,
    repair: open.replica.options.consensus.status.repair,
    repairs: open.replica.options.consensus.status.repairs,
  };
}

function stateOf(open: GroupReplica, wanted: readonly number[]): GroupReport['state'] {
  if (open.portError !== undefined) return 'noPort';
  if (!open.replica.leadership.isServing) return 'noLeader';
  const { voters, votersOutgoing } = open.replica.options.consensus.status.raft.membership;
  return votersOutgoing.length === 0 && voters.join() === wanted.join() ? 'serving' : 'moving';
}
