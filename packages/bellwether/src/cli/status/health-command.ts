import { type Command, CommanderError } from 'commander';
import { HEALTH_EXIT_CODES } from '../../common/exit-codes.ts';
import { timeoutArgument } from '../arguments.ts';
import { serverOption } from '../server-option.ts';
import type { HealthOptions } from './health.ts';

const TIMEOUT_MS_DEFAULT = 2_000;

const HEALTH_HELP = `
One server is enough: it names the others. Name several, and it does not matter which of them is down.
Apache ZooKeeper tells less: name all of its servers.

Exit codes, as monitoring reads them: 0 all is well, 1 requests are answered but something is wrong,
2 nothing can be written or no server answers, 3 wrong arguments.`;

export function addHealth(program: Command, onExitCode: (code: number) => void): void {
  program
    .command('health')
    .description(
      'show the whole cluster: who leads, who lags, what is wrong and what to do about it',
    )
    .addOption(serverOption())
    .option('--json', 'for programs', false)
    .option('--timeout <ms>', 'how long all of it may take', timeoutArgument, TIMEOUT_MS_DEFAULT)
    .addHelpText('after', HEALTH_HELP)
    .exitOverride(({ exitCode, code, message }) => {
      throw new CommanderError(exitCode === 0 ? 0 : HEALTH_EXIT_CODES.unknown, code, message);
    })
    .action(async (options: HealthOptions) => {
      const { showHealth } = await import('./health.ts');
      onExitCode(await showHealth(options));
    });
}
