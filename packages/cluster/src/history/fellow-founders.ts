import type { NodeId } from '@bellwether/raft';
import { hasCommitted, type Claim } from './claims.ts';

/**
 * Tells a first entry of this bootstrap from one that is left over from an earlier history. A node
 * may have received that entry and gone down before it learned of the commit. If empty nodes
 * elected it, they would begin a second history under the identity of the first.
 */
export class FellowFounders {
  readonly #others: readonly NodeId[];
  /** Peers that this process has seen without an entry: whatever they propose is newer. */
  readonly #seenEmpty = new Set<NodeId>();
  readonly #seenUncommitted = new Set<NodeId>();

  /** @param others the initial voters, without this node */
  constructor(others: readonly NodeId[]) {
    this.#others = others;
  }

  /** @param claim undefined for a release without identities, which holds none */
  onClaim(peer: NodeId, claim: Claim | undefined): void {
    if (claim?.state === 'empty' || claim?.state === 'initial') this.#seenEmpty.add(peer);
    if (claim === undefined || !hasCommitted(claim)) this.#seenUncommitted.add(peer);
  }

  /** An initial voter that may hold committed data under the identity that the candidate proposes. */
  possibleHolder(candidate: NodeId): NodeId | undefined {
    if (this.#seenEmpty.has(candidate)) return undefined;
    return this.#others.find((peer) => !this.#seenUncommitted.has(peer));
  }
}
