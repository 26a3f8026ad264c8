import { totalmem } from 'node:os';
import { getHeapStatistics } from 'node:v8';

export interface MemoryLimits {
  readonly heapBytes: number;
  /** The memory of the container, or else of the machine. */
  readonly memoryBytes: number;
}

/** The most that this process may use. */
export function memoryLimits(): MemoryLimits {
  const memoryBytes = Math.min(process.constrainedMemory() || Infinity, totalmem());
  return { heapBytes: getHeapStatistics().heap_size_limit, memoryBytes };
}
