import { type Stall, stallOf } from '@bellwether/cluster/internal';
import { NO_NODE, type NodeId, type Term } from '@bellwether/raft';
import type { ListenConfig } from '../../common/addresses.ts';
import type { Logger } from '../../common/log/logger.ts';
import { serverIdOf } from '../../common/server-id.ts';
import type { PeerView } from '../../remote/reports/node-view.ts';
import { send, TEXT } from '../http/bodies.ts';
import {
  checkMethod,
  type Exchange,
  HttpListener,
  notFound,
  type Route,
} from '../http/http-listener.ts';
import { HEALTH_LIMITS } from '../limits.ts';
import { peerViewOf } from '../reports/node-view.ts';
import type { NodeCondition } from './node-condition.ts';
import { type Phase } from './node-condition.ts';

type Probe = (condition: NodeCondition) => boolean;

/** Each answers 200 for yes and 503 for no. */
const PROBES: Readonly<Record<string, Probe>> = {
  '/live': ({ isAlive }) => isAlive,
  '/ready': ({ phase }) => phase === 'serving',
  '/leader': (condition) => condition.serves('leader'),
  '/follower': (condition) => condition.serves('follower'),
};

/** HAProxy checks with OPTIONS by default. */
const METHODS = ['GET', 'HEAD', 'OPTIONS'];

/**
 * The health port, for load balancers, orchestrators and monitoring. It reveals nothing about
 * clients or data and changes nothing, so it may be exposed where the admin server is not.
 */
export function probeListener(
  listen: ListenConfig,
  nodeId: NodeId,
  condition: NodeCondition,
  log: Logger,
): HttpListener {
  const routes = new Map<string, Route>();
  const add = (path: string, respond: (exchange: Exchange) => void): void => {
    const serve = (exchange: Exchange): void => {
      checkMethod(exchange, METHODS);
      respond(exchange);
    };
    routes.set(path, { hosts: 'any', serve });
  };
  add('/heartbeat', ({ response }) => {
    const heartbeat = heartbeatOf(condition, nodeId);
    send(response, 200, 'application/json', `${JSON.stringify(heartbeat)}\n`);
  });
  for (const [path, probe] of Object.entries(PROBES)) {
    add(path, ({ response }) => {
      const passes = probe(condition);
      const reason = path === '/live' && passes ? 'the node is running' : condition.text;
      send(response, passes ? 200 : 503, TEXT, `${passes ? 'yes' : 'no'}: ${reason}\n`);
    });
  }
  const unknown = notFound('any', `the paths are ${[...routes.keys()].join(' ')}`);
  return new HttpListener({
    name: 'health',
    listen,
    limits: HEALTH_LIMITS,
    log,
    node: () => condition.replica,
    routeOf: ({ path }) => routes.get(path) ?? unknown,
    errors: 'text',
  });
}

/** The response to `GET /heartbeat`. Node ids are server ids. */
export interface Heartbeat {
  readonly node: number;
  readonly phase: Phase;
  readonly live: boolean;
  readonly ready: boolean;
  /** null while the node starts. */
  readonly role: 'leader' | 'follower' | 'candidate' | 'learner' | null;
  readonly term: Term;
  /** null while no leader is known. */
  readonly leader: number | null;
  readonly load: {
    readonly connections: number;
    readonly outstandingRequests: number;
    /** The bytes of uncommitted writes through this node. */
    readonly pendingBytes: number;
    /** The reason why the node runs but makes no progress. */
    readonly stall: Stall | null;
  };
  readonly peers: readonly PeerView[];
}

function heartbeatOf({ phase, isAlive, replica }: NodeCondition, nodeId: NodeId): Heartbeat {
  const report = replica?.report();
  const { leaderId = NO_NODE, term = 0, role = 'follower' } = report?.leadership ?? {};
  const status = phase === 'starting' ? undefined : report?.status;
  const isLearner = status?.raft.membership.learners.includes(nodeId) === true;
  const voterRole = role === 'preCandidate' ? 'candidate' : role;
  return {
    node: serverIdOf(nodeId),
    phase,
    live: isAlive,
    ready: phase === 'serving',
    role: status === undefined ? null : isLearner ? 'learner' : voterRole,
    term,
    leader: leaderId === NO_NODE ? null : serverIdOf(leaderId),
    load: {
      connections: report?.load.connections ?? 0,
      outstandingRequests: report?.load.outstandingRequests ?? 0,
      pendingBytes: status?.vitals.loadBytes ?? 0,
      stall: (status && stallOf(status.vitals)) ?? null,
    },
    peers: status?.peers.map(peerViewOf) ?? [],
  };
}
