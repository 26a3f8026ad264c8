import type { HardState, LogIndex, NodeId, Term } from '@bellwether/raft';
import { NO_NODE } from '@bellwether/raft';
import { Violation } from './violation.ts';

/** The votes and acknowledgements that a node has sent, and must never forget. */
interface Promises {
  /** The last term in which it voted, and its vote. */
  voteTerm: Term;
  vote: NodeId;
  /** The last term in which it acknowledged entries, and the highest index. */
  ackTerm: Term;
  ackIndex: LogIndex;
}

/** A log as recovered at start-up. */
export interface RecoveredLog {
  readonly hardState: HardState;
  readonly lastIndex: LogIndex;
}

/**
 * "Before responding to RPCs" a server updates its stable storage (Raft figure 2): a vote or an
 * acknowledgement is sent only once it is durable. Checked twice: against the log's own account
 * when the message is sent, and against the actual disk after the next restart.
 */
export class PersistedBeforeSent {
  readonly #promises = new Map<NodeId, Promises>();

  /** Records a vote, including a new leader's vote for itself. */
  onVote(nodeId: NodeId, term: Term, candidate: NodeId): void {
    const promises = this.#of(nodeId);
    if (promises.voteTerm === term && promises.vote !== candidate) {
      const both = `${promises.vote} and ${candidate}`;
      this.#fail(nodeId, `votes for ${both} in term ${term}`);
    }
    if (term < promises.voteTerm) return;
    promises.voteTerm = term;
    promises.vote = candidate;
  }

  /** Checks that a vote is durable when it is sent. */
  onVoteLeaving(nodeId: NodeId, term: Term, candidate: NodeId, durable: HardState): void {
    if (durable.term > term || (durable.term === term && durable.vote === candidate)) return;
    const held = `for ${durable.vote} in term ${durable.term}`;
    this.#fail(nodeId, `votes for ${candidate} in term ${term} with a vote ${held} durable`);
  }

  /**
   * Checks an acknowledgement of all entries up to `index`. One from an earlier term is ignored,
   * because its entries may have been replaced.
   */
  onAcknowledged(
    nodeId: NodeId,
    term: Term,
    index: LogIndex,
    now: { readonly term: Term; readonly persistedIndex: LogIndex },
  ): void {
    if (term < now.term) return;
    if (index > now.persistedIndex) {
      this.#fail(nodeId, `acknowledges ${index} with ${now.persistedIndex} durable`);
    }
    const promises = this.#of(nodeId);
    if (term > promises.ackTerm) promises.ackIndex = index;
    promises.ackTerm = Math.max(term, promises.ackTerm);
    promises.ackIndex = Math.max(index, promises.ackIndex);
  }

  /** Checks that the log still has everything that the node acknowledged in this term. */
  onLog(nodeId: NodeId, term: Term, lastIndex: LogIndex): void {
    const { ackTerm, ackIndex } = this.#of(nodeId);
    if (term === ackTerm && lastIndex < ackIndex) {
      this.#fail(
        nodeId,
        `has dropped entries after ${lastIndex}, although it acknowledged ${ackIndex}`,
      );
    }
  }

  /** Forgets the node's promises. The other invariants check what it does next. */
  onDiskLost(nodeId: NodeId): void {
    this.#promises.delete(nodeId);
  }

  /** Checks the state that a restarted node recovered from its disk. */
  onRecovered(nodeId: NodeId, { hardState, lastIndex }: RecoveredLog): void {
    const { voteTerm, vote, ackTerm, ackIndex } = this.#of(nodeId);
    const { term } = hardState;
    const newest = Math.max(voteTerm, ackTerm);
    if (term < newest) this.#fail(nodeId, `is back in term ${term}, after a promise in ${newest}`);
    if (vote !== NO_NODE && term === voteTerm && hardState.vote !== vote) {
      this.#fail(nodeId, `forgot its vote for ${vote} in term ${term}: ${hardState.vote}`);
    }
    // A later leader may have replaced entries acknowledged to an earlier one.
    if (term === ackTerm && lastIndex < ackIndex) {
      this.#fail(nodeId, `has ${lastIndex} on disk, although it acknowledged ${ackIndex}`);
    }
  }

  #of(nodeId: NodeId): Promises {
    const known = this.#promises.get(nodeId);
    if (known !== undefined) return known;
    const promises = { voteTerm: 0, vote: NO_NODE, ackTerm: 0, ackIndex: 0 };
    this.#promises.set(nodeId, promises);
    return promises;
  }

  #fail(nodeId: NodeId, what: string): never {
    throw new Violation('persistedBeforeSent', `node ${nodeId} ${what}`);
  }
}
