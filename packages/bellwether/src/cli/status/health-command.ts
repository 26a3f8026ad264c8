import { type Command, CommanderError } from 'commander';
import { HEALTH_EXIT_CODES } from '../../common/exit-codes.ts';
import { withApp } from '../app/app-options.ts';
import { timeoutArgument } from '../arguments.ts';
import { serverOption } from '../server-option.ts';
import type { HealthOptions } from './health.ts';

const TIMEOUT_MS_DEFAULT = 2_000;

const HEALTH_HELP = `
One server is enough, because it lists the others. Give several in case one is down. Apache ZooKeeper
reports less, so list all of its servers.

Exit codes follow the Nagios convention: 0 healthy, 1 degraded (serving, but with a problem),
2 down (some group accepts no writes, or no server answers), 3 invalid arguments, no such group,
or TLS settings that no server accepts.`;

export function addHealth(program: Command, onExitCode: (code: number) => void): void {
  const command = program
    .command('health')
    .description('check the whole cluster: its leader, lagging nodes, problems and their remedies')
    .addOption(serverOption())
    .option('--group <name>', 'check only this named group')
    .option('--json', 'print JSON', false)
    .option('--timeout <ms>', 'overall timeout', timeoutArgument, TIMEOUT_MS_DEFAULT);
  withApp(command)
    .addHelpText('after', HEALTH_HELP)
    .exitOverride(({ exitCode, code, message }) => {
      throw new CommanderError(exitCode === 0 ? 0 : HEALTH_EXIT_CODES.unknown, code, message);
    })
    .action(async (options: HealthOptions) => {
      if (options.isForApp === true) {
        const { showAppHealth } = await import('../app/app-health.ts');
        return onExitCode(await showAppHealth(options));
      }
      const { showHealth } = await import('./health.ts');
      onExitCode(await showHealth(options));
    });
}
