import type { LogIndex, NodeId, Term } from '@bellwether/raft';
import { Violation } from './violation.ts';

/** Distinguishes an entry from others at the same index. */
export interface EntryMark {
  readonly term: Term;
  readonly hash: number;
}

interface Committed {
  readonly term: Term;
  readonly hash: number;
  readonly by: NodeId;
  /** The entry was committed in this term or earlier. */
  readonly inTerm: Term;
}

/** Every entry that any node has considered committed. No node may ever contradict one. */
export class CommittedLog {
  readonly #entries: (Committed | undefined)[] = [undefined];

  get lastIndex(): LogIndex {
    return this.#entries.length - 1;
  }

  /** Returns undefined if the entry was not observed in any log. */
  term(index: LogIndex): Term | undefined {
    return this.#entries[index]?.term;
  }

  /** Returns an upper bound on the term in which the entry was committed, if it was observed. */
  committedIn(index: LogIndex): Term | undefined {
    return this.#entries[index]?.inTerm;
  }

  /**
   * Records that a node in term `inTerm` considers the entry committed. Returns true if it is new.
   */
  onCommitted(nodeId: NodeId, inTerm: Term, index: LogIndex, entry: EntryMark): boolean {
    const { term, hash } = entry;
    const known = this.#entries[index];
    if (known === undefined) {
      while (this.#entries.length < index) this.#entries.push(undefined);
      this.#entries[index] = { term, hash, by: nodeId, inTerm };
      return true;
    }
    if (known.term === term && known.hash === hash) return false;
    const said = `node ${nodeId} says ${term}, node ${known.by} said ${known.term}`;
    const what = known.term === term ? 'with different content' : `with a different term: ${said}`;
    throw new Violation('committedIsImmutable', `index ${index} is committed ${what}`);
  }
}
