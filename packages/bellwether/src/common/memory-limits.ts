import { totalmem } from 'node:os';
import { getHeapStatistics } from 'node:v8';
import { containerMemoryBytes } from '@bellwether/basics';

export interface MemoryLimits {
  readonly heapBytes: number;
  /** The hard limit of the container, or else the machine's memory. */
  readonly memoryBytes: number;
}

/** The most that this process may use. */
export function memoryLimits(): MemoryLimits {
  const memoryBytes = Math.min(containerMemoryBytes(), totalmem());
  return { heapBytes: getHeapStatistics().heap_size_limit, memoryBytes };
}
