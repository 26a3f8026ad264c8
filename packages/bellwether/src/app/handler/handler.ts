import { Refusal } from '../../common/refusal.ts';
import { type Handler, handlerOf } from '../../node/handler/handler.ts';
import { prometheusText } from '../../node/metrics/prometheus-text.ts';
import type { Backend } from '../backend.ts';
import type { AppContext } from '../../objects/context.ts';
import type { DashboardOptions } from './options.ts';
import { type ProgramReport, readReport } from './program-report.ts';
import { REPLICA_METRICS } from './replica-metrics.ts';
import { WORK_METRICS } from './work-metrics.ts';
import { ServedFile } from './served-file.ts';
import { WorkReader } from './work-reader.ts';

/** Serves `live`, `ready`, `serving`, `metrics` and `dashboard/` of one replica. */
export type AppHandler = Handler;

interface AppParts {
  readonly backend: Backend;
  readonly context: AppContext;
  readonly dashboard: DashboardOptions | undefined;
  readonly report: (() => ProgramReport) | undefined;
  readonly servedFile: string | undefined;
  readonly isClosing: () => boolean;
  /** The error with which the start has failed in the background. */
  readonly startFailure: () => Error | undefined;
  readonly counts: () => { readonly members: number; readonly errors: number };
  readonly reportError: (error: unknown, source: string) => void;
}

export function createHandler(parts: AppParts): AppHandler {
  const { backend, dashboard, isClosing, counts, reportError } = parts;
  const leaving = () => (isClosing() ? 'this replica is leaving' : undefined);
  const starting = () =>
    parts.context.startup.isDone
      ? backend.unopened
      : (backend.problem ?? 'this replica is starting');
  const ofProgram = () => readReport(parts.report);
  const problem = () =>
    parts.startFailure()?.message ??
    leaving() ??
    backend.problem ??
    starting() ??
    ofProgram().whyNotReady;
  const served = new ServedFile(parts.servedFile);
  // A database that is opened later must not take a replica out of service.
  let hasStarted = false;
  const whyNotServing = (): string | undefined => {
    hasStarted ||= starting() === undefined;
    if (hasStarted) served.write((text) => parts.context.warn?.(text));
    const hasLeader = backend.hasLeader ?? backend.client.state === 'connected';
    const isProven = hasStarted || (served.wasThere && !hasLeader);
    return leaving() ?? (isProven ? backend.ownProblem : starting()) ?? ofProgram().whyNotServing;
  };
  const work = new WorkReader(parts.context);
  return handlerOf({
    subject: 'this replica',
    creator: 'joinCluster',
    dashboard,
    problem,
    whyNotServing,
    warning: () => backend.routes?.warning,
    failure: () => parts.startFailure() ?? backend.failure,
    metrics: async () => {
      const ofWork = prometheusText(WORK_METRICS, await work.report(), '');
      const { failuresTolerated, routes } = backend;
      const report = { isReady: problem() === undefined, failuresTolerated, ...counts() };
      const ofServer = (await routes?.metrics()) ?? '';
      const own = ofProgram().metrics ?? '';
      return prometheusText(REPLICA_METRICS, report, '') + ofWork + ofServer + own;
    },
    serveDashboard: async (exchange) => {
      if (backend.routes !== undefined) return await backend.routes.serveDashboard(exchange);
      if (backend.problem !== undefined) throw new Refusal(503, backend.problem);
      throw new Refusal(404, 'this application uses external servers: open their dashboard');
    },
    onError: (error) => reportError(error, 'handler'),
  });
}
