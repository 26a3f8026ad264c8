import { pathFor, saveArchive } from '../archive-file.ts';
import { type Image, type MissingGroup, missingText } from '../image.ts';

export interface ScheduleLog {
  event(
    name: 'scheduledBackupTaken' | 'scheduledBackupFailed' | 'predecessorFound',
    text: string,
    fields: Readonly<Record<string, string | number | undefined>>,
  ): void;
}

/** The newest backup of a cluster that this one has replaced. */
export interface EarlierBackup {
  readonly file: string;
  readonly timeMs: number;
  readonly hasManifest: boolean;
}

/** The product's part of scheduled backups. */
export interface BackupSource {
  /**
   * empty: every group is known to hold no data. restored: a backup has replaced the state.
   */
  readonly contents: 'empty' | 'written' | 'restored';
  /** Whether a file without a manifest is a backup of this product, under this name. */
  recognizes?(file: string): Promise<boolean>;
  /** How to restore a predecessor's backup, if not as on a server. It completes a sentence. */
  remedyFor?(backup: EarlierBackup): string;
  /** True while a backup would lack data that is about to arrive, as during an import. */
  isPremature?(): boolean;
  /** True if this node's last backup should be followed by another at once. */
  isOutdated?(): boolean;
  /**
   * Writes and verifies a backup of all groups, and leaves nothing behind if it fails. One that
   * omits groups goes to `<file>.partial`.
   */
  save(
    file: string,
    downGroups: 'fail' | 'omit',
  ): Promise<{
    readonly file: string;
    readonly bytes: number;
    readonly missing?: readonly MissingGroup[];
  }>;
}

/** Implements `BackupSource.save`. */
export async function saveScheduled(
  image: Image,
  path: string,
  downGroups: 'fail' | 'omit',
): ReturnType<BackupSource['save']> {
  const { missing } = image.manifest;
  if (missing && downGroups === 'fail') throw new Error(missingText(missing));
  const file = pathFor(image.manifest, path);
  const { bytes } = await saveArchive(image, file);
  return { file, bytes, ...(missing && { missing }) };
}
