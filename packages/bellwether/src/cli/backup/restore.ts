import { resolve } from 'node:path';
import {
  checkKind,
  newClusterFrom,
  unfinishedDirectory,
  writeInitialDirectories,
} from '@bellwether/cluster/internal';
import { isStandardOutput } from '@bellwether/storage';
import { zxidText } from '@bellwether/zookeeper-files';
import { EXIT_DONE, EXIT_USAGE } from '../../common/exit-codes.ts';
import { ProgressLine } from '../../common/progress.ts';
import { UserError } from '../../common/user-error.ts';
import { CLUSTER_ID_DEFAULT } from '../../config/defaults.ts';
import { coordinatorOf, loadBackup } from '../../tools/backup/loaded-backup.ts';
import { initialStateOf } from '../../tools/backup/tree-replayer.ts';
import { checkIsFree, writeInitialDirectory } from '../../tools/migrate/initial-directory.ts';
import { openInput } from '../../tools/migrate/input-file.ts';
import { zxidAfterRestore } from '../../zookeeper/backup-format/backup-reader.ts';
import {
  isClusterBackup,
  openAnyBackup,
  verifyClusterBackup,
} from '../../zookeeper/backup-format/cluster-file.ts';
import type { InputFile } from '../../zookeeper/backup-format/file-content.ts';
import { restoreSubtree, type SubtreeRestoreOptions } from '../history/restore-subtree.ts';
import { withFileErrors, removingOnSignal } from '../file-work.ts';
import { clusterFields, clusterText } from './cluster-text.ts';
import { extractDatabase } from './extract-database.ts';
import { extractFolder } from './extract-folder.ts';
import { restoreAll } from './restore-all.ts';
import { restoreCluster, type Reporter } from './restore-cluster.ts';
import { planFields, planText, startReplicasText } from './restore-text.ts';

export interface RestoreOptions extends SubtreeRestoreOptions {
  readonly subtree?: string;
  readonly to?: string;
  readonly database?: string | true;
  readonly data?: true;
  readonly group?: string;
  readonly clusterId?: string;
}

/** @throws UserError, which says whether anything was changed */
export async function runRestore(file: string, options: RestoreOptions): Promise<number> {
  const { subtree, database, json, check } = options;
  const progress = new ProgressLine();
  const out = isStandardOutput(options.save ?? '') ? process.stderr : process.stdout;
  const say = (text: string): void => {
    progress.end();
    if (!json) out.write(`${text}\n`);
  };
  const fields = await withFileErrors(() => {
    if (options.data) return extractFolder(file, options, { progress, say });
    if (database !== undefined) return extractDatabase(file, database, options, { progress, say });
    if (subtree !== undefined) return restoreSubtree(file, subtree, options, { progress, say });
    return restoreFile(file, options, { progress, say });
  }).finally(() => progress.end());
  if (check) say('Nothing was changed.');
  const report = { restored: !check, ...fields };
  if (json) out.write(`${JSON.stringify(report, undefined, 2)}\n`);
  return EXIT_DONE;
}

const ABOVE_ADVICE =
  'If an earlier cluster was restored from this file, repeat this with --above and its highest ' +
  'zxid or fencing token: otherwise they are used again.';
const COPY_ADVICE =
  'Give a copy to every initial member, or run the same command on each, before you start any.';

async function restoreFile(
  path: string,
  options: RestoreOptions,
  reporter: Reporter,
): Promise<object> {
  const to = options.to === undefined ? undefined : resolve(options.to);
  if (to !== undefined) checkIsFree(to);
  const file = await openInput(path);
  if (await isClusterBackup(file)) {
    if (to === undefined) return await restoreAll(file, options, reporter);
    return await restoreAllToDirectory(file, to, options, reporter);
  }
  if (options.group !== undefined) {
    const advice = "it holds one tree, so name the group's port with --server";
    throw new UserError(`--group needs a whole-cluster backup: ${advice}`, EXIT_USAGE);
  }
  if (to === undefined) return await restoreCluster(file, options, reporter);
  return await restoreDirectory(file, to, options, reporter);
}

async function restoreAllToDirectory(
  file: InputFile,
  to: string,
  options: RestoreOptions,
  { progress, say }: Reporter,
): Promise<object> {
  const image = await openAnyBackup(file, progress);
  const { kind } = image.manifest;
  checkKind(file.path, kind, 'server', 'app');
  const summary = await verifyClusterBackup(image);
  say(`${clusterText(summary)}\n`);
  const backup = clusterFields(summary);
  if (options.check) return { backup };
  const groups: { name: string | null; zxid: string }[] = [];
  const cluster = newClusterFrom(await openAnyBackup(file, progress), {
    origin: 'restore',
    clusterId: options.clusterId ?? summary.clusterId,
    toInitialState: initialStateOf(kind, options.above ?? 0, (name, zxid) => {
      groups.push({ name, zxid: zxidText(zxid) });
    }),
  });
  await removingOnSignal(unfinishedDirectory(to), () => writeInitialDirectories([to], cluster));
  say(`${to} is ready; zxids continue from ${groups[0]?.zxid} in the default group.`);
  if (kind === 'app') say(startReplicasText(image.manifest.groups));
  else say(COPY_ADVICE);
  if (options.above === undefined) say(ABOVE_ADVICE);
  return { backup, to, groups };
}

async function restoreDirectory(
  file: InputFile,
  to: string,
  { check, clusterId = CLUSTER_ID_DEFAULT, above = 0 }: RestoreOptions,
  { progress, say }: Reporter,
): Promise<object> {
  const backup = await loadBackup(file, progress);
  const { summary } = backup;
  const zxid = zxidAfterRestore(summary.zxid, above);
  say(planText(summary));
  if (check) return planFields(summary);
  const coordinator = coordinatorOf(backup, zxid);
  // Cluster time never goes backwards, so it must not start in the future.
  const timeMs = Math.min(summary.newestMs, Date.now());
  await removingOnSignal(unfinishedDirectory(to), () =>
    writeInitialDirectory(to, { coordinator, clusterId, origin: 'restore', timeMs }, progress),
  );
  say(`${to} is ready; zxids continue from ${zxidText(zxid)}.`);
  say(COPY_ADVICE);
  if (above === 0) say(ABOVE_ADVICE);
  return { ...planFields(summary), to, zxid: zxidText(zxid), stateDigest: coordinator.digest() };
}
