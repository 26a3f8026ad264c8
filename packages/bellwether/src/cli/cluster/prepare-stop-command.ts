import type { Command } from 'commander';
import { withAdminAccess } from '../admin/admin-options.ts';
import { timeoutArgument } from '../arguments.ts';
import { serverOption } from '../server-option.ts';
import { spareOption, waitArgument } from '../status/upgrade-check-command.ts';
import type { PrepareStopOptions } from './prepare-stop.ts';

const PREPARE_STOP_HELP = `
For a hook that runs beside a node which is going to be stopped in any case, such as preStop of a pod.
It waits until upgrade-check says yes, unless waiting is of no use: the node does not serve, or there
are fewer than three voters. A leader then hands over to the voter with the lowest id, which a
StatefulSet restarts last; that needs the node's admin server.

Exit codes: 0 ready, 1 the cluster still needs the node, 2 wrong arguments.`;

export function addPrepareStop(program: Command, onExitCode: (code: number) => void): void {
  withAdminAccess(program.command('prepare-stop'))
    .description('wait until the cluster can do without a node, and have it hand over')
    .addOption(serverOption('the node that is to stop'))
    .addOption(spareOption())
    .option('--wait <ms>', 'how long to wait at most', waitArgument, 60_000)
    .option('--json', 'for programs', false)
    .option('--timeout <ms>', 'how long one look may take', timeoutArgument, 3_000)
    .addHelpText('after', PREPARE_STOP_HELP)
    .action(async (options: PrepareStopOptions) => {
      const { prepareStop } = await import('./prepare-stop.ts');
      onExitCode(await prepareStop(options));
    });
}
