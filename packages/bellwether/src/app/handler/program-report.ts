/* The program's own part of its replica's health, probes and metrics. */
import { messageOf } from '../../objects/json.ts';
import type { ClusterHealth } from '../../remote/cluster-check/cluster-health.ts';
import type { Problem } from '../../remote/cluster-check/problem.ts';

/** A condition of the program that needs an operator's attention. */
export interface ProgramProblem {
  /** Identifies the kind of problem for monitoring, such as `mailServerDown`. */
  readonly name: string;
  /** What is wrong. */
  readonly what: string;
  /** What to do about it. */
  readonly advice: string;
  /** The application is down, and not only degraded. Default: false. */
  readonly isOutage?: boolean | undefined;
}

/** The result of the option `report`. A health check shows that of the replica that it asks. */
export interface ProgramReport {
  /** One line for `bellwether health` and the dashboard. */
  readonly summary?: string | undefined;
  /** A JSON value for `bellwether health --json`. */
  readonly details?: unknown;
  /** Each makes the application degraded or down. */
  readonly problems?: readonly ProgramProblem[] | undefined;
  /** Makes the probe `ready` fail with this reason. */
  readonly whyNotReady?: string | undefined;
  /** Makes the probe `serving` fail with this reason. */
  readonly whyNotServing?: string | undefined;
  /** Whole lines in the Prometheus text format, which follow the replica's own metrics. */
  readonly metrics?: string | undefined;
}

/** A report that fails becomes a problem, so that it cannot hide the state of the cluster. */
export function readReport(report: (() => ProgramReport) | undefined): ProgramReport {
  try {
    const { problems = [], ...rest } = report?.() ?? {};
    return { ...rest, problems: problems.map((problem) => ({ ...problem })) };
  } catch (error) {
    const what = `the function "report" has failed: ${messageOf(error)}`;
    return { problems: [{ name: 'reportFailed', what, advice: 'correct the program' }] };
  }
}

export function withReport(health: ClusterHealth, report: ProgramReport): ClusterHealth {
  const { summary = '', details, problems = [] } = report;
  if (summary === '' && details === undefined && problems.length === 0) return health;
  const isDown = problems.some(({ isOutage }) => isOutage);
  const own = problems.map(({ name, what, advice }): Problem => {
    return { code: 'reported', name, detail: what, remedy: advice, what, advice };
  });
  const isImpaired = health.status === 'well' && own.length > 0;
  return {
    ...health,
    status: isDown ? 'down' : isImpaired ? 'impaired' : health.status,
    program: { summary, details, isDown },
    problems: [...health.problems, ...own],
  };
}
