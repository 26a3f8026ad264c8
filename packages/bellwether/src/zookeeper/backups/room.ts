import type { MemoryLimits } from '../../common/memory-limits.ts';

export interface TreeSize {
  readonly znodes: number;
  /** The size of paths and data. */
  readonly bytes: number;
}

const MIB = 2 ** 20;
/**
 * An upper bound for a znode: one with large data and an uncompressed path, or any znode on an
 * older release.
 */
const ZNODE_HEAP_BYTES = 450;
/** A row and its index cell, outside the heap. */
const ZNODE_ROW_BYTES = 128;
/** The size of a znode in the steps that are kept for snapshots, besides its path and data. */
const ZNODE_STEP_BYTES = 80;
/** The memory of a node without znodes. */
const IDLE: MemoryLimits = { heapBytes: 64 * MIB, memoryBytes: 160 * MIB };

/**
 * Estimates whether a node can hold both trees, and returns a description of the limit that is too
 * low, if any. A node that runs out of memory on a log entry does so again at each start, so such
 * entries must not be proposed.
 *
 * @param measuredHeapBytes the heap of both trees, if the node stores znodes as this release does
 */
export function missingMemory(
  room: MemoryLimits,
  present: TreeSize,
  coming: TreeSize,
  measuredHeapBytes?: number,
): string | undefined {
  const znodes = present.znodes + coming.znodes;
  const heapBytes = measuredHeapBytes ?? znodes * ZNODE_HEAP_BYTES;
  const rowBytes = measuredHeapBytes === undefined ? 0 : znodes * ZNODE_ROW_BYTES;
  const stepBytes = coming.bytes + coming.znodes * ZNODE_STEP_BYTES;
  if (IDLE.heapBytes + heapBytes > room.heapBytes) {
    return `a heap of ${Math.round(room.heapBytes / MIB)} MiB (--max-old-space-size)`;
  }
  const memoryBytes =
    IDLE.memoryBytes + heapBytes + rowBytes + present.bytes + coming.bytes + stepBytes;
  if (memoryBytes <= room.memoryBytes) return undefined;
  return `${Math.round(room.memoryBytes / MIB)} MiB of memory`;
}
