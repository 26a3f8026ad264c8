import type { MemoryLimits } from '../../common/memory-limits.ts';

export interface TreeSize {
  readonly znodes: number;
  /** The size of paths and data. */
  readonly bytes: number;
}

const MIB = 2 ** 20;
/** The most that a znode takes: one with large data and a path that stays a string, or any on an older build. */
const ZNODE_HEAP_BYTES = 450;
/** The size of a znode in the steps that are kept for snapshots, besides its path and data. */
const ZNODE_STEP_BYTES = 80;
/** The memory of a node without znodes. */
const IDLE: MemoryLimits = { heapBytes: 64 * MIB, memoryBytes: 160 * MIB };

/**
 * What a node lacks to hold both trees, by an estimate; undefined: nothing. A node that runs out of memory over
 * entries of the log does so again at each start, so such entries must not be proposed.
 */
export function lackOf(
  room: MemoryLimits,
  present: TreeSize,
  coming: TreeSize,
): string | undefined {
  const heapBytes = (present.znodes + coming.znodes) * ZNODE_HEAP_BYTES;
  const stepBytes = coming.bytes + coming.znodes * ZNODE_STEP_BYTES;
  if (IDLE.heapBytes + heapBytes > room.heapBytes) {
    return `a heap of ${Math.round(room.heapBytes / MIB)} MiB (--max-old-space-size)`;
  }
  const memoryBytes = IDLE.memoryBytes + heapBytes + present.bytes + coming.bytes + stepBytes;
  if (memoryBytes <= room.memoryBytes) return undefined;
  return `${Math.round(room.memoryBytes / MIB)} MiB of memory`;
}
