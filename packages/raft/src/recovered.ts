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
