import { STORAGE_LIMITS } from '@bellwether/storage';
import { LIMITS } from './limits.ts';

/** Snapshot frequency and log retention. */
export interface LogRetention {
  /**
   * Bytes of entries since the last snapshot after which the next is taken, or an eighth of the
   * disk if that is less. Default: 64 MiB.
   */
  readonly snapshotAfterBytes: number;
  /**
   * Entries kept before a snapshot's index, so that a briefly absent node needs no snapshot.
   * Default: 20,000.
   */
  readonly entriesKept: number;
  /** Size of a log segment. The log is released in whole segments. Default: 16 MiB. */
  readonly segmentBytes: number;
}

export const DEFAULT_RETENTION: LogRetention = {
  snapshotAfterBytes: LIMITS.snapshotAfterBytes,
  entriesKept: LIMITS.entriesKeptBeforeSnapshot,
  segmentBytes: STORAGE_LIMITS.segmentBytes,
};
