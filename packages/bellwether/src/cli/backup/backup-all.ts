import { type Image, unfinishedPath } from '@bellwether/cluster/internal';
import { STANDARD_STREAM } from '@bellwether/storage';
import type { Progress } from '../../common/progress.ts';
import { survivingServers } from '../../tools/backup/tree-replayer.ts';
import {
  clusterBackupPath,
  saveClusterBackup,
  type SavedCluster,
} from '../../zookeeper/backup-format/cluster-file.ts';
import { AdminLink } from '../admin/admin-link.ts';
import type { ClusterOptions } from '../admin/admin-options.ts';
import { findAdmin } from '../admin/find-admin.ts';
import { removingOnSignal } from '../moving-trouble.ts';
import { clusterFields, clusterText, survivorNotes } from './cluster-text.ts';
import { counted } from './restore-text.ts';

/** A command's result, for people and for programs. */
export interface Report {
  readonly text: string;
  readonly fields: object;
  /** For standard error. */
  readonly warnings: readonly string[];
}

/** `backup --all`. The file is as it was when it throws. */
export async function backUpAll(
  wanted: string,
  options: ClusterOptions & { readonly from?: readonly string[] },
  progress: Progress,
): Promise<Report> {
  const file = clusterBackupPath(wanted);
  if (options.from === undefined) {
    const link = new AdminLink(await findAdmin(options), options).ofGroup(null);
    const saved = await link.cluster(undefined, (image) => saveAll(image, file, progress));
    return reportOf(saved, link.name, []);
  }
  const survivors = survivingServers(options.from);
  const saved = await saveAll(survivors.image('omitted'), file, progress);
  const from = new Set(survivors.report.groups.flatMap((group) => group.from));
  return reportOf(saved, [...from].join(', '), survivorNotes(survivors.report));
}

/** Ctrl-C leaves nothing behind. */
export function saveAll(image: Image, file: string, progress: Progress): Promise<SavedCluster> {
  return removingOnSignal(unfinishedPath(file), () => saveClusterBackup(image, file, progress));
}

function reportOf(saved: SavedCluster, from: string, notes: readonly string[]): Report {
  const head = [
    [
      'file',
      `${saved.file === STANDARD_STREAM ? 'standard output' : saved.file}, ${counted(saved.bytes, 'byte')}`,
    ],
    ['from', from],
  ];
  const fields = { ...clusterFields(saved), from, notes };
  return { text: clusterText(saved, head), fields, warnings: notes };
}
