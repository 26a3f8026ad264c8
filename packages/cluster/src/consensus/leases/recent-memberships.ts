import type { Membership, Term } from '@bellwether/raft';
import type { LocalNode } from '../driver/local-node.ts';
import { LEASE_LIMITS } from '../../shared/leases/lease-rules.ts';

interface Seen {
  readonly membership: Membership;
  /** When it was first seen committed. No holder has renewed with an earlier one since. */
  committedMs: number;
}

/** The memberships with whose voters a holder may have renewed its lease lately. */
export class RecentMemberships {
  /** Oldest first, and without a gap. */
  #seen: readonly Seen[] = [];
  /** The term that this node led at the last observation. */
  #ledTerm: Term | undefined;

  observe(core: LocalNode['core'], nowMs: () => number): void {
    const { role, term, membership, membershipIndex, commitIndex } = core;
    const ledTerm = role === 'leader' ? term : undefined;
    if (this.#seen.at(-1)?.membership !== membership) {
      // Only a leader sees every change. A follower may receive several at once.
      const isComplete = ledTerm !== undefined && ledTerm === this.#ledTerm;
      const earlier = isComplete ? this.#seen.slice(1 - LEASE_LIMITS.membershipsKept) : [];
      this.#seen = [...earlier, { membership, committedMs: Infinity }];
    }
    this.#ledTerm = ledTerm;
    const latest = this.#seen.at(-1)!;
    if (latest.committedMs === Infinity && membershipIndex <= commitIndex)
      latest.committedMs = nowMs();
  }

  /** All that were in force from that time on, oldest first; undefined if they are not known. */
  since(timeMs: number): readonly Membership[] | undefined {
    const first = this.#seen.findLastIndex(({ committedMs }) => committedMs <= timeMs);
    return first < 0 ? undefined : this.#seen.slice(first).map(({ membership }) => membership);
  }
}
