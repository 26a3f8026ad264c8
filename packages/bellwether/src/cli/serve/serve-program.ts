import { finishHelp } from '../help.ts';
import { bareProgram, runProgram } from '../run-program.ts';
import { addServe } from './serve-command.ts';

/** Runs a command line that begins with `serve`, without the code of the other commands. */
export function runServe(args: readonly string[]): Promise<number> {
  return runProgram((onExitCode) => {
    const program = bareProgram();
    addServe(program, onExitCode);
    finishHelp(program);
    return program;
  }, args);
}
