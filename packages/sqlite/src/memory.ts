import { getHeapStatistics } from 'node:v8';
import { containerMemoryBytes } from '@bellwether/basics';
import { MEMORY_LIMITS } from './limits.ts';

let heapBytes: number | undefined;

/** The heap's limit, or the container's memory if that is less. */
export const usableMemoryBytes = (): number =>
  (heapBytes ??= Math.min(getHeapStatistics().heap_size_limit, containerMemoryBytes()));

/** The child process follows its parent, which receives its results. */
export function useMemoryBytes(bytes: number): void {
  heapBytes = Math.min(bytes, usableMemoryBytes());
}

export const memoryBytesMax = (): number => MEMORY_LIMITS.share * usableMemoryBytes();
