import {
  Catalogue,
  type CatalogueCommand,
  type CommittedBatch,
  type Consensus,
} from '@bellwether/cluster/internal';
import { applyMarked, marked, restoreCatalogue, unmarked } from './catalogue-format.ts';

/** The catalogue of named groups, kept in the default group's log and snapshots. */
export class ReplicatedCatalogue {
  readonly state = new Catalogue();
  readonly #consensus: Consensus;
  #appliedSequence = 0;
  #pieces: Uint8Array[] = [];

  constructor(consensus: Consensus) {
    this.#consensus = consensus;
  }

  /** Returns a predicate: whether the command has been applied here. */
  propose(command: CatalogueCommand): () => boolean {
    const sequence = this.#consensus.propose(marked(this.state.codec.encode(command)));
    return () => this.#appliedSequence >= sequence;
  }

  /** Applies the batch's current entry. */
  apply({ payload, isOwn, sequence }: CommittedBatch): void {
    if (isOwn) this.#appliedSequence = sequence;
    applyMarked(this.state, payload);
  }

  onRestoreBegin(): void {
    this.#pieces = [];
  }

  onRestoreChunk(chunk: Uint8Array): void {
    this.#pieces.push(Buffer.from(unmarked(chunk)));
  }

  onRestoreEnd(): void {
    restoreCatalogue(this.state, this.#pieces.splice(0));
  }
}
