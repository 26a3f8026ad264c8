import { textTable } from '../../common/text/text-table.ts';
import { openInput } from '../../tools/migrate/input-file.ts';
import { isClusterBackup, openAnyBackup } from '../../zookeeper/backup-format/cluster-file.ts';
import { kindOfInput } from '../../zookeeper/backup-format/file-content.ts';
import {
  folderBytesIn,
  folderRows,
  intoServiceText,
  newFolder,
  writeFolder,
} from './plain-folder.ts';
import type { Reporter } from './restore-cluster.ts';

/** Writing the folder shows its own progress. */
const UNSHOWN = { begin: () => undefined, add: () => undefined };

/** Runs `restore --data`. @returns the JSON report */
export async function extractFolder(
  path: string,
  options: { readonly to?: string; readonly check: boolean },
  { progress, say }: Reporter,
): Promise<object> {
  const to = newFolder(options.to, '--data needs --to DIR, a new or empty directory');
  const file = await openInput(path);
  // An application without groups writes a tree. Other files fail with their own message.
  const isTree = ['snapshot', 'gzip'].includes(kindOfInput(file)) && !(await isClusterBackup(file));
  const image = isTree ? undefined : await openAnyBackup(file, options.check ? progress : UNSHOWN);
  const snapshot = await folderBytesIn(image, path);
  const { createdMs } = image!.manifest;
  const taken = new Date(createdMs).toISOString();
  if (options.check) {
    for await (const chunk of snapshot) void chunk;
    say(`The folder of ${taken} would be written to ${to}.`);
    return { createdMs };
  }
  const saved = await writeFolder(to, progress, (save) => save(snapshot));
  say(
    [...textTable([...folderRows(saved), ['taken', taken]]), '', intoServiceText(saved)].join('\n'),
  );
  const { directory: _to, ...contents } = saved;
  return { createdMs, to, ...contents };
}
