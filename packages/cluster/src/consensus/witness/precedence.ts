import { type Membership, NO_NODE, type NodeId, partnersOf, type Term } from '@bellwether/raft';
import type { GroupId } from '@bellwether/storage';

/** The groups that are open on a peer, each with the term that it leads, or 0. */
type PeerGroups = ReadonlyMap<GroupId, Term>;

/** A node's named groups. */
export interface NamedGroups {
  /** Those that are open. */
  readonly groups: ReadonlyMap<GroupId, { readonly needsPartner: boolean }>;
  /** Those that the catalogue puts on this node; undefined until it has listed a group. */
  readonly assigned: readonly GroupId[] | undefined;
  readonly peers: ReadonlyMap<NodeId, { readonly groups: PeerGroups }>;
  wake(): void;
}

/**
 * Decides which of two voters lets the other claim first, so that the one that continues the default
 * group can continue the named groups too. A wrong answer costs time, but no write.
 */
export class Precedence {
  /** The node that was last seen as the default group's only voter. */
  #lastAlone: 'self' | 'other' | undefined;
  /** Outlasts the partner's connection. */
  #partnerGroups: PeerGroups = new Map();

  /** @param membership of the default group */
  observe(id: NodeId, membership: Membership, node: NamedGroups): void {
    const { voters } = membership;
    if (voters.length === 1) this.#lastAlone = voters[0] === id ? 'self' : 'other';
    const [partner = NO_NODE] = partnersOf(membership, id);
    const groups = node.peers.get(partner)?.groups;
    // A new connection may end again before the partner has listed its groups.
    if (groups !== undefined && groups.size > 0) this.#partnerGroups = groups;
  }

  /** True if there is a group that only the partner may be able to continue. */
  isPartnerFirst({ groups, assigned = [...this.#partnerGroups.keys()] }: NamedGroups): boolean {
    if ([...groups.values()].some(({ needsPartner }) => needsPartner)) return true;
    return assigned.some((id) => !groups.has(id) && this.#isPartnerAheadIn(id));
  }

  /** For a group that is not open here, and whose voters are therefore unknown. */
  #isPartnerAheadIn(group: GroupId): boolean {
    const ledTerm = this.#partnerGroups.get(group);
    if (this.#lastAlone === 'self') return (ledTerm ?? 0) > 0;
    return this.#lastAlone === 'other' || ledTerm !== undefined;
  }
}
