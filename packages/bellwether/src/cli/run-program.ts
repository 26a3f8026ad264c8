import { Command, CommanderError } from 'commander';
import { EXIT_DONE, EXIT_FAILED, EXIT_USAGE } from '../common/exit-codes.ts';
import { completeCommands, setCommandTarget } from '../common/printed-commands.ts';
import { packageVersion } from '../common/release.ts';
import { UserError } from '../common/user-error.ts';
import { ConfigError } from '../config/findings.ts';
import { finishHelp } from './help.ts';

/** Commander's exit code for an invalid argument, unless the command sets its own. */
const COMMANDER_FAILED = 1;

export function bareProgram(): Command {
  return new Command('bellwether')
    .description('Keeps a service running when one of its machines fails.')
    .option('--debug', 'show stack traces of errors')
    .version(packageVersion(), '-V, --version', 'print the version')
    .exitOverride();
}

/**
 * Runs one command line.
 *
 * @param args without the names of node and of the script
 * @returns the exit code, one of exit-codes.ts
 */
export async function runProgram(
  buildProgram: (onExitCode: (code: number) => void) => Command,
  args: readonly string[],
): Promise<number> {
  let exitCode = EXIT_DONE;
  const program = buildProgram((code) => {
    exitCode = code;
  });
  try {
    await program.parseAsync(withoutUnknownCommandHelp(program, args), { from: 'user' });
    return exitCode;
  } catch (error) {
    // Commander has already printed the error. It uses code 0 for help and version.
    if (error instanceof CommanderError) {
      return error.exitCode === COMMANDER_FAILED ? EXIT_USAGE : error.exitCode;
    }
    process.stderr.write(`bellwether: ${describe(error, args.includes('--debug'))}\n`);
    return exitCodeOf(error);
  } finally {
    setCommandTarget({});
  }
}

/** Runs a command line of one long-running command, without the code of the others. */
export function runOnly(
  addCommand: (program: Command, onExitCode: (code: number) => void) => void,
  args: readonly string[],
): Promise<number> {
  return runProgram((onExitCode) => {
    const program = bareProgram();
    addCommand(program, onExitCode);
    finishHelp(program);
    return program;
  }, args);
}

/** Drops --help after an unknown command; commander would print the program's help and succeed. */
function withoutUnknownCommandHelp({ commands }: Command, args: readonly string[]): string[] {
  const [name = '-'] = args;
  const isKnown =
    name.startsWith('-') || ['help', ...commands.map((one) => one.name())].includes(name);
  return args.filter((arg) => isKnown || !['-h', '--help'].includes(arg));
}

function exitCodeOf(error: unknown): number {
  if (error instanceof ConfigError) return EXIT_USAGE;
  return error instanceof UserError ? error.exitCode : EXIT_FAILED;
}

function describe(error: unknown, withStack: boolean): string {
  if (!(error instanceof Error)) return String(error);
  if (withStack && error.stack !== undefined) return error.stack;
  return completeCommands(error.message);
}
