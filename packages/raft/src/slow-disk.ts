import type { RaftNode } from './raft-node.ts';

/**
 * Changes `RaftConfig.unflushedBytesMax` at run time, for a runtime that finds its disk to be much
 * slower than those of a majority.
 */
export function setUnflushedBytesMax({ state }: RaftNode, bytes: number): void {
  state.log.unflushedBytesMax = bytes;
}
