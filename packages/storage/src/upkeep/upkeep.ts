import type { LogIndex } from '@bellwether/raft';
import type { StorageError } from '../errors.ts';
import type { ScrubTarget } from './scrubber.ts';

/** Damage that was found in an open log, and has not been repaired yet. */
export interface Damage {
  readonly error: StorageError;
  /** True if the newest snapshot is damaged. A new one replaces it, even at the same index. */
  readonly isOfSnapshot: boolean;
  /** The repair needs an intact snapshot at or after this index; Infinity until that is known. */
  readonly index: LogIndex;
}

/** The condition of an open log's files, and the storage's part in repairing them. */
export interface LogUpkeep {
  /** Set while flushes wait for space: see `LogStoreOptions.whenFull`. */
  readonly fullDisk: Error | undefined;
  readonly damage: Damage | undefined;
  /** True once every damaged file is replaced or removed, including those that held no data. */
  readonly isIntact: boolean;
  /** Called once for each damaged file, while the file is still in place. */
  onDamage: (error: StorageError) => void;
  /** Called when `damage` was set because of a file that belongs to another log. */
  onSharedDamage: () => void;
  /** Records damage that a reader of this log has found. */
  report(error: StorageError): void;
  /** Removes damaged files whose entries a snapshot covers, up to `unneededIndex`. Call repeatedly. */
  dropDamaged(unneededIndex: LogIndex): void;
  /** Repeats the write that found the disk full. */
  retry(): void;
  /** Fails the flushes that wait for space, and all later ones that would. */
  stopWaiting(): void;
  scrubTargets(): readonly ScrubTarget[];
}
