import { type Command, Option } from 'commander';
import { CLUSTER_ID_DEFAULT } from '../../config/defaults.ts';
import { directoryArgument } from '../arguments.ts';
import type { ImportCommandOptions } from './import.ts';

const IMPORT_HELP = `
PATH is what "bellwether inspect" takes: a data directory of ZooKeeper 3.4 to 3.9, its zoo.cfg, or a
snapshot. Stop the ensemble first, and name the directories of a majority of its servers: the one that an
election would take is imported. The files stay as they are.

DIR becomes the dataDir of the new nodes. Give a copy to every founder, or start one node with it and let
the others join (docs/migrating/import.md). For a node that is started with a zoo.cfg it is dataDir/bellwether.

Clients go on with their sessions, locks and ephemerals, if they come back in time.`;

export function addImport(program: Command, onExitCode: (code: number) => void): void {
  program
    .command('import <PATH...>')
    .description('make a data directory of what an ensemble of ZooKeeper has left')
    .option('--to <dir>', 'the data directory to fill: new, or empty', directoryArgument)
    .option('--check', 'only say what would be imported', false)
    .addOption(
      new Option('--sessions <which>', 'recent: if the last write is less than an hour old')
        .choices(['recent', 'keep', 'drop'])
        .default('recent'),
    )
    .option('--cluster-id <id>', 'as in the settings of the new nodes', CLUSTER_ID_DEFAULT)
    .option('--skip-damaged', 'take what can be read, though some is lost', false)
    .option('--json', 'for programs', false)
    .addHelpText('after', IMPORT_HELP)
    .action(async (paths: readonly string[], options: ImportCommandOptions) => {
      const { runImport } = await import('./import.ts');
      onExitCode(await runImport(paths, options));
    });
}
