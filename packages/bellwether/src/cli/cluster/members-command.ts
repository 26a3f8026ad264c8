import type { Command } from 'commander';
import { memberIdArgument, peerAddressArgument, timeoutArgument } from '../arguments.ts';
import { withLogin } from '../login-options.ts';
import { serverOption } from '../server-option.ts';
import type { AddOptions, MembersOptions } from './members.ts';
import { addResize } from './resize-command.ts';

const MEMBERS_HELP = `
Without a command, the members are listed. docs/operating/membership.md explains how nodes join and leave.`;

const ADD_HELP = `
Start the node with "join: true" in its configuration, before or after this. A new voter starts
as a learner, and is promoted once it has kept up for two seconds and answers at its address.
For an existing member, this changes its address or role.`;

const REMOVE_HELP = `
The change is refused if a named group would lose its quorum or its last voter: move that group
first. The command returns when the groups no longer need the removed nodes.

Removing a node that was added with --replace, before it votes, keeps the old voter.`;

export function addMembers(program: Command, onExitCode: (code: number) => void): void {
  const members = program
    .command('members')
    .description('list, add and remove the members of a running cluster')
    .addHelpText('after', MEMBERS_HELP);
  withServers(members.command('list', { isDefault: true }), 'overall timeout', 2_000)
    .description('show the members, and how many failures are tolerated')
    .allowExcessArguments()
    .action(async (options: MembersOptions, command: Command) => {
      const [unknown] = command.args;
      if (unknown !== undefined) members.error(`error: unknown command '${unknown}'`);
      const { listMembers } = await import('./members.ts');
      onExitCode(await listMembers(options));
    });
  withServers(
    withLogin(members.command('add'), 'superUser'),
    'how long to wait for an answer',
    10_000,
  )
    .description('add a member, or change an existing one')
    .argument('<id>', 'its nodeId', memberIdArgument)
    .argument('<host:port>', 'its peer address', peerAddressArgument)
    .requiredOption('--client <[address:]port>', 'its client address')
    .option('--learner', 'receive the log, but never vote', false)
    .option('--replace <id>', 'the member that it replaces once it can vote', memberIdArgument)
    .addHelpText('after', ADD_HELP)
    .action(async (id: number, address: string, options: AddOptions) => {
      const { addMember } = await import('./members.ts');
      onExitCode(await addMember(id, address, options));
    });
  withServers(
    withLogin(members.command('remove'), 'superUser'),
    'how long to wait for an answer',
    10_000,
  )
    .description('remove members, whether or not they are running')
    .argument('<id...>', 'their nodeIds', memberIdsArgument)
    .addHelpText('after', REMOVE_HELP)
    .action(async (ids: readonly number[], options: MembersOptions) => {
      const { removeMembers } = await import('./members.ts');
      onExitCode(await removeMembers(ids, options));
    });
  addResize(members, onExitCode);
}

function withServers(command: Command, timeoutHelp: string, timeoutMs: number): Command {
  return command
    .addOption(serverOption())
    .option('--json', 'print JSON', false)
    .option('--timeout <ms>', timeoutHelp, timeoutArgument, timeoutMs);
}

function memberIdsArgument(text: string, before: readonly number[] | undefined): readonly number[] {
  return [...(before ?? []), memberIdArgument(text)];
}
