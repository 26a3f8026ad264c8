import { type Command, Option } from 'commander';
import { ADMIN_PATH_DEFAULT, ADMIN_PORT_DEFAULT } from '../../common/addresses.ts';
import { withAdminAccess } from '../admin/admin-options.ts';
import { memberIdArgument, serversArgument, timeoutArgument } from '../arguments.ts';
import { serverOption } from '../server-option.ts';
import type { TransferOptions } from './transfer.ts';

const USUAL_ADMIN = { host: '127.0.0.1', port: ADMIN_PORT_DEFAULT };

const TRANSFER_HELP = `
Clients of the other nodes notice a pause of a few ms. The leader is asked at its admin server (admin in
the configuration), which takes this from its own machine only unless admin.changes says otherwise.
A leader that is stopped with SIGTERM hands over by itself. Where the node of --to leads already, nothing
is done, and the exit code is 0.`;

export function addTransfer(program: Command, onExitCode: (code: number) => void): void {
  withAdminAccess(program.command('transfer'))
    .description('have the leader hand over to another node')
    .addOption(serverOption())
    .option(
      '--to <id>',
      'the node that is to lead (default: the best of the others)',
      memberIdArgument,
    )
    .option('--json', 'for programs', false)
    .option('--timeout <ms>', 'how long to wait for an answer', timeoutArgument, 5_000)
    .addOption(
      new Option(
        '--admin <host:port,...>',
        'deprecated: admin servers, the leader among them; --server finds the right one',
      ).argParser(serversArgument),
    )
    .option('--path <path>', 'deprecated: their path, with --admin', ADMIN_PATH_DEFAULT)
    .addHelpText('after', TRANSFER_HELP)
    .action(async (options: TransferOptions, command: Command) => {
      const { transfer } = await import('./transfer.ts');
      const isNamed = command.getOptionValueSource('server') !== 'default';
      onExitCode(await transfer(isNamed ? options : { ...options, usualAdmin: USUAL_ADMIN }));
    });
}
