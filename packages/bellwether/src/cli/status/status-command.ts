import type { Command } from 'commander';
import { withApp } from '../app/app-options.ts';
import { timeoutArgument } from '../arguments.ts';
import { serverOption } from '../server-option.ts';
import type { StatusOptions } from './status.ts';

export function addStatus(program: Command, onExitCode: (code: number) => void): void {
  const command = program
    .command('status')
    .description(
      "show the status of servers (Bellwether or ZooKeeper), or an application's replicas",
    )
    .addOption(serverOption())
    .option('--word <word>', 'the four-letter word to send: srvr, mntr, stat', 'srvr')
    .option('--json', 'print JSON', false)
    .option('--timeout <ms>', 'how long to wait for an answer', timeoutArgument, 3_000);
  withApp(command).action(async (options: StatusOptions) => {
    if (options.isForApp === true) {
      const { showAppStatus } = await import('../app/app-replicas.ts');
      return onExitCode(await showAppStatus(options));
    }
    const { showStatus } = await import('./status.ts');
    onExitCode(await showStatus(options));
  });
}
