import { NO_NODE } from '@bellwether/raft';
import type { LogIndex, NodeId, Term } from '@bellwether/raft';
import { BATCH_ITEM_HEADER_BYTES, commandOrigin } from '../../shared/command.ts';
import { LIMITS } from '../../shared/limits.ts';

/** Commands sent for a term by a node that has seen the log up to `seenIndex`. */
export interface ForwardedBatch {
  readonly term: Term;
  readonly seenIndex: LogIndex;
  readonly batch: Uint8Array;
}

/** The origin of the batch's first command; NO_NODE for an empty batch. */
export function originOf({ batch }: ForwardedBatch): NodeId {
  if (batch.length <= BATCH_ITEM_HEADER_BYTES) return NO_NODE;
  return commandOrigin(batch, BATCH_ITEM_HEADER_BYTES);
}

/**
 * Holds the commands that arrive with votes until this node is elected. Once a batch does not fit,
 * later ones are dropped too, to preserve order. They are resent when the term is open.
 */
export class PiggybackedCommands {
  #batches: ForwardedBatch[] = [];
  #cutShort = new Set<NodeId>();
  #bytes = 0;
  #term: Term = 0;

  /** Discards what was held for another term. */
  keep(forwarded: ForwardedBatch): void {
    if (this.#term !== forwarded.term) this.take();
    this.#term = forwarded.term;
    this.#bytes += forwarded.batch.length;
    if (this.#bytes <= LIMITS.piggybackedBytesMax) this.#batches.push(forwarded);
    else this.#cutShort.add(originOf(forwarded));
  }

  /**
   * Removes and returns the batches in arrival order, and the origins whose batches were dropped.
   */
  take(): { readonly batches: readonly ForwardedBatch[]; readonly cutShort: ReadonlySet<NodeId> } {
    const taken = { batches: this.#batches, cutShort: this.#cutShort };
    this.#batches = [];
    this.#cutShort = new Set();
    this.#bytes = 0;
    return taken;
  }
}
