import type { Command } from 'commander';
import { wholeArgument } from '../arguments.ts';
import type { InspectOptions } from './inspect.ts';

const SUBTREES_MAX = 10_000;

const INSPECT_HELP = `
PATH is a data directory, one snapshot or log in it, or the zoo.cfg that names the directories; of
ZooKeeper 3.4 to 3.9 or of Bellwether. Snapshot and log are read to the state with which a server would
start. Logs in a directory of their own are named behind the other: inspect /data/zookeeper /log/zookeeper.
A whole-cluster backup is verified, and its groups are listed.
A snapshot, backup or log may also come from a pipe, or from standard input as "-".
Nothing is written, and the server may be running.

From 3.6 on ZooKeeper's logs have a digest of the tree: "matches" proves that nothing is missing.`;

export function addInspect(program: Command, onExitCode: (code: number) => void): void {
  program
    .command('inspect <PATH...>')
    .description('show what the files of ZooKeeper or Bellwether hold')
    .option('--path <znode>', 'who changed this znode, and when, as far as the logs go back')
    .option('--subtrees <n>', 'how many of the largest subtrees', subtreesArgument, 10)
    .option('--json', 'for programs', false)
    .addHelpText('after', INSPECT_HELP)
    .action(async (paths: readonly string[], options: InspectOptions) => {
      const { showInspection } = await import('./inspect.ts');
      onExitCode(await showInspection(paths, options));
    });
}

const subtreesArgument = (text: string): number => wholeArgument(text, 0, SUBTREES_MAX);
