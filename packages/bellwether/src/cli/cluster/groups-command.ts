import { type Command, Option } from 'commander';
import { withCluster } from '../admin/admin-options.ts';
import { portArgument } from '../arguments.ts';
import { idsArgument } from '../backup/backup-command.ts';
import type { GroupsAction, GroupsOptions } from './groups.ts';

const GROUPS_HELP = `
A group is a tree with its own leader, sessions and client port, on the nodes of this cluster. Every
other command works on a group when --server names the group's port.

The command uses a node's admin server, which accepts only local changes unless admin.changes
allows others. See docs/concepts/groups.md.`;

const nodesOption = (): Option =>
  new Option('--nodes <id,...>', 'the nodes that host the group (default: all members)').argParser(
    idsArgument,
  );

export function addGroups(program: Command, onExitCode: (code: number) => void): void {
  const groups = program
    .command('groups')
    .description('list, add, move and remove groups: more trees and leaders on the same nodes')
    .addHelpText('after', GROUPS_HELP);
  const list = groups
    .command('list', { isDefault: true })
    .description(
      'show the groups; exit code 1 if one is down, or not serving on the contacted node',
    );
  const add = groups
    .command('add <NAME>')
    .description('create a group, and wait until it serves')
    .option('--port <port>', 'client port (default: a free one)', portArgument)
    .addOption(nodesOption());
  const move = groups
    .command('move <NAME>')
    .description('move a group to other nodes while it keeps serving')
    .addOption(nodesOption());
  const remove = groups
    .command('remove <NAME>')
    .description('remove a group, with all of its znodes, on all nodes')
    .option('--yes', 'confirm; the data can then be recovered only from a backup', false);
  for (const command of [list, add, move, remove]) {
    withCluster(command).action(async () => {
      const { runGroups } = await import('./groups.ts');
      const action = command.name() as GroupsAction;
      onExitCode(await runGroups(action, command.args[0] ?? '', command.opts<GroupsOptions>()));
    });
  }
}
