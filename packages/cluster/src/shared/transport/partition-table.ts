import type { NodeId } from '@bellwether/raft';

/**
 * A simulated network partition, for `bellwether/testing`: at each node's ID, the side that the
 * node is on. The memory is shared with the consensus threads, so a change takes effect at once.
 * A proxy would have to run on the test's thread, and delay heartbeats whenever the test is busy.
 */
export type PartitionTable = Int32Array;

/** All nodes, with IDs from 1 to `nodeCount`, start on the same side. */
export function createPartitionTable(nodeCount: number): PartitionTable {
  return new Int32Array(new SharedArrayBuffer((nodeCount + 1) * Int32Array.BYTES_PER_ELEMENT));
}

export function areSeparated(table: PartitionTable | undefined, a: NodeId, b: NodeId): boolean {
  if (table === undefined || Math.max(a, b) >= table.length) return false;
  return Atomics.load(table, a) !== Atomics.load(table, b);
}
