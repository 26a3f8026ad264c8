import { runOnly } from '../run-program.ts';
import { addRun } from './run-command.ts';

/** Runs a command line that begins with `run`, and returns the exit code. */
export const run = (args: readonly string[]): Promise<number> => runOnly(addRun, args);
