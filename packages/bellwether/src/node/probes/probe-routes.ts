import { type Stall, stallOf } from '@bellwether/cluster/internal';
import { NO_NODE, type NodeId, type Term } from '@bellwether/raft';
import type { ListenConfig } from '../../common/addresses.ts';
import type { Logger } from '../../common/log/logger.ts';
import { Refusal } from '../../common/refusal.ts';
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
import type { PeerSettings } from '../outward-port.ts';
import { isObserver } from '../reports/node-report.ts';
import { peerViewOf } from '../reports/node-view.ts';
import { GroupConditions } from './group-conditions.ts';
import type { NodeCondition } from './node-condition.ts';
import type { Condition, Phase } from './replica-condition.ts';

type Probe = (condition: Condition) => boolean;

/** Each answers 200 for yes and 503 for no, for the default group or for `?group=NAME`. */
const PROBES: Readonly<Record<string, Probe>> = {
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
  settings: PeerSettings & { readonly nodeId: NodeId },
  condition: NodeCondition,
  log: Logger,
): HttpListener {
  const routes = new Map<string, Route>();
  const groups = new GroupConditions(condition);
  const add = (path: string, respond: Route['serve']): void => {
    const serve: Route['serve'] = (exchange) => {
      checkMethod(exchange, METHODS);
      return respond(exchange);
    };
    routes.set(path, { hosts: 'any', serve });
  };
  const subjectOf = async ({ query }: Exchange): Promise<Condition> => {
    const [name, ...others] = query.getAll('group');
    if (others.length > 0) throw new Refusal(400, 'a probe checks one group: give "group" once');
    return name === undefined ? condition : await groups.of(name);
  };
  add('/heartbeat', async (exchange) => {
    const heartbeat = heartbeatOf(await subjectOf(exchange), condition, settings.nodeId);
    send(exchange.response, 200, 'application/json', `${JSON.stringify(heartbeat)}\n`);
  });
  // All groups share the process, so they share its liveness.
  add('/live', (exchange) => {
    const { isAlive } = condition;
    answer(exchange, isAlive, isAlive ? 'the node is running' : condition.text);
  });
  for (const [path, probe] of Object.entries(PROBES)) {
    add(path, async (exchange) => {
      const subject = await subjectOf(exchange);
      answer(exchange, probe(subject), subject.text);
    });
  }
  const unknown = notFound('any', `the paths are ${[...routes.keys()].join(' ')}`);
  return new HttpListener({
    name: 'health',
    listen,
    settings,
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

function answer({ response }: Exchange, passes: boolean, reason: string): void {
  send(response, passes ? 200 : 503, TEXT, `${passes ? 'yes' : 'no'}: ${reason}\n`);
}

function heartbeatOf(
  { phase, replica }: Condition,
  { isAlive }: NodeCondition,
  nodeId: NodeId,
): Heartbeat {
  const report = replica?.report();
  const { leaderId = NO_NODE, term = 0, role = 'follower' } = report?.leadership ?? {};
  const status = phase === 'starting' ? undefined : report?.status;
  const isLearner = status !== undefined && isObserver(nodeId, status, report?.members ?? []);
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
