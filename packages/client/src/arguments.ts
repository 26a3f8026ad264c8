import { problemInOptions, type OptionRule } from '@bellwether/basics';
import { ClientError } from './errors.ts';

/** Throws `badArguments` for unknown options and invalid values. */
export function checkOptions(given: object, known: Readonly<Record<string, OptionRule>>): void {
  const problem = problemInOptions(given, known);
  if (problem !== undefined) throwBadArguments(problem);
}

/** The last argument of a recipe that has no options. */
export type NoOptions = Readonly<Record<string, never>>;

/** Throws `badArguments` for any option, so that one such as `acls` is not silently ignored. */
export function checkNoOptions(given: NoOptions | undefined): void {
  const [name] = Object.keys(given ?? {});
  if (name !== undefined) throwBadArguments(`unknown option "${name}": this recipe takes none`);
}

export function throwBadArguments(problem: string, path?: string): never {
  throw new ClientError('badArguments', { message: problem, path });
}
