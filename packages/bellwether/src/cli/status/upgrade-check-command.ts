import { type Command, Option } from 'commander';
import { memberIdArgument, timeoutArgument, wholeArgument } from '../arguments.ts';
import { serverOption } from '../server-option.ts';
import type { UpgradeCheckOptions } from './upgrade-check.ts';

const TIMEOUT_MS_DEFAULT = 2_000;
const WAIT_MS_MAX = 86_400_000;

const UPGRADE_CHECK_HELP = `
Run it on the node that is to be stopped, restarted or upgraded, before you do that:
  bellwether upgrade-check --wait 600000 && systemctl restart bellwether

yes: the other voters are up, have everything that was committed, and go on without it.
no: nothing could be written while it is down, or one more failure than usual would be too many.
Take the leader last; --json has the order.

Exit codes: 0 yes, 1 no, or nobody could say, 2 wrong arguments.`;

export function addUpgradeCheck(program: Command, onExitCode: (code: number) => void): void {
  program
    .command('upgrade-check')
    .description('say whether a node can be stopped now, and if not, why')
    .addOption(serverOption('the node that is to stop'))
    .option('--node <id>', 'the node that is to stop, if --server names others', memberIdArgument)
    .addOption(spareOption())
    .option('--wait <ms>', 'ask again until it can be stopped, for so long', waitArgument, 0)
    .option('--json', 'for programs', false)
    .option('--timeout <ms>', 'how long one look may take', timeoutArgument, TIMEOUT_MS_DEFAULT)
    .addHelpText('after', UPGRADE_CHECK_HELP)
    .action(async (options: UpgradeCheckOptions) => {
      const { upgradeCheck } = await import('./upgrade-check.ts');
      onExitCode(await upgradeCheck(options));
    });
}

export function spareOption(): Option {
  return new Option(
    '--spare <n>',
    'how many more voters must be able to fail meanwhile (default: as many as when all others are well)',
  ).argParser((text) => wholeArgument(text, 0, 1_000));
}

export const waitArgument = (text: string): number => wholeArgument(text, 0, WAIT_MS_MAX);
