import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { zxidText } from '@bellwether/zookeeper-files';
import { backupPath } from '../../moving/backup/backup-file.ts';
import { zxidAfterRestore, type BackupSummary } from '../../moving/backup/backup-reader.ts';
import { loadBackup } from '../../moving/backup/loaded-backup.ts';
import { lossesOf, type Losses } from '../../moving/backup/losses.ts';
import { unpacked, type InputFile } from '../../moving/file-content.ts';
import { openInput } from '../../moving/input-file.ts';
import { MovingError } from '../../moving/moving-error.ts';
import type { Progress } from '../../moving/progress.ts';
import { INDETERMINATE } from '../../server/backups/running-restore.ts';
import { followLinks, isOpenAs, STANDARD_STREAM } from '../../user-paths.ts';
import { confirm, UNCHANGED } from '../confirm.ts';
import { UserError } from '../user-error.ts';
import { AdminLink, AdminRefusal } from '../admin/admin-link.ts';
import { save } from './backup.ts';
import type { ClusterOptions } from '../admin/admin-options.ts';
import { findAdmin } from '../admin/find-admin.ts';
import { counted, planFields, planText } from './restore-text.ts';

export interface LiveRestoreOptions extends ClusterOptions {
  readonly check: boolean;
  readonly yes: boolean;
  readonly json: boolean;
  readonly save?: string;
  readonly absent?: readonly number[];
  readonly above?: number;
}

/** How a restore tells a person what it does. */
export interface Telling {
  readonly progress: Progress;
  readonly say: (text: string) => void;
}

/**
 * Says what will be lost, asks, saves what is there, and restores.
 *
 * @returns what programs are told
 */
export async function restoreCluster(
  path: string,
  options: LiveRestoreOptions,
  { progress, say }: Telling,
): Promise<object> {
  const file = await openInput(path);
  const { link, summary, losses } = await plan(file, options, progress);
  const zxidMin = zxidAfterRestore(summary.zxid, Math.max(losses.present.zxid, options.above ?? 0));
  say(planText(summary, losses));
  if (options.check) return planFields(summary, losses);
  if (!options.yes) await confirm('replace all znodes of the cluster', options);
  // Only now: a person may have thought for a long time.
  const saved = await savePresent(link, file, options, progress);
  say(`The present state is saved in ${saved === STANDARD_STREAM ? 'standard output' : saved}.`);
  let isSent = false;
  async function* body(): AsyncGenerator<Uint8Array> {
    progress.begin('restoring', file.bytes);
    for await (const chunk of unpacked(file, (bytes) => progress.add(bytes))) {
      yield new Uint8Array(chunk);
    }
    isSent = true;
  }
  const answer = await link.restore(queryOf(options), body()).catch((error: UserError) => {
    const status = error instanceof AdminRefusal ? error.httpStatus : undefined;
    if (status === INDETERMINATE) throw error;
    const unknown = `The restore may have happened: the zxid of the cluster is then ${zxidText(zxidMin)} or higher.`;
    throw new UserError(`${error.message}\n${isSent && !status ? unknown : UNCHANGED}`);
  });
  const zxid = zxidText(Number(answer['restored_at_zxid']));
  const sessionsEnded = Number(answer['sessions_ended']);
  say(`Restored at zxid ${zxid}; ${counted(sessionsEnded, 'session')} ended.`);
  return { ...planFields(summary, losses), saved, zxid, sessionsEnded };
}

/** The backup's tree is in memory only for so long. */
async function plan(
  file: InputFile,
  options: LiveRestoreOptions,
  progress: Progress,
): Promise<{ link: AdminLink; summary: BackupSummary; losses: Losses }> {
  const backup = await loadBackup(file, progress);
  const link = new AdminLink(await findAdmin(options), options);
  await link.restore(new URLSearchParams([...queryOf(options), ['check', 'true']]));
  const losses = await link.snapshot((cluster) => lossesOf(backup, cluster, progress));
  return { link, summary: backup.summary, losses };
}

function queryOf({ above, absent }: LiveRestoreOptions): URLSearchParams {
  return new URLSearchParams({
    ...(above !== undefined && { above: zxidText(above) }),
    ...(absent !== undefined && { absent: absent.join(',') }),
  });
}

/** @returns the file */
function savePresent(
  link: AdminLink,
  file: InputFile,
  options: LiveRestoreOptions,
  progress: Progress,
): Promise<string> {
  return link.snapshot(async (content) => {
    const time = new Date().toISOString().replaceAll(/[-:]|\.\d+/g, '');
    const name = `before-restore-${time}-${content.zxid.toString(16)}.snapshot`;
    try {
      const isFile = file.content === undefined;
      const beside = isFile && !isOpenAs(file.path, 0) ? dirname(file.path) : '.';
      const path = backupPath(options.save ?? join(beside, name), content.zxid);
      if (isFile && existsSync(path) && followLinks(path) === followLinks(file.path)) {
        throw new MovingError(`${path} is the backup that is to be restored`);
      }
      return (await save(content, path, progress)).file;
    } catch (error) {
      if (!(error instanceof MovingError)) throw error;
      const advice = 'Say with --save where the present state is to go.';
      throw new UserError(`${error.message}\n${advice} ${UNCHANGED}`);
    }
  });
}
