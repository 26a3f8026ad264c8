import type { Command } from 'commander';
import { directoryArgument } from '../arguments.ts';
import { zxidArgument } from './backup-command.ts';
import type { RecoverOptions } from './recover.ts';

const RECOVER_HELP = `
Use it when a majority of the nodes is lost for good, or a single node is damaged. Stop every node, and
name all data directories that are left, damaged ones too. For each group the command takes the most
complete copy, says what may be missing, and asks. It never changes or deletes an original file.

Start each initial member of the new cluster on a copy of the result. The members, their ids and their
number may differ from the old ones. All sessions end, zxids and fencing tokens go on above all earlier
ones, and old members are refused. Run it once: two runs make two clusters. See docs/operating/backup.md.`;

/** bellwether recover. */
export function addRecover(program: Command, onExitCode: (code: number) => void): void {
  const directories = (text: string, before: readonly string[] = []): readonly string[] => [
    ...before,
    directoryArgument(text),
  ];
  program
    .command('recover')
    .description('make a new cluster from the data directories that survive a disaster')
    .argument('<DIR...>', 'the data directories of stopped nodes', directories)
    .option('--to <dir...>', 'new or empty directories; each gets the same data', directories)
    .option(
      '--in-place',
      'each DIR gets the new data; its files move to DIR/before-recovery',
      false,
    )
    .option('--check', 'only say what would be recovered', false)
    .option('--yes', 'do not ask', false)
    .option('--above <zxid>', 'a zxid that clients have seen: new ones are higher', zxidArgument)
    .option('--cluster-id <id>', 'as in the settings of the new nodes (default: the old one)')
    .option('--json', 'for programs', false)
    .addHelpText('after', RECOVER_HELP)
    .action(async (paths: readonly string[], options: RecoverOptions) => {
      const { runRecover } = await import('./recover.ts');
      onExitCode(await runRecover(paths, options));
    });
}
