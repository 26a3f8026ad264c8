import type { LogIndex, NodeId, Term } from '@bellwether/raft';
import { Violation } from './violation.ts';

/**
 * "Only log entries from the leader's current term are committed by counting replicas" (Raft
 * section 5.4.2): a leader's commit index only ever advances to an entry of its own term. The
 * resulting data loss (figure 8) needs a rare sequence of crashes, but this check fails at once.
 */
export class CommitOfOwnTerm {
  readonly #nodeId: NodeId;
  #ledTerm: Term = 0;
  #commitIndex: LogIndex = 0;

  constructor(nodeId: NodeId) {
    this.#nodeId = nodeId;
  }

  /** Called while the node is the leader of `term`. `termAt` returns the terms in its log. */
  onLeader(term: Term, commitIndex: LogIndex, termAt: (index: LogIndex) => Term): void {
    const isNew = this.#ledTerm === term && commitIndex > this.#commitIndex;
    this.#ledTerm = term;
    this.#commitIndex = commitIndex;
    if (!isNew || termAt(commitIndex) === term) return;
    const what = `commits ${commitIndex}, an entry of term ${termAt(commitIndex)}`;
    throw new Violation('commitOfOwnTerm', `node ${this.#nodeId}, leader of term ${term}, ${what}`);
  }
}
