import { unfinishedPath } from '@bellwether/cluster/internal';
import { isStandardOutput } from '@bellwether/storage';
import { zxidText } from '@bellwether/zookeeper-files';
import { EXIT_DONE, EXIT_FAILED, EXIT_USAGE } from '../../common/exit-codes.ts';
import { type Progress, ProgressLine } from '../../common/progress.ts';
import { textTable } from '../../common/text/text-table.ts';
import { UserError } from '../../common/user-error.ts';
import { backupOfNodes } from '../../tools/backup/stopped-nodes.ts';
import type { BackupContent } from '../../zookeeper/backup-format/backup-content.ts';
import {
  backupPath,
  saveBackup,
  type SavedBackup,
} from '../../zookeeper/backup-format/backup-file.ts';
import type { PointInTime } from '../../zookeeper/history/point-in-time.ts';
import { AdminLink } from '../admin/admin-link.ts';
import type { ClusterOptions } from '../admin/admin-options.ts';
import { findAdmin } from '../admin/find-admin.ts';
import type { AppOptions } from '../app/app-options.ts';
import { withPastTree } from '../history/past-tree.ts';
import { withFileErrors, removingOnSignal } from '../file-work.ts';
import { backUpAll, keptNotes, type Report } from './backup-all.ts';
import { backUpFolder } from './backup-folder.ts';
import { counted } from './restore-text.ts';
import { savePastDatabase } from '../history/past-database.ts';

export interface BackupOptions extends ClusterOptions, AppOptions {
  readonly from?: readonly string[];
  readonly all: boolean;
  readonly at?: PointInTime;
  readonly group?: string;
  readonly database?: string | true;
  readonly data?: true;
  readonly json: boolean;
}

interface BackupReport extends SavedBackup {
  readonly from: string;
  readonly notes: readonly string[];
  /** The named groups that a backup of the default group omits. */
  readonly groupsLeftOut?: readonly string[];
}

const GROUPS_NAMED = 5;

/** @throws UserError; an existing file is then left unchanged */
export async function runBackup(wanted: string, options: BackupOptions): Promise<number> {
  if (wanted === '') throw new UserError('missing output file', EXIT_USAGE);
  if (options.group !== undefined && options.at === undefined) {
    throw new UserError("--group needs --at; name a group's port with --server", EXIT_USAGE);
  }
  const progress = new ProgressLine();
  const report = await withFileErrors(async () => {
    if (options.data) return await backUpFolder(wanted, options, progress);
    if (options.database !== undefined) return await savePastDatabase(wanted, options);
    if (options.isForApp === true) return await backUpApp(wanted, options, progress);
    if (options.all) return await backUpAll(wanted, options, progress);
    return reportOf(await backUp(wanted, options, progress));
  }).finally(() => progress.end());
  const out = isStandardOutput(wanted) ? process.stderr : process.stdout;
  out.write(`${options.json ? JSON.stringify(report.fields, undefined, 2) : report.text}\n`);
  const exitCode = report.isPartial === true ? EXIT_FAILED : EXIT_DONE;
  // JSON on standard error must stay valid; its notes include the warnings.
  if (options.json && out === process.stderr) return exitCode;
  for (const warning of report.warnings) process.stderr.write(`warning: ${warning}\n`);
  return exitCode;
}

async function backUpApp(
  wanted: string,
  options: BackupOptions,
  progress: Progress,
): Promise<Report> {
  const { downloadAppBackup } = await import('../app/download-backup.ts');
  const { saved, from } = await downloadAppBackup(wanted, options, progress);
  return 'fields' in saved ? saved : reportOf({ ...saved, from, notes: [] });
}

function reportOf(report: BackupReport): Report {
  const { groupsLeftOut: names = [], notes, zxid } = report;
  const named = `${names.slice(0, GROUPS_NAMED).join(', ')}${names.length > GROUPS_NAMED ? ', ...' : ''}`;
  const warning = `this file leaves out ${counted(names.length, 'group')} (${named}): add --all to back up every group`;
  const warnings = [...(names.length === 0 ? [] : [warning]), ...keptNotes(report)];
  const fields = { ...report, zxid: zxidText(zxid), notes: [...notes, ...warnings] };
  return { text: textOf(report), fields, warnings };
}

async function backUp(
  wanted: string,
  options: BackupOptions,
  progress: Progress,
): Promise<BackupReport> {
  if (options.at !== undefined) {
    return await withPastTree(options.at, options, progress, async (content, from) => ({
      ...(await save(content, wanted, progress)),
      from,
      notes: [],
    }));
  }
  if (options.from !== undefined) {
    const { content, ...origin } = await backupOfNodes(options.from, progress);
    return { ...(await save(content, wanted, progress)), ...origin };
  }
  const link = new AdminLink(await findAdmin(options), options);
  const saved = await link.snapshot((content) => save(content, wanted, progress));
  // ZooKeeper and releases without groups reject this request.
  const groups = link.group === null ? await link.groups().catch(() => []) : [];
  const leftOut = groups.length > 0 && { groupsLeftOut: groups.map(({ name }) => name) };
  return { ...saved, from: link.name, notes: [], ...leftOut };
}

/** Writes a backup to `wanted`, and removes the unfinished file on Ctrl-C. */
export function save(
  content: BackupContent,
  wanted: string,
  progress: Progress,
): Promise<SavedBackup> {
  const file = backupPath(wanted, content.zxid);
  return removingOnSignal(unfinishedPath(file), () => saveBackup(content, file, progress));
}

function textOf(report: BackupReport): string {
  const { file, bytes, znodes, ephemerals, sessions } = report;
  const owned = `${counted(sessions, 'session')} with ${counted(ephemerals, 'ephemeral')}`;
  return textTable([
    ['file', `${file}, ${counted(bytes, 'byte')}`],
    ['from', report.from],
    ['zxid', zxidText(report.zxid)],
    ['holds', `${counted(znodes, 'znode')}; ${owned}`],
    ...report.notes.map((note) => ['note', note]),
  ]).join('\n');
}
