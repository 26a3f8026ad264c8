import type { NodeId } from '@bellwether/raft';
import { hasCommitted, type Claim } from './claims.ts';

export const awaitsInitialMemberText = (peer: NodeId): string =>
  `the first election waits for node ${peer}, which may have data`;

/**
 * Keeps empty nodes from electing a node whose first entry is left over from an earlier history.
 * Such a node received the entry and went down before it learned of the commit. Its election would
 * begin a second history under the identity of the first.
 */
export class BootstrapGuard {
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
