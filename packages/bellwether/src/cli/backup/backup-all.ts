import { dirname } from 'node:path';
import {
  type Image,
  missingText,
  pathFor,
  unfinishedPath,
  type Written,
} from '@bellwether/cluster/internal';
import { STANDARD_STREAM } from '@bellwether/storage';
import type { Progress } from '../../common/progress.ts';
import { withSurvivors } from '../../tools/backup/surviving-nodes.ts';
import {
  clusterBackupPath,
  saveClusterBackup,
  type SavedCluster,
} from '../../zookeeper/backup-format/cluster-file.ts';
import { AdminLink } from '../admin/admin-link.ts';
import type { ClusterOptions } from '../admin/admin-options.ts';
import { findAdmin } from '../admin/find-admin.ts';
import { removingOnSignal } from '../file-work.ts';
import { clusterFields, clusterText, survivorNotes } from './cluster-text.ts';
import { counted } from './restore-text.ts';

/** A command's result, as text and as JSON fields. */
export interface Report {
  readonly text: string;
  readonly fields: object;
  /** For standard error. */
  readonly warnings: readonly string[];
  /** Groups are missing, so the command fails. */
  readonly isPartial?: boolean;
}

export const keptNotes = ({ kept }: Written): readonly string[] =>
  kept === undefined
    ? []
    : [`the replaced file may hold data that this backup lacks: it was kept as ${kept}`];

/** Runs `backup --all`. On failure, an existing file is left unchanged. */
export async function backUpAll(
  wanted: string,
  options: ClusterOptions & { readonly from?: readonly string[]; readonly stateMachines?: string },
  progress: Progress,
): Promise<Report> {
  const file = clusterBackupPath(wanted);
  if (options.from === undefined) {
    const link = new AdminLink(await findAdmin(options), options).ofGroup(null);
    return await link.cluster(undefined, (image) => saveOnline(image, file, link.name, progress));
  }
  const unfinished = unfinishedPath(file);
  const reading = {
    stateMachines: options.stateMachines,
    target: unfinished && dirname(unfinished),
  };
  return await withSurvivors(options.from, reading, async (survivors) => {
    const image = survivors.image('omitted');
    // A server's directory lacks the groups that are placed elsewhere. An application's should not.
    const isPartial = image.manifest.kind === 'app' && image.manifest.missing !== undefined;
    const saved = await saveAll(
      image,
      isPartial ? await pathFor(image.manifest, file) : file,
      progress,
    );
    const from = new Set(survivors.report.groups.flatMap((group) => group.from));
    return { ...reportOf(saved, [...from].join(', '), survivorNotes(survivors.report)), isPartial };
  });
}

/** Saves the image of a running cluster, under another name if it lacks groups. */
export async function saveOnline(
  image: Image,
  file: string,
  from: string,
  progress: Progress,
): Promise<Report> {
  const saved = await saveAll(image, await pathFor(image.manifest, file), progress);
  if (saved.missing === undefined) return reportOf(saved, from, []);
  return { ...reportOf(saved, from, [missingText(saved.missing)]), isPartial: true };
}

/** Removes the unfinished file on Ctrl-C. */
export function saveAll(image: Image, file: string, progress: Progress): Promise<SavedCluster> {
  return removingOnSignal(unfinishedPath(file), () => saveClusterBackup(image, file, progress));
}

function reportOf(saved: SavedCluster, from: string, losses: readonly string[]): Report {
  const notes = [...losses, ...keptNotes(saved)];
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
