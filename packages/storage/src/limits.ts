import { assert } from './assert.ts';
import { SEGMENT_HEADER_BYTES } from './format.ts';

export interface StorageLimits {
  /** A segment that has reached this size is sealed and the next one begun; also preallocated. */
  readonly segmentBytes: number;
  /**
   * Entry data kept in memory for readers. Entries that are not yet durable stay beyond it: they
   * can't be read from anywhere else, and the runtime bounds them by its own limit.
   */
  readonly cacheBytesMax: number;
  readonly cacheEntriesMax: number;
  /** The same of entries that `release` says are not needed soon. */
  readonly cacheBytesKept: number;
  /** First size of each of the two write buffers, and what they shrink back to after a peak. */
  readonly writeBufferBytes: number;
  /** Largest batch, one flush: bounds what may pile up while a flush is slow. */
  readonly batchBytesMax: number;
  /** Read at once when entries come from disk. */
  readonly readBytes: number;
  readonly snapshotChunkBytesMax: number;
  /** Snapshots that stay: the newest, and this many less one before it. */
  readonly snapshotsKept: number;
}

export const STORAGE_LIMITS: StorageLimits = {
  segmentBytes: 16 * 1024 * 1024,
  cacheBytesMax: 16 * 1024 * 1024,
  cacheEntriesMax: 65_536,
  cacheBytesKept: 16 * 1024,
  writeBufferBytes: 1024 * 1024,
  batchBytesMax: 512 * 1024 * 1024,
  readBytes: 256 * 1024,
  snapshotChunkBytesMax: 64 * 1024 * 1024,
  snapshotsKept: 1,
};

/** What `segmentBytes` can be: more than its header, and less than offsets of 32 bits reach. */
export const SEGMENT_BYTES_MIN = 2 * SEGMENT_HEADER_BYTES;
export const SEGMENT_BYTES_MAX = 2 ** 31 - 1 - STORAGE_LIMITS.batchBytesMax;

/** Blocks of 4 KiB with the places of entries that are kept for later segments. */
export const OFFSET_BLOCKS_KEPT = 512;

/** A snapshot is flushed whenever this much more of it is written. */
export const UNFLUSHED_BYTES = 2 * 1024 * 1024;

/** A removed file shrinks by so much, then there is a pause; unless more than so many files wait. */
export const FREED_BYTES = 2 * 1024 * 1024;
export const FREEING_PAUSE_MS = 8;
export const FREEING_FILES_MAX = 12;
/** It stays whole for so long, for another process that reads it. */
export const FREEING_AFTER_MS = 1_000;

/** Entry data after which a record of the groups' journal ends. */
export const GROUP_RECORD_BYTES = 256 * 1024;

/** Records of the groups' journal that are copied between two flushes. */
export const COPIED_RUNS_MAX = 512;

/** Short records of that journal are joined when there is one more for so many bytes of a segment. */
export const SEGMENT_BYTES_PER_RUN = 128;
export const SHORT_RECORD_BYTES = 8 * 1024;

/** The scrub reads and checks this much at a time; a multiple of the page size. */
export const SCRUB_PIECE_BYTES = 64 * 1024;

/** Folders in `damaged/`, and their bytes. The oldest go first; the newest stays whatever its size. */
export const DAMAGED_FOLDERS_MAX = 10;
export const DAMAGED_BYTES_MAX = 1024 * 1024 * 1024;

/** Longest cluster id, in bytes of UTF-8. */
export const CLUSTER_ID_BYTES_MAX = 255;

/** Fills up what is not given; asserts the relations between the limits. */
export function storageLimits(given: Partial<StorageLimits> = {}): StorageLimits {
  const limits = { ...STORAGE_LIMITS, ...given };
  assert(limits.segmentBytes >= SEGMENT_BYTES_MIN, 'segmentBytes holds more than the header');
  assert(limits.writeBufferBytes >= 256, 'writeBufferBytes holds the fixed records');
  assert(limits.batchBytesMax >= limits.writeBufferBytes, 'batchBytesMax >= writeBufferBytes');
  // Offsets in a segment are 32 bits wide, and a segment may outgrow its size by one batch.
  assert(limits.segmentBytes + limits.batchBytesMax < 2 ** 31, 'a segment stays below 2 GiB');
  assert(limits.cacheEntriesMax >= 1, 'cacheEntriesMax >= 1');
  assert(limits.readBytes >= 64, 'readBytes holds a record header');
  assert(limits.snapshotChunkBytesMax < 2 ** 31, 'a chunk stays below 2 GiB');
  assert(limits.snapshotsKept >= 1, 'the newest snapshot stays');
  return limits;
}

storageLimits();
