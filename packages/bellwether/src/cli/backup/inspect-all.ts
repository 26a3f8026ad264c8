import { statSync } from 'node:fs';
import { summaryOf } from '@bellwether/cluster/internal';
import { EXIT_USAGE } from '../../common/exit-codes.ts';
import type { Progress } from '../../common/progress.ts';
import { textTable } from '../../common/text/text-table.ts';
import { UserError } from '../../common/user-error.ts';
import {
  isClusterBackup,
  openAnyBackup,
  verifyClusterBackup,
} from '../../zookeeper/backup-format/cluster-file.ts';
import type { InputFile } from '../../zookeeper/backup-format/file-content.ts';
import { clusterFields, clusterText, nameOfGroup } from './cluster-text.ts';

/** Verifies a whole-cluster backup, and returns what to print; undefined for any other input. */
export async function inspectClusterBackup(
  inputs: readonly (string | InputFile)[],
  { json, path }: { readonly json: boolean; readonly path?: string },
  progress: Progress,
): Promise<string | undefined> {
  const file = inputs.length === 1 ? fileOf(inputs[0] as string | InputFile) : undefined;
  if (file === undefined || !(await isClusterBackup(file))) return undefined;
  if (path !== undefined)
    throw new UserError('--path needs a log, and a backup has none', EXIT_USAGE);
  const image = await openAnyBackup(file, progress);
  const { kind, clusterId, createdMs } = image.manifest;
  const fields = { system: 'Bellwether', source: file.path, kind, verified: true };
  const head = [
    ['backup', `${file.path}, of a ${kind === 'server' ? kind : 'program'}: checksums match`],
  ];
  if (kind === 'server') {
    const summary = await verifyClusterBackup(image);
    return json ? jsonOf({ ...fields, ...clusterFields(summary) }) : clusterText(summary, head);
  }
  const { parts } = await summaryOf(image);
  const groups = parts.map(({ group: name, index, bytes }) => ({ name, index, bytes }));
  if (json) return jsonOf({ ...fields, clusterId, createdMs, groups });
  const rows = groups.map(({ name, index, bytes }) => [nameOfGroup(name), `${index}`, `${bytes}`]);
  return [
    ...textTable([...head, ['taken', new Date(createdMs).toISOString()]]),
    '',
    ...textTable([['group', 'index', 'bytes'], ...rows]),
  ].join('\n');
}

const jsonOf = (fields: object): string => JSON.stringify(fields, undefined, 2);

function fileOf(input: string | InputFile): InputFile | undefined {
  if (typeof input !== 'string') return input;
  const stats = statSync(input, { throwIfNoEntry: false });
  return stats?.isFile() === true ? { path: input, bytes: stats.size } : undefined;
}
