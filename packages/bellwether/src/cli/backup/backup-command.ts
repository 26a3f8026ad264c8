import { zxidOfText } from '@bellwether/zookeeper-files';
import { type Command, InvalidArgumentError, Option } from 'commander';
import { withCluster } from '../admin/admin-options.ts';
import { directoryArgument, memberIdArgument } from '../arguments.ts';
import { withPointInTime, withSubtree } from '../history/history-command.ts';
import type { BackupOptions } from './backup.ts';
import type { RestoreOptions } from './restore.ts';

const BACKUP_HELP = `
With --all, FILE holds every group, with its name, nodes and port. Without it, FILE holds one tree as a
snapshot in ZooKeeper's format. Each tree is exact at one zxid, and the cluster serves meanwhile.

A name that ends with .gz is compressed. In a directory (DIR/) the file is called cluster-<time>.backup,
or snapshot.<zxid> for one tree.
"-" is standard output; the report then goes to standard error.

A node is asked at its admin server, which takes this from its own machine only unless admin.snapshot says
otherwise. You need all five permissions on / and read on every znode of each group, or a super user.
See docs/operating/backup.md.`;

const RESTORE_HELP = `
FILE is a backup, or a snapshot of ZooKeeper 3.4 to 3.9. Its sessions and ephemerals are left out.
"-" is standard input.

Without --to, it replaces all znodes of the running cluster, each group's in one step, and their sessions
end. Groups that the cluster lacks are added. The command first says what will be lost, asks, and writes a
backup of what is there. See docs/operating/backup.md.

With --subtree, it only brings back that part, while all else keeps running. See docs/operating/point-in-time.md.`;

/** bellwether backup, bellwether restore. */
export function addBackup(program: Command, onExitCode: (code: number) => void): void {
  const backup = program
    .command('backup <FILE>')
    .description("write a cluster to a file: all groups, or one tree in ZooKeeper's format")
    .addOption(
      new Option('--all', 'the whole cluster, with all groups').default(false).conflicts('at'),
    )
    .addOption(
      new Option(
        '--from <dir...>',
        'read stopped nodes instead: the data directories of a majority',
      ).conflicts('admin'),
    );
  withCluster(withPointInTime(backup))
    .addHelpText('after', BACKUP_HELP)
    .action(async (file: string, options: BackupOptions) => {
      const { runBackup } = await import('./backup.ts');
      onExitCode(await runBackup(file, options));
    });
  const restore = program
    .command('restore <FILE>')
    .description('bring a backup into the running cluster, or into new nodes')
    .option('--check', 'only say what would happen', false)
    .option('--yes', 'do not ask', false)
    .option(
      '--save <file>',
      'for the backup of what is there (default: beside FILE; for a pipe, in the current directory)',
    )
    .option('--absent <id,...>', 'members that are down, and have this release', idsArgument)
    .option('--above <zxid>', 'a zxid that clients have seen: new ones are higher', zxidArgument)
    .addOption(
      new Option('--to <dir>', 'make a data directory for new nodes instead')
        .argParser(directoryArgument)
        .conflicts(['save', 'absent', 'admin']),
    )
    .option(
      '--cluster-id <id>',
      `with --to: as in their settings (default: the backup's, or "bellwether")`,
    )
    .addOption(
      new Option('--group <name>', 'only this group of a whole-cluster backup').conflicts('to'),
    );
  withCluster(withSubtree(restore))
    .addHelpText('after', RESTORE_HELP)
    .action(async (file: string, options: RestoreOptions) => {
      const { runRestore } = await import('./restore.ts');
      onExitCode(await runRestore(file, options));
    });
}

export const idsArgument = (text: string, before: readonly number[] = []): readonly number[] => [
  ...before,
  ...text.split(',').map((id) => memberIdArgument(id.trim())),
];

export function zxidArgument(text: string): number {
  const zxid = zxidOfText(text);
  if (zxid === undefined) throw new InvalidArgumentError('It must be a zxid, like 0x500000a1f.');
  return zxid;
}
