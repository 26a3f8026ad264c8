import type { LogIndex, NodeId } from '@bellwether/raft';
import type { NodeStatus } from '../../shared/service.ts';

interface Change {
  readonly isUp: boolean;
  /** The commit index when it happened. */
  readonly index: LogIndex;
  atMs: number;
}

/** Since when each peer has been connected to one node, and has caught up. It outlasts a term. */
export class Uptimes {
  /** Undefined while a peer is connected. */
  aloneSinceMs: number | undefined;
  readonly #changes = new Map<NodeId, Change>();

  update({ peers, raft }: NodeStatus, nowMs: number): void {
    const isAlone = peers.every(({ connected }) => !connected);
    this.aloneSinceMs = isAlone ? (this.aloneSinceMs ?? nowMs) : undefined;
    const all = [{ nodeId: raft.id, connected: true, vitals: undefined }, ...peers];
    for (const { nodeId, connected, vitals } of all) {
      const change = this.#changes.get(nodeId);
      if (connected !== (change?.isUp ?? false)) {
        this.#changes.set(nodeId, { isUp: connected, index: raft.commitIndex, atMs: nowMs });
      } else if (change && vitals && vitals.vitals.commit < change.index) change.atMs = nowMs;
    }
    for (const id of this.#changes.keys()) {
      if (!all.some(({ nodeId }) => nodeId === id)) this.#changes.delete(id);
    }
  }

  /** Infinity if it is not connected. The node itself counts from its start. */
  upSinceMs(id: NodeId): number {
    const change = this.#changes.get(id);
    return change?.isUp === true ? change.atMs : Infinity;
  }

  /** -Infinity unless it was connected, and is not any longer. */
  lostAtMs(id: NodeId): number {
    const change = this.#changes.get(id);
    return change?.isUp === false ? change.atMs : -Infinity;
  }
}
