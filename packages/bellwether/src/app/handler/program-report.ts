/* The program's own part of its replica's health, probes and metrics. */
import { kindOf } from '@bellwether/basics';
import { encodeJson, messageOf } from '../../objects/json.ts';
import { REPORT_DETAILS_BYTES_MAX } from '../../objects/limits.ts';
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
  /** A JSON value for `bellwether health --json`, of up to 1 MiB. */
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
    return checked(report?.() ?? {});
  } catch (error) {
    const what = `the function "report" has failed: ${messageOf(error)}`;
    return { problems: [{ name: 'reportFailed', what, advice: 'correct the program' }] };
  }
}

/** Returns a copy that the health check, the probes and a scrape can all use. */
function checked(report: ProgramReport): ProgramReport {
  if (report instanceof Promise) {
    report.catch(() => undefined);
    throw new TypeError('it must not be async');
  }
  if (typeof report !== 'object')
    throw new TypeError(`it must return an object, not ${kindOf(report)}`);
  const problems = report.problems ?? [];
  if (!Array.isArray(problems))
    throw new TypeError(`problems must be an array, not ${kindOf(problems)}`);
  const optional = (field: 'summary' | 'whyNotReady' | 'whyNotServing' | 'metrics') =>
    textOf(report[field] ?? '', field) || undefined;
  const metrics = optional('metrics');
  return {
    summary: optional('summary'),
    details:
      report.details === undefined
        ? undefined
        : JSON.parse(encodeJson(report.details, 'details', REPORT_DETAILS_BYTES_MAX).toString()),
    problems: problems.map(checkedProblem),
    whyNotReady: optional('whyNotReady'),
    whyNotServing: optional('whyNotServing'),
    // Prometheus rejects a whole scrape whose last line has no end.
    metrics: metrics?.endsWith('\n') === false ? `${metrics}\n` : metrics,
  };
}

const checkedProblem = ({ name, what, advice, isOutage }: ProgramProblem): ProgramProblem => ({
  name: textOf(name, "a problem's name"),
  what: textOf(what, "a problem's what"),
  advice: textOf(advice, "a problem's advice"),
  isOutage,
});

function textOf(value: unknown, field: string): string {
  if (typeof value === 'string') return value;
  throw new TypeError(`${field} must be a string, not ${kindOf(value)}`);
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
