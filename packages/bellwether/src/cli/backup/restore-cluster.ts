import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { followLinks, isOpenAs, STANDARD_STREAM } from '@bellwether/storage';
import { zxidText } from '@bellwether/zookeeper-files';
import { DataError } from '../../common/data-error.ts';
import type { Progress } from '../../common/progress.ts';
import { UserError } from '../../common/user-error.ts';
import { loadBackup } from '../../tools/backup/loaded-backup.ts';
import { type Losses, lossesOf } from '../../tools/backup/losses.ts';
import { backupPath } from '../../zookeeper/backup-format/backup-file.ts';
import {
  type BackupSummary,
  zxidAfterRestore,
} from '../../zookeeper/backup-format/backup-reader.ts';
import { timeStamp } from '../../zookeeper/backup-format/cluster-file.ts';
import { type InputFile, unpacked } from '../../zookeeper/backup-format/file-content.ts';
import { INDETERMINATE } from '../../zookeeper/backups/running-restore.ts';
import { AdminLink, AdminRefusal } from '../admin/admin-link.ts';
import type { ClusterOptions } from '../admin/admin-options.ts';
import { findAdmin } from '../admin/find-admin.ts';
import { confirm, UNCHANGED } from '../confirm.ts';
import { save } from './backup.ts';
import { counted, planFields, planText } from './restore-text.ts';

/** The options that the cluster receives. */
interface RestoreQuery {
  readonly absent?: readonly number[];
  readonly above?: number;
}

export interface LiveRestoreOptions extends ClusterOptions, RestoreQuery {
  readonly check: boolean;
  readonly yes: boolean;
  readonly json: boolean;
  readonly save?: string;
}

/** Where a restore reports its progress and messages. */
export interface Reporter {
  readonly progress: Progress;
  readonly say: (text: string) => void;
}

/**
 * Shows what will be lost, asks for confirmation, saves the current state, and restores.
 *
 * @returns the JSON report
 */
export async function restoreCluster(
  file: InputFile,
  options: LiveRestoreOptions,
  { progress, say }: Reporter,
): Promise<object> {
  const { link, summary, losses } = await plan(file, options, progress);
  const zxids = { backup: summary.zxid, present: losses.present.zxid };
  lowestZxidAfter(zxids, options);
  say(planText(summary, losses));
  if (options.check) return planFields(summary, losses);
  if (!options.yes) await confirm('replace all znodes of the cluster', options);
  // Save only after the confirmation, which may have taken a long time.
  const saved = await link.snapshot((content) =>
    savingPresent(file, options.save, {
      name: `before-restore-${timeStamp()}-${content.zxid.toString(16)}.snapshot`,
      pathOf: (wanted) => backupPath(wanted, content.zxid),
      write: (path) => save(content, path, progress),
    }),
  );
  say(`The current state was saved to ${saved === STANDARD_STREAM ? 'standard output' : saved}.`);
  progress.begin('restoring', file.bytes);
  const chunks = unpacked(file, (bytes) => progress.add(bytes));
  const { zxid, sessionsEnded } = await sendTree(link, chunks, zxids, options);
  say(`Restored at zxid ${zxidText(zxid)}; ${counted(sessionsEnded, 'session')} ended.`);
  return { ...planFields(summary, losses), saved, zxid: zxidText(zxid), sessionsEnded };
}

interface Zxids {
  readonly backup: number;
  readonly present: number;
}

/** @throws DataError if no higher zxid is available */
const lowestZxidAfter = ({ backup, present }: Zxids, { above = 0 }: RestoreQuery): number =>
  zxidAfterRestore(backup, Math.max(present, above));

/** Replaces one tree. @throws UserError, which says whether it may have happened */
export async function sendTree(
  link: AdminLink,
  chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  zxids: Zxids,
  options: RestoreQuery,
): Promise<{ zxid: number; sessionsEnded: number }> {
  const zxidMin = lowestZxidAfter(zxids, options);
  let isSent = false;
  async function* body(): AsyncGenerator<Uint8Array> {
    for await (const chunk of chunks) yield new Uint8Array(chunk);
    isSent = true;
  }
  const answer = await link.restore(queryOf(options), body()).catch((error: UserError) => {
    const status = error instanceof AdminRefusal ? error.httpStatus : undefined;
    if (status === INDETERMINATE) throw error;
    const unknown = `The restore may have happened: the zxid of the cluster is then ${zxidText(zxidMin)} or higher.`;
    throw new UserError(`${error.message}\n${isSent && !status ? unknown : UNCHANGED}`);
  });
  const zxid = Number(answer['restored_at_zxid']);
  return { zxid, sessionsEnded: Number(answer['sessions_ended']) };
}

/** Checks the caller's permissions and the members. @throws UserError */
export async function checkRestore(link: AdminLink, options: RestoreQuery): Promise<void> {
  await link.restore(new URLSearchParams([...queryOf(options), ['check', 'true']]));
}

/** A separate function, so that the backup's tree can be freed when it returns. */
async function plan(
  file: InputFile,
  options: LiveRestoreOptions,
  progress: Progress,
): Promise<{ link: AdminLink; summary: BackupSummary; losses: Losses }> {
  const backup = await loadBackup(file, progress);
  const link = new AdminLink(await findAdmin(options), options);
  await checkRestore(link, options);
  const losses = await link.snapshot((cluster) => lossesOf(backup, cluster, progress));
  return { link, summary: backup.summary, losses };
}

function queryOf({ above, absent }: RestoreQuery): URLSearchParams {
  return new URLSearchParams({
    ...(above !== undefined && { above: zxidText(above) }),
    ...(absent !== undefined && { absent: absent.join(',') }),
  });
}

interface PresentState {
  /** The default file name. */
  readonly name: string;
  readonly pathOf: (wanted: string) => string;
  readonly write: (path: string) => Promise<{ readonly file: string }>;
}

/** Saves the current state to `wanted`, or next to the backup. @returns the file */
export async function savingPresent(
  file: InputFile,
  wanted: string | undefined,
  { name, pathOf, write }: PresentState,
): Promise<string> {
  try {
    const isFile = file.content === undefined;
    const beside = isFile && !isOpenAs(file.path, 0) ? dirname(file.path) : '.';
    const path = pathOf(wanted ?? join(beside, name));
    if (isFile && existsSync(path) && followLinks(path) === followLinks(file.path)) {
      throw new DataError(`${path} is the backup being restored`);
    }
    return (await write(path)).file;
  } catch (error) {
    if (!(error instanceof DataError)) throw error;
    const advice = 'Use --save to choose where the current state is saved.';
    throw new UserError(`${error.message}\n${advice} ${UNCHANGED}`);
  }
}
