import type { MissingGroup } from '@bellwether/cluster/internal';

/** The protocol's part of scheduled backups. */
export interface BackupSource {
  /** empty: every group is known to hold no data. restored: a backup has replaced the state. */
  readonly contents: 'empty' | 'written' | 'restored';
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
