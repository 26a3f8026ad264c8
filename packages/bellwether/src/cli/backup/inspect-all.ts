import { statSync } from 'node:fs';
import { type Image, stateBytesOf, summaryOf } from '@bellwether/cluster/internal';
import { EXIT_USAGE } from '../../common/exit-codes.ts';
import type { Progress } from '../../common/progress.ts';
import { textTable } from '../../common/text/text-table.ts';
import { UserError } from '../../common/user-error.ts';
import { missingGroup } from '../../tools/migrate/group-names.ts';
import {
  inspect,
  type InspectionReport,
  type InspectOptions,
} from '../../tools/migrate/inspect.ts';
import { findSources } from '../../tools/migrate/sources.ts';
import {
  isClusterBackup,
  openAnyBackup,
  verifyClusterBackup,
} from '../../zookeeper/backup-format/cluster-file.ts';
import type { InputFile } from '../../zookeeper/backup-format/file-content.ts';
import { clusterFields, clusterText, missingRows, nameOfGroup } from './cluster-text.ts';
import { statesLines } from './states-text.ts';
import { contentsOfBytes, type StoredState } from './stored-states.ts';

const OWNERS = {
  server: 'a server, or of an application without databases',
  cluster: 'a program',
  host: 'a program',
  app: 'an application',
};

/** The whole-cluster backup, if that is the only input. @throws UserError for --path */
export async function clusterBackupAmong(
  inputs: readonly (string | InputFile)[],
  { path }: { readonly path?: string },
): Promise<InputFile | undefined> {
  const file = inputs.length === 1 ? fileOf(inputs[0] as string | InputFile) : undefined;
  if (file === undefined || !(await isClusterBackup(file))) return undefined;
  if (path === undefined) return file;
  throw new UserError('--path needs a log, and a backup has none', EXIT_USAGE);
}

/** Verifies a whole-cluster backup, and describes one of its trees. */
export async function inspectGroupOfBackup(
  file: InputFile,
  group: string,
  options: InspectOptions,
): Promise<InspectionReport> {
  const { manifest, parts } = await openAnyBackup(file, options.progress);
  if (manifest.kind !== 'server') {
    const message = `${file.path} is the backup of a program, whose groups are not trees: omit --group`;
    throw new UserError(message, EXIT_USAGE);
  }
  const names = manifest.groups.map(({ name }) => name);
  if (!names.includes(group)) throw missingGroup(file.path, group, names);
  const chunks: Uint8Array[] = [];
  for await (const part of parts) {
    if (part.group !== group) continue;
    for await (const chunk of part.chunks) chunks.push(new Uint8Array(chunk));
  }
  const content = Buffer.concat(chunks);
  const [source] = findSources([{ path: file.path, bytes: content.length, content }]);
  return { ...(await inspect(source!, options)), system: 'Bellwether', group, groups: names };
}

/** Verifies a whole-cluster backup, and returns what to print; undefined for `--group` of trees. */
export async function describeClusterBackup(
  file: InputFile,
  { json, group }: { readonly json: boolean; readonly group?: string },
  progress: Progress,
): Promise<string | undefined> {
  const image = await openAnyBackup(file, progress);
  const { kind, clusterId, createdMs, missing } = image.manifest;
  if (group !== undefined && kind !== 'app') return undefined;
  const fields = { system: 'Bellwether', source: file.path, kind, verified: true };
  const head = [['backup', `${file.path}, of ${OWNERS[kind]}: checksums match`]];
  if (kind === 'app') {
    const { states: all = [], ...summary } = await verifyClusterBackup(image);
    const states = await withContents(
      selected(file.path, all, group),
      await openAnyBackup(file, progress),
    );
    if (json) return jsonOf({ ...fields, ...clusterFields(summary), states });
    return [clusterText({ ...summary, states: [] }, head), ...statesLines(states)].join('\n');
  }
  if (kind === 'server') {
    const summary = await verifyClusterBackup(image);
    return json ? jsonOf({ ...fields, ...clusterFields(summary) }) : clusterText(summary, head);
  }
  const { parts } = await summaryOf(image);
  const groups = parts.map(({ group: name, index, bytes }) => ({ name, index, bytes }));
  if (json) return jsonOf({ ...fields, clusterId, createdMs, groups, missing });
  const rows = groups.map(({ name, index, bytes }) => [nameOfGroup(name), `${index}`, `${bytes}`]);
  return [
    ...textTable([...head, ['taken', new Date(createdMs).toISOString()], ...missingRows(missing)]),
    '',
    ...textTable([['group', 'index', 'bytes'], ...rows]),
  ].join('\n');
}

/** The group that `--group` names, or all. @throws if there is no such group */
export function selected<Group extends { readonly name: string }>(
  source: string,
  all: readonly Group[],
  group: string | undefined,
): readonly Group[] {
  const names = all.map(({ name }) => name);
  if (group !== undefined && !names.includes(group)) throw missingGroup(source, group, names);
  return all.filter(({ name }) => name === (group ?? name));
}

async function withContents(
  states: readonly StoredState[],
  { parts }: Image,
): Promise<readonly StoredState[]> {
  const described: StoredState[] = [];
  for await (const part of parts) {
    const state = states.find(({ name }) => name === part.group);
    if (state === undefined) continue;
    const contents =
      state.kind === 'sqlite' &&
      (await contentsOfBytes(`database ${state.name}`, stateBytesOf(part)));
    described.push({ ...state, ...contents });
  }
  return described;
}

const jsonOf = (fields: object): string => JSON.stringify(fields, undefined, 2);

export function fileOf(input: string | InputFile): InputFile | undefined {
  if (typeof input !== 'string') return input;
  const stats = statSync(input, { throwIfNoEntry: false });
  return stats?.isFile() === true ? { path: input, bytes: stats.size } : undefined;
}
