import { type Command, InvalidArgumentError, Option } from 'commander';
import { PORT_MAX } from '../../common/addresses.ts';
import { CLUSTER_ID_DEFAULT } from '../../config/defaults.ts';
import { withCluster } from '../admin/admin-options.ts';
import { directoryArgument, wholeArgument } from '../arguments.ts';
import { idsArgument } from '../backup/backup-command.ts';
import type { ImportCommandOptions } from './import.ts';
import type { InspectOptions } from './inspect.ts';

const IMPORT_HELP = `
PATH is a data directory of ZooKeeper 3.4 to 3.9, its zoo.cfg, or a snapshot. Stop the ensemble
first, and list the directories of a majority of its servers: the one that would win an election is
imported. The original files are not changed.

DIR becomes the dataDir of the new nodes. Give a copy to every initial member before you start any
(docs/migrating/import.md). With a zoo.cfg, use dataDir/bellwether.
Clients keep their sessions, locks and ephemerals if they reconnect in time.

To consolidate several ensembles, import each with its own --group into the same DIR before any node
starts on it. With --server or --admin instead of --to, the command fills an empty group of a running
cluster, and sessions are not kept. See docs/migrating/consolidate.md.`;

export function addImport(program: Command, onExitCode: (code: number) => void): void {
  const command = program
    .command('import <PATH...>')
    .description('import a stopped ZooKeeper ensemble into a data directory or a running cluster')
    .option(
      '--to <dir>',
      'the destination: a new or empty directory; with --group, also an earlier import',
      directoryArgument,
    )
    .option('--group <name>', 'import into this named group instead of the default one')
    .option(
      '--port-offset <n>',
      "with --to: the group's port minus the client port (default: the first free multiple of 10)",
      offsetArgument,
    )
    .option('--check', 'only show what would be imported', false)
    .addOption(
      new Option(
        '--sessions <which>',
        'recent: keep them if the last write is less than an hour old',
      )
        .choices(['recent', 'keep', 'drop'])
        .default('recent'),
    )
    .option('--cluster-id <id>', 'the clusterId of the new nodes', CLUSTER_ID_DEFAULT)
    .option('--skip-damaged', 'import what is readable, even if some data is lost', false)
    .option(
      '--absent <id,...>',
      'with --server: members that are down but have this release installed',
      idsArgument,
    )
    .hook('preAction', ignoreImpliedServer);
  withCluster(command)
    .addHelpText('after', IMPORT_HELP)
    .action(async (paths: readonly string[], options: ImportCommandOptions) => {
      const { runImport } = await import('./import.ts');
      onExitCode(await runImport(paths, options));
    });
}

/** Only a server on the command line is a destination, and an offline import looks up no name. */
function ignoreImpliedServer(command: Command): void {
  if (command.getOptionValueSource('server') !== 'cli') command.setOptionValue('server', []);
}

function offsetArgument(text: string): number {
  const offset = Number(text);
  if (/^[+-]?\d+$/.test(text) && offset !== 0 && Math.abs(offset) < PORT_MAX) return offset;
  throw new InvalidArgumentError(
    'It must be a difference of two ports, like 10 for 2191 and 2181.',
  );
}

const SUBTREES_MAX = 10_000;

const INSPECT_HELP = `
PATH is a data directory, one snapshot or log file, or a zoo.cfg, from ZooKeeper 3.4 to 3.9 or from
Bellwether. The snapshot and log are replayed to the state with which a server would start. Give a
separate log directory second: inspect /data/zookeeper /log/zookeeper.
A whole-cluster backup is verified, and its groups are listed; --group shows one of its trees.
A database is shown with its tables and migrations: in a data directory, a backup or an SQLite file.
A snapshot, backup or log may also come from a pipe, or from standard input as "-".
Nothing is written, and the server may be running.

Since 3.6, ZooKeeper's logs have a digest of the tree: "matches" proves that nothing is missing.`;

export function addInspect(program: Command, onExitCode: (code: number) => void): void {
  program
    .command('inspect <PATH...>')
    .description('show the contents of ZooKeeper or Bellwether data files')
    .option('--path <znode>', 'who changed this znode, and when, as far as the logs go back')
    .option('--group <name>', 'a named group instead of the default one')
    .option('--subtrees <n>', 'number of largest subtrees to show', subtreesArgument, 10)
    .option('--json', 'print JSON', false)
    .addHelpText('after', INSPECT_HELP)
    .action(async (paths: readonly string[], options: InspectOptions) => {
      const { showInspection } = await import('./inspect.ts');
      onExitCode(await showInspection(paths, options));
    });
}

const subtreesArgument = (text: string): number => wholeArgument(text, 0, SUBTREES_MAX);
