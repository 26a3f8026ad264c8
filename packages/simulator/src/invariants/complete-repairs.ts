import type { LogIndex, NodeId, RaftNode } from '@bellwether/raft';
import { Violation } from './violation.ts';

/** A voter that has lost its disk votes freely only once it has its committed entries back. */
export class CompleteRepairs {
  /** The last committed entry that each voter had on its disk. */
  readonly #held = new Map<NodeId, LogIndex>();
  readonly #inRepair = new Set<NodeId>();

  /** @param mayBootstrap it has heard of no data yet, and so deals only with other empty nodes */
  onState(nodeId: NodeId, core: RaftNode, mayBootstrap: boolean): void {
    const { state, membership, commitIndex, lastIndex } = core;
    if (state.amnesia !== undefined) return void this.#inRepair.add(nodeId);
    if (mayBootstrap && this.#inRepair.has(nodeId)) return;
    const held = this.#held.get(nodeId) ?? 0;
    if (this.#inRepair.delete(nodeId) && lastIndex < held) {
      const what = `node ${nodeId} ends its repair at ${lastIndex}, but had committed ${held}`;
      throw new Violation('completeRepairs', what);
    }
    const isVoter = membership.voters.includes(nodeId);
    this.#held.set(nodeId, isVoter ? Math.min(commitIndex, state.log.persistedIndex) : 0);
  }

  onEnded(nodeId: NodeId): void {
    this.#inRepair.delete(nodeId);
  }
}
