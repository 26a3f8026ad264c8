import {
  Catalogue,
  type CatalogueCommand,
  type CommittedBatch,
  type Consensus,
  isClusterError,
} from '@bellwether/cluster/internal';
import { applyMarked, marked, restoreCatalogue, unmarked } from './catalogue-format.ts';

/** The catalogue of named groups, kept in the default group's log and snapshots. */
export class ReplicatedCatalogue {
  readonly state = new Catalogue();
  readonly #consensus: Consensus;
  readonly #onFatal: (error: Error) => void;
  #appliedSequence = 0;
  #pieces: Uint8Array[] = [];

  /** @param onFatal called if the catalogue has a newer format than this version reads */
  constructor(consensus: Consensus, onFatal: (error: Error) => void) {
    this.#consensus = consensus;
    this.#onFatal = onFatal;
  }

  /** Returns a predicate: whether the command has been applied here. */
  propose(command: CatalogueCommand): () => boolean {
    const sequence = this.#consensus.propose(marked(this.state.codec.encode(command)));
    return () => this.#appliedSequence >= sequence;
  }

  /** Applies the batch's current entry. */
  apply({ payload, isOwn, sequence }: CommittedBatch): void {
    if (isOwn) this.#appliedSequence = sequence;
    this.#read(() => applyMarked(this.state, payload));
  }

  onRestoreBegin(): void {
    this.#pieces = [];
  }

  onRestoreChunk(chunk: Uint8Array): void {
    this.#pieces.push(Buffer.from(unmarked(chunk)));
  }

  onRestoreEnd(): void {
    this.#read(() => restoreCatalogue(this.state, this.#pieces.splice(0)));
  }

  /** Throws in any case, because no later entry may be applied. */
  #read(action: () => void): void {
    try {
      action();
    } catch (error) {
      if (isClusterError(error, 'newerFormat')) this.#onFatal(error);
      throw error;
    }
  }
}
