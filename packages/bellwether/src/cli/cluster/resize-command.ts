import { type Command, InvalidArgumentError } from 'commander';
import { CLIENT_PORT_DEFAULT, PEER_PORT_DEFAULT } from '../../common/addresses.ts';
import {
  memberIdArgument,
  peerAddressArgument,
  portArgument,
  timeoutArgument,
  wholeArgument,
} from '../arguments.ts';
import { withLogin } from '../login-options.ts';
import { serverOption } from '../server-option.ts';
import { spareOption, waitArgument } from '../status/upgrade-check-command.ts';
import type { ScaleOptions, SyncOptions } from './resize.ts';

const COUNT_MAX = 15;
const CLIENT_HELP = 'client port of new members';

const RESIZE_HELP = `
New members need not run yet: each votes once it has caught up. Voters are removed only while all nodes
that stay are up and have everything that was committed. When the command has succeeded, the removed
nodes can be stopped. The command is idempotent.

Exit codes: 0 success, 1 refused or timed out, 2 invalid arguments.`;

/** bellwether members scale and sync, which take the desired membership instead of a change. */
export function addResize(members: Command, onExitCode: (code: number) => void): void {
  const scale = members
    .command('scale')
    .description('add or remove numbered nodes until the cluster has this many')
    .argument('<count>', `1 to ${COUNT_MAX}`, (text) => wholeArgument(text, 1, COUNT_MAX))
    .requiredOption('--address <host:port>', 'peer address of node {id}', patternArgument)
    .option(
      '--client <port>',
      `${CLIENT_HELP} (default: that of all others, or ${CLIENT_PORT_DEFAULT})`,
      portArgument,
    )
    .option('--first-id <id>', 'the lowest id', memberIdArgument, 1)
    .option('--upgrade-check', 'also refuse if the voter with the highest id cannot be stopped')
    .addOption(spareOption())
    .option('--if-running', 'do nothing if the SRV name of --server has no records');
  withResizeOptions(scale).action(async (count: number, options: ScaleOptions) => {
    const { scaleMembers } = await import('./resize.ts');
    onExitCode(await scaleMembers(count, options));
  });
  const sync = members
    .command('sync')
    .description('set the members to the nodes that a DNS name resolves to')
    .argument('<name>', 'an SRV name, or a name with several addresses')
    .option('--client <port>', CLIENT_HELP, portArgument, CLIENT_PORT_DEFAULT)
    .option('--peer-port <port>', 'peer port of new members', portArgument, PEER_PORT_DEFAULT);
  withResizeOptions(sync).action(async (name: string, options: SyncOptions) => {
    const { syncMembers } = await import('./resize.ts');
    onExitCode(await syncMembers(name, options));
  });
}

function withResizeOptions(command: Command): Command {
  return withLogin(command, 'superUser')
    .option('--dry-run', 'only show what would change', false)
    .option('--wait <ms>', 'how long to wait for a cluster that is not ready', waitArgument, 10_000)
    .option('--password-file <file>', 'log in as "super", with the password in this file')
    .addOption(serverOption())
    .option('--json', 'print JSON', false)
    .option('--timeout <ms>', 'how long to wait for an answer', timeoutArgument, 10_000)
    .addHelpText('after', RESIZE_HELP);
}

function patternArgument(text: string): string {
  if (!text.includes('{id}'))
    throw new InvalidArgumentError('Use a pattern like db{id}.example:2888.');
  peerAddressArgument(text.replaceAll('{id}', '1'));
  return text;
}
