import { NO_OPTIONS } from '@bellwether/basics';
import { checkCall, ClusterError, type NodeStatus } from '@bellwether/cluster/internal';
import { Refusal } from '../../common/refusal.ts';
import type { NodeDashboard } from '../dashboard/node-dashboard.ts';
import { type DashboardAccess, problemsInAccess } from './access.ts';
import { type Handler, handlerOf } from './handler.ts';
import { standaloneDashboard } from './standalone-dashboard.ts';
import { standaloneMetrics } from './standalone-metrics.ts';
import { type Inspected, StandaloneNode } from './standalone-node.ts';
import { divergenceWarning } from './divergences.ts';

/** A `Cluster`, a `ClusterHost`, or the result of `openDatabase`. */
export type HandlerSource =
  { readonly status: NodeStatus } | { readonly cluster: { readonly status: NodeStatus } };

/** The options of `createHandler`. */
export interface HandlerOptions {
  /** Enables the dashboard, which is read-only. */
  readonly dashboard?: DashboardAccess | undefined;
}

/** A node answers its peers once, however many handlers it has. */
const nodes = new WeakMap<Inspected, StandaloneNode>();

/**
 * Creates the probes, metrics and dashboard of a node that is not part of an application, as
 * `app.handler` serves them. Call it on every node: their dashboards ask each other.
 *
 * `ready` is 503 from the call of `close` or `stop`, while the node catches up or rebuilds its copy,
 * and after 2 s without a leader (3 s with `discovery`). Pass a ClusterHost itself, not its groups:
 * it stays ready while one of them is down, and `ready?group=NAME` checks one. Once a node has
 * been ready, `serving` stays 200 while the cluster has no majority.
 *
 * @throws ClusterError BAD_OPTIONS
 * @example
 * ```ts
 * import { createServer } from 'node:http';
 * import { createHandler } from 'bellwether';
 * import { openDatabase } from 'bellwether/sqlite';
 *
 * const db = await openDatabase({ dataDir: 'data' });
 * createServer(createHandler(db)).listen(9000); // /live, /ready and /metrics
 * ```
 */
export function createHandler(
  source: HandlerSource,
  options: HandlerOptions = NO_OPTIONS,
): Handler {
  const owner = ownerOf(source);
  checkCall(options, { dashboard: true });
  const [mistake] = problemsInAccess(options.dashboard, { authorize: true });
  if (mistake !== undefined) throw new ClusterError('BAD_OPTIONS', mistake);
  const node = nodes.get(owner) ?? new StandaloneNode(owner);
  const { onEvent = warn } = owner.inspection.options;
  let dashboard: NodeDashboard | undefined;
  nodes.set(owner, node);
  return handlerOf({
    subject: 'this node',
    creator: 'createHandler',
    dashboard: options.dashboard,
    problem: (query) => {
      const [group, ...others] = query.getAll('group');
      if (others.length > 0) throw new Refusal(400, 'a probe checks one group: give "group" once');
      return group === undefined ? node.problem : node.problemOfGroup(group);
    },
    whyNotServing: () => node.whyNotServing(),
    warning: () => divergenceWarning(node.divergences),
    failure: () => node.failure,
    metrics: () => standaloneMetrics(node),
    serveDashboard: async (exchange) => {
      if (node.ending !== undefined) throw new Refusal(503, node.ending);
      await (dashboard ??= standaloneDashboard(node)).serve(exchange);
    },
    onError: (error) => onEvent(`the handler failed: ${String(error)}`),
  });
}

const warn = (text: string): void => process.emitWarning(text, 'ClusterWarning');

function ownerOf(source: unknown): Inspected {
  const owner = ((source as { cluster?: unknown } | undefined)?.cluster ?? source) as
    Partial<Inspected> | undefined;
  if (owner?.inspection?.isNamedGroup === false) return owner as Inspected;
  const message =
    owner?.inspection === undefined
      ? 'createHandler takes an open database, a Cluster or a ClusterHost; an application has app.handler'
      : 'this group shares a node: use app.handler, or pass its ClusterHost to createHandler';
  throw new ClusterError('BAD_OPTIONS', message);
}
