import { assert } from './assert.ts';
import type { RaftNode } from './raft-node.ts';
import type { LogIndex } from './types.ts';

/**
 * Keeps the entries committed before this start out of every Ready, for a runtime that replays them
 * from the log at its own pace. Call it before any input.
 *
 * @returns the index of the last of them
 */
export function skipRecovered({ state }: RaftNode): LogIndex {
  assert(!state.isLeader, 'a leader counts the entries that it hands out');
  return state.log.skipCommitted();
}

/**
 * Tells a new leader that it applied the entries up to `index` before a crash lost the record of
 * their commit. It has every committed entry, so those in its log are the same.
 */
export function recallCommit({ state }: RaftNode, index: LogIndex): void {
  if (state.isLeader && index < state.termStartIndex) state.log.commitTo(index);
}
