import { kindOf, problemInOptions, type OptionRule } from '@bellwether/basics';
import { ClusterError } from '@bellwether/cluster';

/** Throws BAD_OPTIONS for an unknown or invalid option. `source` is, for example, `cron "mail"`. */
export function checkOptions(
  given: unknown,
  known: Readonly<Record<string, OptionRule>>,
  source: string,
): void {
  const problem = problemInOptions(given, known);
  if (problem !== undefined) throw new ClusterError('BAD_OPTIONS', `${source}: ${problem}`);
}

/** Throws BAD_OPTIONS unless `work` is a function. */
export function checkFunction(work: unknown, source: string): void {
  if (typeof work === 'function') return;
  throw new ClusterError('BAD_OPTIONS', `${source}: expected a function, but got ${kindOf(work)}`);
}
