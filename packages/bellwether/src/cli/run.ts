import { buildProgram } from './program.ts';
import { runProgram } from './run-program.ts';

/** Runs any command line, and returns the exit code. */
export const run = (args: readonly string[]): Promise<number> => runProgram(buildProgram, args);
