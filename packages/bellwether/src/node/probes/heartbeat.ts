import type { Leadership } from '@bellwether/cluster';
import { type Stall, stallOf } from '@bellwether/cluster/internal';
import { NO_NODE, type NodeId, type Term } from '@bellwether/raft';
import { serverIdOf } from '../../common/server-id.ts';
import type { PeerView } from '../../remote/reports/node-view.ts';
import type { Inspection } from '../../zookeeper/reports/inspection.ts';
import { peerSeen } from '../reports/node-view.ts';
import type { Condition, Phase } from './condition.ts';

/** What `GET /heartbeat` tells. Nodes are called as people call them: see server-id.ts. */
export interface Heartbeat {
  readonly node: number;
  readonly phase: Phase;
  readonly live: boolean;
  readonly ready: boolean;
  /** null while it starts. */
  readonly role: 'leader' | 'follower' | 'candidate' | 'learner' | null;
  readonly term: Term;
  /** null while none is known. */
  readonly leader: number | null;
  readonly load: {
    readonly connections: number;
    /** Requests that wait for an answer. */
    readonly outstandingRequests: number;
    /** Bytes of writes through this node that are not committed yet. */
    readonly pendingBytes: number;
    /** What keeps this node from being of use though it runs. */
    readonly stall: Stall | null;
  };
  readonly peers: readonly PeerView[];
}

/** A node's service, or only its id until it has one. */
export type Reported =
  | { readonly leadership: Leadership; readonly inspection: Inspection }
  | { readonly nodeId: NodeId };

const NOT_STARTED = {
  ready: false,
  role: null,
  term: 0,
  leader: null,
  load: { connections: 0, outstandingRequests: 0, pendingBytes: 0, stall: null },
  peers: [],
} as const;

export function heartbeatOf(condition: Condition, node: Reported): Heartbeat {
  const { phase, isAlive } = condition;
  if (!('inspection' in node)) {
    return { node: serverIdOf(node.nodeId), phase, live: isAlive, ...NOT_STARTED };
  }
  const { leadership, inspection } = node;
  const status = phase === 'starting' ? undefined : inspection.status;
  const { leaderId, term } = leadership;
  return {
    node: serverIdOf(inspection.settings.nodeId),
    phase,
    live: isAlive,
    ready: phase === 'serving',
    role: status === undefined ? null : roleOf(leadership, status.raft.membership.learners),
    term,
    leader: leaderId === NO_NODE ? null : serverIdOf(leaderId),
    load: {
      connections: inspection.connectionCount,
      outstandingRequests: inspection.outstandingRequests,
      pendingBytes: status?.vitals.loadBytes ?? 0,
      stall: (status && stallOf(status.vitals)) ?? null,
    },
    peers: status?.peers.map(peerSeen) ?? [],
  };

  function roleOf({ role }: Leadership, learners: readonly number[]): Heartbeat['role'] {
    if (learners.includes(inspection.settings.nodeId)) return 'learner';
    return role === 'preCandidate' ? 'candidate' : role;
  }
}
