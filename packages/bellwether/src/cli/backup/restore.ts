import { resolve } from 'node:path';
import { zxidText } from '@bellwether/zookeeper-files';
import { EXIT_DONE } from '../../exit-codes.ts';
import { zxidAfterRestore } from '../../moving/backup/backup-reader.ts';
import { coordinatorOf, loadBackup } from '../../moving/backup/loaded-backup.ts';
import {
  checkIsFree,
  unfinishedDirectory,
  writeInitialDirectory,
} from '../../moving/initial-directory.ts';
import { openInput } from '../../moving/input-file.ts';
import { ProgressLine } from '../../moving/progress.ts';
import { isStandardOutput } from '../../user-paths.ts';
import { restoreSubtree, type SubtreeRestoreOptions } from '../history/restore-subtree.ts';
import { explainingFiles, removingOnSignal } from '../moving-trouble.ts';
import { restoreCluster, type Telling } from './restore-cluster.ts';
import { planFields, planText } from './restore-text.ts';

export interface RestoreOptions extends SubtreeRestoreOptions {
  readonly subtree?: string;
  readonly to?: string;
  readonly clusterId: string;
}

/** @throws UserError, which says whether anything was changed */
export async function runRestore(file: string, options: RestoreOptions): Promise<number> {
  const { to, subtree, json, check } = options;
  const progress = new ProgressLine();
  const out = isStandardOutput(options.save ?? '') ? process.stderr : process.stdout;
  const say = (text: string): void => {
    progress.end();
    if (!json) out.write(`${text}\n`);
  };
  const fields = await explainingFiles(() => {
    if (subtree !== undefined) return restoreSubtree(file, subtree, options, { progress, say });
    return to === undefined
      ? restoreCluster(file, options, { progress, say })
      : restoreDirectory(file, resolve(to), options, { progress, say });
  }).finally(() => progress.end());
  if (check) say('Nothing was changed.');
  const report = { restored: !check, ...fields };
  if (json) out.write(`${JSON.stringify(report, undefined, 2)}\n`);
  return EXIT_DONE;
}

async function restoreDirectory(
  file: string,
  to: string,
  { check, clusterId, above = 0 }: RestoreOptions,
  { progress, say }: Telling,
): Promise<object> {
  checkIsFree(to);
  const backup = await loadBackup(await openInput(file), progress);
  const { summary } = backup;
  const zxid = zxidAfterRestore(summary.zxid, above);
  say(planText(summary));
  if (check) return planFields(summary);
  const coordinator = coordinatorOf(backup, zxid);
  // The cluster's time never goes back, so it must not begin in the future.
  const timeMs = Math.min(summary.newestMs, Date.now());
  await removingOnSignal(unfinishedDirectory(to), () =>
    writeInitialDirectory(to, { coordinator, clusterId, timeMs }, progress),
  );
  say(`${to} is ready; zxids go on from ${zxidText(zxid)}.`);
  say('Give a copy to every founder, or start one node with it and let the others join.');
  return { ...planFields(summary), to, zxid: zxidText(zxid), stateDigest: coordinator.digest() };
}
