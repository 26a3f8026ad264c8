import { zxidOfText } from '@bellwether/zookeeper-files';
import { type Command, InvalidArgumentError, Option } from 'commander';
import { withCluster } from '../admin/admin-options.ts';
import { withApp } from '../app/app-options.ts';
import { directoryArgument, memberIdArgument } from '../arguments.ts';
import { withPointInTime, withSubtree } from '../history/history-command.ts';
import type { BackupOptions } from './backup.ts';
import type { RestoreOptions } from './restore.ts';
import type { RecoverOptions } from './recover.ts';

const BACKUP_HELP = `
With --all, FILE holds every group, with its name, nodes and port. Without it, FILE holds one tree as a
snapshot in ZooKeeper's format. Each tree is consistent at one zxid. The cluster keeps serving.
If groups are down, --all saves the others to FILE.partial and exits with 1. If FILE is a backup of
another history, it is kept as FILE.kept-<tag>.

A name that ends with .gz is compressed. In a directory (DIR/) the file is called cluster-<time>.backup,
or snapshot.<zxid> for one tree.
"-" is standard output; the report then goes to standard error.

The command uses a node's admin server, which accepts only local requests unless admin.snapshot
allows others. You need all five permissions on / and read on every znode of each group, or a super user.
An application needs only its secret or a certificate, and its backup includes its databases and folder.
See docs/operating/backup.md.

With --database, FILE is an SQLite file with an earlier state of that database, rebuilt from the data
directory of one replica, which may be running. See docs/operating/sqlite.md.

With --data, FILE is a new or empty directory, which gets the folder of "bellwether run --data" as plain
files. The present state comes from the cluster. With --from, --at or --before, or without a cluster,
it comes from one replica's state directory. See docs/operating/folder-backups.md.`;

const RESTORE_HELP = `
FILE is a backup, or a snapshot from ZooKeeper 3.4 to 3.9. Its sessions and ephemerals are left out.
"-" is standard input.

Without --to, it replaces all znodes of the running cluster, each group's in one step, and their sessions
end. Groups that the cluster lacks are added. The command shows what will be lost, asks for
confirmation, and backs up the current state first. See docs/operating/backup.md.

An application with databases or groups is restored with --to, while its replicas are stopped.
With --data, --to gets only the folder of "bellwether run --data". See docs/operating/folder-backups.md.

With --subtree, it restores only that subtree, and no session ends. See docs/operating/point-in-time.md.`;

const STATE_MACHINES = "a module that exports stateMachineFor(name), for an application's groups";

export function addBackup(program: Command, onExitCode: (code: number) => void): void {
  const backup = program
    .command('backup <FILE>')
    .description("back up a cluster to a file: all groups, or one tree in ZooKeeper's format")
    .addOption(
      new Option('--all', 'the whole cluster, with all groups').default(false).conflicts('at'),
    )
    .addOption(
      new Option(
        '--from <dir...>',
        'read stopped nodes instead: the data directories of a majority',
      ).conflicts('admin'),
    )
    .option('--state-machines <file>', `with --all --from, or --database: ${STATE_MACHINES}`);
  withApp(withCluster(withPointInTime(backup)))
    .addHelpText('after', BACKUP_HELP)
    .action(async (file: string, options: BackupOptions) => {
      const { runBackup } = await import('./backup.ts');
      onExitCode(await runBackup(file, options));
    });
  const restore = program
    .command('restore <FILE>')
    .description('restore a backup into the running cluster, or into new nodes')
    .option('--check', 'only show what would happen', false)
    .option('--yes', 'do not ask for confirmation', false)
    .option(
      '--save <file>',
      'where to back up the current state (default: next to FILE; for a pipe, in the current directory)',
    )
    .option(
      '--absent <id,...>',
      'members that are down but have this release installed',
      idsArgument,
    )
    .option(
      '--above <zxid>',
      'start new zxids above this one, which clients have seen',
      zxidArgument,
    )
    .addOption(
      new Option('--to <dir>', 'create a data directory for new nodes instead')
        .argParser(directoryArgument)
        .conflicts(['save', 'absent', 'admin']),
    )
    .option(
      '--cluster-id <id>',
      `with --to: the clusterId of the new nodes (default: the backup's, or "bellwether")`,
    )
    .addOption(
      new Option('--group <name>', 'only this group of a whole-cluster backup').conflicts('to'),
    )
    .addOption(
      new Option(
        '--database [name]',
        "write this database, or the backup's only one, to the SQLite file that --to names",
      ).conflicts(['group', 'subtree', 'clusterId', 'above']),
    )
    .addOption(
      new Option(
        '--data',
        'write the folder of "bellwether run --data" as plain files into the directory that --to names',
      ).conflicts(['database', 'group', 'subtree', 'clusterId', 'above']),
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

function zxidArgument(text: string): number {
  const zxid = zxidOfText(text);
  if (zxid === undefined) throw new InvalidArgumentError('It must be a zxid, like 0x500000a1f.');
  return zxid;
}

const RECOVER_HELP = `
Use this when a majority of the nodes is permanently lost, or a standalone node is damaged. Stop
every node, and list all remaining data directories, including damaged ones. For each group, the
command picks the most complete copy, shows what may be missing, and asks for confirmation.
It never changes or deletes an original file.

Start each initial member of the new cluster on a copy of the result. The members, their ids and their
number may differ from the old ones. All sessions end, zxids and fencing tokens continue above all earlier
ones, and old members are rejected. Run it only once: each run creates a new cluster. See docs/operating/backup.md.`;

export function addRecover(program: Command, onExitCode: (code: number) => void): void {
  const directories = (text: string, before: readonly string[] = []): readonly string[] => [
    ...before,
    directoryArgument(text),
  ];
  program
    .command('recover')
    .description('create a new cluster from the data directories that survived a disaster')
    .argument('<DIR...>', 'the data directories of stopped nodes', directories)
    .option('--to <dir...>', 'new or empty directories; each gets the same data', directories)
    .option(
      '--in-place',
      'each DIR gets the new data; its files move to DIR/before-recovery',
      false,
    )
    .option('--check', 'only show what would be recovered', false)
    .option('--yes', 'do not ask for confirmation', false)
    .option(
      '--above <zxid>',
      'start new zxids above this one, which clients have seen',
      zxidArgument,
    )
    .option('--cluster-id <id>', 'the clusterId of the new nodes (default: the old one)')
    .option('--state-machines <file>', STATE_MACHINES)
    .option('--json', 'print JSON', false)
    .addHelpText('after', RECOVER_HELP)
    .action(async (paths: readonly string[], options: RecoverOptions) => {
      const { runRecover } = await import('./recover.ts');
      onExitCode(await runRecover(paths, options));
    });
}
