import type { Command } from 'commander';
import { withApp } from '../app/app-options.ts';
import { timeoutArgument } from '../arguments.ts';
import { tlsOptions } from '../server-option.ts';
import type { SwitchoverFlags } from './switchover.ts';

const SWITCHOVER_HELP = `
The program finishes its requests, stops, and starts on the other replica, while new requests wait.
If it cannot start there, it returns, and the exit code is 1. See docs/guides/run.md.`;

export function addSwitchover(program: Command): void {
  const command = program
    .command('switchover')
    .description('move the program of "bellwether run" to another replica')
    .argument('[REPLICA]', 'its name in "bellwether health" (default: the best standby)')
    .option('--json', 'print JSON', false)
    .option('--timeout <ms>', 'how long to wait until it is ready', timeoutArgument, 600_000);
  withApp(command);
  for (const option of tlsOptions()) if (option.long !== '--tls') command.addOption(option);
  command
    .addHelpText('after', SWITCHOVER_HELP)
    .action(async (replica: string | undefined, flags: SwitchoverFlags) => {
      const { runSwitchover } = await import('./switchover.ts');
      await runSwitchover(replica, flags);
    });
}
