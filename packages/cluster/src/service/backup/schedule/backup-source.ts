import type { Image } from '../image.ts';

/** All groups, or the bytes of a backup in the product's own format, verified as they are read. */
export type Backup = Image | AsyncIterable<Uint8Array>;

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
  recognizes?(file: string, chunks: AsyncIterable<Uint8Array>): Promise<boolean>;
  /** How to restore a predecessor's backup, if not as on a server. It completes a sentence. */
  remedyFor?(backup: EarlierBackup): string;
  /** True while a backup would lack data that is about to arrive, as during an import. */
  isPremature?(): boolean;
  /** True if this node's last backup should be followed by another at once. */
  isOutdated?(): boolean;
  /** Takes a backup of all groups that are up, and keeps it readable until `write` has settled. */
  save<T>(write: (backup: Backup) => Promise<T>): Promise<T>;
}
