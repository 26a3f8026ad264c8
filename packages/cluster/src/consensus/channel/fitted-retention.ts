import { statfsSync } from 'node:fs';
import type { ConsensusOptions } from '../../shared/consensus-options.ts';
import { LIMITS } from '../../shared/limits.ts';
import { DEFAULT_RETENTION, type LogRetention } from '../../shared/retention.ts';
import type { Retention } from '../driver/snapshot-taker.ts';

export type LogPlace = Pick<ConsensusOptions, 'storage' | 'dataDirectory' | 'logDirectory'>;

/** Lowers the retention of a log in memory or on a small disk. */
export function retentionFor(
  place: LogPlace | undefined,
  given: LogRetention = DEFAULT_RETENTION,
): Retention {
  if (place === undefined) return given;
  if (place.storage === 'memory') {
    return {
      snapshotAfterBytes: Math.min(given.snapshotAfterBytes, LIMITS.memorySnapshotAfterBytes),
      entriesKept: given.entriesKept,
      segmentBytes: Math.min(given.segmentBytes, LIMITS.memorySegmentBytes),
      isInMemory: true,
    };
  }
  const directory = place.logDirectory ?? place.dataDirectory;
  const share = Math.ceil(bytesOf(directory, 'blocks') * LIMITS.snapshotDiskShare);
  return {
    ...given,
    snapshotAfterBytes: Math.min(given.snapshotAfterBytes, Math.max(share, given.segmentBytes)),
    freeBytes: () => bytesOf(directory, 'bavail'),
  };
}

/** Infinity if the file system does not report its size. */
function bytesOf(directory: string, blocks: 'blocks' | 'bavail'): number {
  try {
    const disk = statfsSync(directory);
    return disk.blocks === 0 ? Infinity : disk[blocks] * disk.bsize;
  } catch {
    return Infinity;
  }
}
