import type { Command } from 'commander';
import { withApp } from '../app/app-options.ts';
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
  const command = program
    .command('failovers')
    .description('show recent leader changes, their causes and the duration of each phase')
    .addOption(serverOption())
    .option('--group <name>', 'a named group instead of the default one')
    .option('--database <name>', "an application's database or group, instead of the application")
    .option('--json', 'print all details as JSON', false)
    .option('--timeout <ms>', 'how long to wait for an answer', timeoutArgument, 3_000);
  withApp(command)
    .addHelpText('after', FAILOVERS_HELP)
    .action(async (options: FailoversOptions) => {
      if (options.isForApp === true) {
        const { showAppFailovers } = await import('../app/app-replicas.ts');
        return onExitCode(await showAppFailovers(options));
      }
      if (options.database !== undefined) {
        command.error('error: --database is for an application: add --discovery, or use --group');
      }
      const { showFailovers } = await import('./failovers.ts');
      onExitCode(await showFailovers(options));
    });
}
