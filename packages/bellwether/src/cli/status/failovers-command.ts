import type { Command } from 'commander';
import { timeoutArgument } from '../arguments.ts';
import { serverOption } from '../server-option.ts';
import type { FailoversOptions } from './failovers.ts';

const FAILOVERS_HELP = `
Each node reports the last 100 failovers that it has seen since it started, or 20 of a named group.
The phases, in ms:
  suspect   until a node started an election
  confirm   until the other nodes agreed
  elect     until a leader was known
  catch up  until this node had applied all earlier entries
  serve     until the first waiting write was committed`;

export function addFailovers(program: Command, onExitCode: (code: number) => void): void {
  program
    .command('failovers')
    .description('show recent leader changes, their causes and the duration of each phase')
    .addOption(serverOption())
    .option('--group <name>', 'a named group instead of the default one')
    .option('--json', 'print all details as JSON', false)
    .option('--timeout <ms>', 'how long to wait for an answer', timeoutArgument, 3_000)
    .addHelpText('after', FAILOVERS_HELP)
    .action(async (options: FailoversOptions) => {
      const { showFailovers } = await import('./failovers.ts');
      onExitCode(await showFailovers(options));
    });
}
