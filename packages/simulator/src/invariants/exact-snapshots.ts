import { withFields } from '@bellwether/cluster/testing';
import type { LogIndex, Membership, NodeId, SnapshotMetadata, Term } from '@bellwether/raft';
import { Violation } from './violation.ts';

/**
 * A snapshot represents exactly the entries up to its index: it carries the term of the last one,
 * and the membership in effect at that index (Raft section 7).
 */
export class ExactSnapshots {
  /** Committed memberships, by the index of their entries. */
  readonly #memberships: { readonly index: LogIndex; readonly membership: Membership }[] = [];

  /** Records a newly committed membership. Must be called in log order. */
  onMembership(index: LogIndex, membership: Membership): void {
    this.#memberships.push({ index, membership });
  }

  /**
   * Checks a node's new snapshot.
   *
   * @param committedTerm the term of the entry at its index; undefined if it was not observed
   */
  onSnapshot(nodeId: NodeId, snapshot: SnapshotMetadata, committedTerm: Term | undefined): void {
    const { index, term, membership } = snapshot;
    const name = `node ${nodeId}'s snapshot of ${term}/${index}`;
    if (committedTerm !== undefined && committedTerm !== term) {
      throw new Violation('exactSnapshots', `${name} covers ${committedTerm}/${index}`);
    }
    const known = this.#memberships.findLast((item) => item.index <= index)?.membership;
    if (known === undefined || committedTerm === undefined) return;
    if (textOf(known) === textOf(membership)) return;
    const both = `${textOf(membership)}, though ${textOf(known)} was in force`;
    throw new Violation('exactSnapshots', `${name} says ${both}`);
  }
}

function textOf({ voters, votersOutgoing, learners, context }: Membership): string {
  const groups = [voters, votersOutgoing, learners].map((ids) => ids.join(' ') || 'none').join('/');
  // A snapshot adds its lineage.
  const rest = context && withFields(context, { lineage: undefined });
  return `${groups} (${rest?.length ?? 0} bytes of context)`;
}
