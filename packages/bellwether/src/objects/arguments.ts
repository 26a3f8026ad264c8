import { checkHolder, kindOf, problemInOptions, type OptionRule } from '@bellwether/basics';
import { ClusterError } from '@bellwether/cluster';

/**
 * Throws BAD_OPTIONS for an unknown or invalid option.
 *
 * @param source such as `cron "mail"`
 * @param removed what replaces each option that an earlier release had
 */
export function checkOptions(
  given: unknown,
  known: Readonly<Record<string, OptionRule>>,
  source: string,
  removed?: Readonly<Record<string, string>>,
): void {
  const problem = problemInOptions(given, known, removed);
  if (problem !== undefined) throw new ClusterError('BAD_OPTIONS', `${source}: ${problem}`);
}

/** Throws BAD_OPTIONS unless `work` is a function. */
export function checkFunction(work: unknown, source: string): void {
  if (typeof work === 'function') return;
  throw new ClusterError('BAD_OPTIONS', `${source}: expected a function, but got ${kindOf(work)}`);
}

/** Checks the function of a lock or a job. @throws BAD_OPTIONS; TypeError as `checkHolder` */
export function checkWork(work: unknown, source: string): void {
  checkFunction(work, source);
  checkHolder(work);
}

export const REMOVED_PATIENT = {
  patient: 'every hold outlasts a blocked event loop. To outlast network outages, raise leaseMs',
};
