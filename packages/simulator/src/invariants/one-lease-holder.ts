import type { NodeId, RaftNode } from '@bellwether/raft';
import { Violation } from './violation.ts';

type Core = Pick<RaftNode, 'role' | 'term' | 'holdsLease'>;

/**
 * While a node may answer reads from a lease, no other holds one or leads a later term (Raft
 * dissertation, 6.4.1).
 */
export class OneLeaseHolder {
  /** A lease on a clock expires without an event, so each holder is asked again. */
  readonly #holders = new Map<NodeId, Core>();

  onState(nodeId: NodeId, core: Core): void {
    if (core.holdsLease) this.#holders.set(nodeId, core);
    for (const [id, holder] of this.#holders) {
      if (!holder.holdsLease) this.#holders.delete(id);
      else if (id !== nodeId && core.role === 'leader' && core.term > holder.term) {
        const leader = `node ${nodeId} leads term ${core.term}`;
        const lease = `node ${id} holds a lease of term ${holder.term}`;
        throw new Violation('oneLeaseHolder', `${leader} while ${lease}`);
      }
    }
    if (this.#holders.size <= 1) return;
    const who = [...this.#holders].map(([id, { term }]) => `node ${id} of term ${term}`);
    throw new Violation('oneLeaseHolder', `${who.join(' and ')} hold a lease at the same time`);
  }

  onEnded(nodeId: NodeId): void {
    this.#holders.delete(nodeId);
  }
}
