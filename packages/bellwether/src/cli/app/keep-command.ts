import { type Command, Option } from 'commander';
import { timeoutArgument } from '../arguments.ts';
import { tlsOptions } from '../server-option.ts';
import { withApp } from './app-options.ts';
import type { KeepOptions } from './keep.ts';

const KEEP_HELP = `
The other replicas move their files to damaged/ in their data directories, and copy the chosen one.
They do so one at a time, and the rest keep serving. See docs/operating/divergence.md.

A standalone database, a Cluster or a ClusterHost accepts no connections from commands. Use --from on
the machine of the replica to keep, while it runs.`;

export function addKeep(program: Command, onExitCode: (code: number) => void): void {
  const command = program
    .command('keep')
    .description(
      'choose the replica to keep, when those of a database, folder or state machine differ',
    )
    .argument('[REPLICA]', 'its name in "bellwether health", or its node id')
    .option(
      '--database <name>',
      'the database or group, unless only one differs or it is standalone',
    )
    .addOption(
      new Option('--from <dir>', 'keep the replica that runs on this data directory').conflicts([
        'name',
      ]),
    )
    .option('--yes', 'do not ask for confirmation', false)
    .option('--json', 'print JSON', false)
    .option('--timeout <ms>', 'how long to wait for the copies', timeoutArgument, 600_000);
  withApp(command);
  for (const option of tlsOptions()) if (option.long !== '--tls') command.addOption(option);
  command
    .addHelpText('after', KEEP_HELP)
    .action(async (replica: string | undefined, options: KeepOptions) => {
      const { runKeep } = await import('./keep.ts');
      onExitCode(await runKeep(replica, options));
    });
}
