import { runOnly } from '../run-program.ts';
import { addServe } from './serve-command.ts';

/** Runs a command line that begins with `serve`, and returns the exit code. */
export const runServe = (args: readonly string[]): Promise<number> => runOnly(addServe, args);
