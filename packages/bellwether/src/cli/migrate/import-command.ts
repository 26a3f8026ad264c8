import { type Command, Option } from 'commander';
import { CLUSTER_ID_DEFAULT } from '../../config/defaults.ts';
import { directoryArgument, wholeArgument } from '../arguments.ts';
import type { ImportCommandOptions } from './import.ts';
import type { InspectOptions } from './inspect.ts';

const IMPORT_HELP = `
PATH is a data directory of ZooKeeper 3.4 to 3.9, its zoo.cfg, or a snapshot. Stop the ensemble
first, and list the directories of a majority of its servers: the one that would win an election is
imported. The original files are not changed.

DIR becomes the dataDir of the new nodes. Give a copy to every initial member, or start one node with
it and let the others join (docs/migrating/import.md). With a zoo.cfg, use dataDir/bellwether.
Clients keep their sessions, locks and ephemerals if they reconnect in time.`;

export function addImport(program: Command, onExitCode: (code: number) => void): void {
  program
    .command('import <PATH...>')
    .description('create a data directory from a stopped ZooKeeper ensemble')
    .option('--to <dir>', 'the destination: a new or empty directory', directoryArgument)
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
    .option('--json', 'print JSON', false)
    .addHelpText('after', IMPORT_HELP)
    .action(async (paths: readonly string[], options: ImportCommandOptions) => {
      const { runImport } = await import('./import.ts');
      onExitCode(await runImport(paths, options));
    });
}

const SUBTREES_MAX = 10_000;

const INSPECT_HELP = `
PATH is a data directory, one snapshot or log file, or a zoo.cfg, from ZooKeeper 3.4 to 3.9 or from
Bellwether. The snapshot and log are replayed to the state with which a server would start. Give a
separate log directory second: inspect /data/zookeeper /log/zookeeper.
A whole-cluster backup is verified, and its groups are listed.
A snapshot, backup or log may also come from a pipe, or from standard input as "-".
Nothing is written, and the server may be running.

Since 3.6, ZooKeeper's logs have a digest of the tree: "matches" proves that nothing is missing.`;

export function addInspect(program: Command, onExitCode: (code: number) => void): void {
  program
    .command('inspect <PATH...>')
    .description('show the contents of ZooKeeper or Bellwether data files')
    .option('--path <znode>', 'who changed this znode, and when, as far as the logs go back')
    .option('--subtrees <n>', 'number of largest subtrees to show', subtreesArgument, 10)
    .option('--json', 'print JSON', false)
    .addHelpText('after', INSPECT_HELP)
    .action(async (paths: readonly string[], options: InspectOptions) => {
      const { showInspection } = await import('./inspect.ts');
      onExitCode(await showInspection(paths, options));
    });
}

const subtreesArgument = (text: string): number => wholeArgument(text, 0, SUBTREES_MAX);
