import { assert } from './assert.ts';
import { SEGMENT_HEADER_BYTES } from './format.ts';

export interface StorageLimits {
  /** Size at which a segment is sealed and the next one started. Also the preallocated size. */
  readonly segmentBytes: number;
  /**
   * Entry data cached for readers. Entries that are not yet durable are kept beyond this limit:
   * they exist nowhere else, and the runtime has its own limit on them.
   */
  readonly cacheBytesMax: number;
  readonly cacheEntriesMax: number;
  /** The same for entries that `release` has marked as not needed soon. */
  readonly cacheBytesKept: number;
  /** Initial size of each of the two write buffers, to which they shrink after a peak. */
  readonly writeBufferBytes: number;
  /** Largest batch (one flush). Bounds what can pile up during a slow flush. */
  readonly batchBytesMax: number;
  /** Size of one read when entries come from disk. */
  readonly readBytes: number;
  readonly snapshotChunkBytesMax: number;
  /** The number of snapshots kept, including the newest. */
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

/** The range of `segmentBytes`: larger than the header, and addressable with 32-bit offsets. */
export const SEGMENT_BYTES_MIN = 2 * SEGMENT_HEADER_BYTES;
export const SEGMENT_BYTES_MAX = 2 ** 31 - 1 - STORAGE_LIMITS.batchBytesMax;

/** The number of 4 KiB blocks of entry offsets that are pooled for later segments. */
export const OFFSET_BLOCKS_KEPT = 512;

/** A snapshot is flushed each time this much more has been written. */
export const UNFLUSHED_BYTES = 2 * 1024 * 1024;
/** A writer that can wait does so when it is this far ahead of the running flush. */
export const UNFLUSHED_BYTES_MAX = 2 * UNFLUSHED_BYTES;

/**
 * A removed file is shrunk in steps of this size with pauses, unless too many files are waiting.
 */
export const FREED_BYTES = 2 * 1024 * 1024;
export const FREEING_PAUSE_MS = 8;
export const FREEING_FILES_MAX = 12;
/** A larger snapshot keeps a temporary name while it shrinks. */
export const UNNAMED_BYTES_MAX = 128 * 1024 * 1024;
/** Delay before shrinking begins, for another process that may still be reading the file. */
export const FREEING_AFTER_MS = 1_000;

/** Entry data after which a record of the groups' journal ends. */
export const GROUP_RECORD_BYTES = 256 * 1024;

/** Records of the groups' journal that are copied between two flushes. */
export const COPIED_RUNS_MAX = 512;

/** Short journal records are merged once there is more than one per this many segment bytes. */
export const SEGMENT_BYTES_PER_RUN = 128;
export const SHORT_RECORD_BYTES = 8 * 1024;

/** The scrub reads and checks this much at a time; a multiple of the page size. */
export const SCRUB_PIECE_BYTES = 64 * 1024;

/** Interval between checks for lost files, and between attempts to write them back. */
export const GUARD_CHECK_MS = 1_000;
export const GUARD_FILES_PER_CHECK = 128;

/** Limits on the folders in `damaged/`. The oldest are removed first; the newest is always kept. */
export const DAMAGED_FOLDERS_MAX = 10;
export const DAMAGED_BYTES_MAX = 1024 * 1024 * 1024;

/** The unit in which a file in memory is allocated. */
export const MEMORY_PAGE_BYTES = 64 * 1024;

/** Longest cluster id, in bytes of UTF-8. */
export const CLUSTER_ID_BYTES_MAX = 255;

/** Fills in defaults, and asserts the relations between the limits. */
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
