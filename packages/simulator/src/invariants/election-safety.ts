import type { NodeId, Term } from '@bellwether/raft';
import type { ProcessId } from '../node/observer.ts';
import { Violation } from './violation.ts';

/**
 * "At most one leader can be elected in a given term" (Raft section 5.2), or appointed to it. A
 * restarted node counts as a different leader, because it has forgotten what it did in that term.
 */
export class ElectionSafety {
  readonly #leaders = new Map<Term, ProcessId>();

  /** Number of terms that have had a leader. */
  get elections(): number {
    return this.#leaders.size;
  }

  onLeader(process: ProcessId, term: Term): void {
    const other = this.#leaders.get(term);
    if (other === undefined) this.#leaders.set(term, process);
    else if (other.nodeId !== process.nodeId) {
      const both = `nodes ${other.nodeId} and ${process.nodeId}`;
      throw new Violation('electionSafety', `${both} both lead term ${term}`);
    } else if (other.incarnation !== process.incarnation) {
      const who = `node ${process.nodeId}`;
      throw new Violation('electionSafety', `${who} leads term ${term} again after a restart`);
    }
  }

  /** Checks that the node that a follower regards as the leader of `term` really led that term. */
  onFollows(nodeId: NodeId, term: Term, leaderId: NodeId): void {
    const leader = this.#leaders.get(term)?.nodeId;
    if (leader === leaderId) return;
    const who = leader === undefined ? 'which has no leader' : `which ${leader} leads`;
    throw new Violation('electionSafety', `${nodeId} follows ${leaderId} in term ${term}, ${who}`);
  }
}
