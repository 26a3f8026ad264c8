import type { EntryId, LogIndex, NodeId, Term } from '@bellwether/raft';
import { NO_NODE } from '@bellwether/raft';
import { assert } from '../../shared/assert.ts';
import { BATCH_ITEM_HEADER_BYTES, commandSequence, readUint32 } from '../../shared/command.ts';
import { LIMITS } from '../../shared/limits.ts';

interface PendingBatch {
  readonly bytes: Uint8Array;
  /** Start of the first command not yet seen in the log. */
  at: number;
  isSent: boolean;
}

/**
 * Sends commands to the leader of a term, which may be this node. None of them is in the committed
 * log up to `seenIndex`.
 */
export type SendCommands = (
  leaderId: NodeId,
  term: Term,
  seenIndex: LogIndex,
  batch: Uint8Array,
) => void;

/**
 * The commands proposed through this node that have not appeared in the committed log, in sequence
 * order. They are held while there is no leader and resent when they may have been lost, so that
 * each is ordered exactly once:
 *
 * - They are sent in a term once that term's first entry is committed here. By then every entry of
 *   earlier terms that will ever commit has been seen. So whatever is still pending was lost with
 *   the old leader, and resending cannot duplicate it.
 * - The oldest are sent as soon as the new leader is known, which saves one commit round. They
 *   carry the index up to which the log was seen here. The leader's log holds everything else of
 *   earlier terms that will ever commit, so it finds the ones that it has and accepts the rest, or
 *   accepts none if the search would take too long. All are resent as above, in case they were not
 *   accepted.
 * - They are even piggybacked on this node's vote, and the candidate accepts them if it wins. That
 *   saves the round trip of announcing the result, plus one commit round.
 * - A leader accepts commands only for its own term (`CommandAdmission`), so a delayed copy from an
 *   earlier term is refused.
 * - A peer's snapshot may contain commands that were sent, and hide their entries. Their outcome is
 *   unknown, so they are given up instead of resent.
 * - Within a term, a broken connection may have lost the newest ones. All are resent, and the
 *   leader drops duplicates by their sequence.
 */
export class PendingCommands {
  readonly #send: SendCommands;
  readonly #batches: PendingBatch[] = [];
  #bytes = 0;
  /** The leader, or the candidate that this node voted for. */
  #leaderId: NodeId = NO_NODE;
  #term: Term = 0;
  /**
   * The newest term whose first entry was committed here. openTerm <= term of the newest leader.
   */
  #openTerm: Term;
  /** The committed log was seen up to here. */
  #seenIndex: LogIndex;
  /** Commands up to here were given up, but may still appear in the log. */
  #forgottenSequence = 0;
  /** Bytes that may still be sent in this term before it is open. */
  #earlyBytesLeft = 0;

  /** @param start the snapshot from which this node starts, or zeros */
  constructor(start: EntryId, send: SendCommands) {
    this.#openTerm = start.term;
    this.#seenIndex = start.index;
    this.#send = send;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** True if a leader is known and the first entry of its term is committed here. */
  get isOpen(): boolean {
    return this.#leaderId !== NO_NODE && this.#openTerm === this.#term;
  }

  /** Adds a batch from the service. */
  add(bytes: Uint8Array): void {
    if (bytes.length === 0) return;
    const batch = { bytes, at: 0, isSent: false };
    this.#batches.push(batch);
    this.#bytes += bytes.length;
    if (this.isOpen) this.#sendBatch(batch);
    else this.#sendEarly(batch);
  }

  /** The leader or the term has changed. */
  onLeader(leaderId: NodeId, term: Term): void {
    if (leaderId === this.#leaderId && term === this.#term) return;
    this.#leaderId = leaderId;
    this.#term = term;
    this.#resend();
  }

  /** This node's vote was just sent. It waited for the disk, so its term may be over or decided. */
  onVoted(candidateId: NodeId, term: Term): void {
    if (term === this.#term && this.#leaderId === NO_NODE) this.onLeader(candidateId, term);
  }

  /** The entry at `index` is committed. The calls for its content follow directly. */
  onSeen(index: LogIndex): void {
    this.#seenIndex = index;
  }

  /** The first entry of a term was committed here, and seen. */
  onTermOpened(term: Term): void {
    assert(term >= this.#openTerm, 'terms of committed entries never decrease');
    if (term === this.#openTerm) return;
    this.#openTerm = term;
    if (this.isOpen) this.#resend();
  }

  /** The connection to `peer` has been re-established, or takes another route. */
  onConnected(peer: NodeId): void {
    if (peer === this.#leaderId) this.#resend();
  }

  /** A command of this node and incarnation was seen in the committed log. */
  onCommitted(sequence: number): void {
    if (sequence <= this.#forgottenSequence) return;
    const batch = this.#batches[0];
    assert(batch !== undefined, 'an own command is committed once');
    assert(sequence === sequenceAt(batch), 'own commands are committed in their order');
    this.#advance(batch);
  }

  /**
   * A peer's snapshot that ends at `last` replaces the state. Commands that were sent may be in it,
   * so they are given up. Commands that were only held are in no log, and are unaffected.
   *
   * @returns the newest sequence that was given up, if any
   */
  onStateReplaced(last: EntryId): number | undefined {
    const before = this.#forgottenSequence;
    for (let batch = this.#batches[0]; batch?.isSent === true; batch = this.#batches[0]) {
      this.#forgottenSequence = sequenceAt(batch);
      this.#advance(batch);
    }
    this.#seenIndex = last.index;
    // The first entry of that term lies in the snapshot, so it will not be seen.
    if (last.term > this.#openTerm) this.onTermOpened(last.term);
    return this.#forgottenSequence > before ? this.#forgottenSequence : undefined;
  }

  /** Moves past the first command of the first batch. */
  #advance(batch: PendingBatch): void {
    batch.at += BATCH_ITEM_HEADER_BYTES + readUint32(batch.bytes, batch.at);
    if (batch.at < batch.bytes.length) return;
    this.#bytes -= batch.bytes.length;
    this.#batches.shift();
  }

  #resend(): void {
    this.#earlyBytesLeft = this.#leaderId === NO_NODE ? 0 : LIMITS.earlyCommandBytesMax;
    for (const batch of this.#batches) {
      if (this.isOpen) this.#sendBatch(batch);
      else this.#sendEarly(batch);
    }
  }

  /** Preserves order: once a batch exceeds the budget, no later one is sent. */
  #sendEarly(batch: PendingBatch): void {
    this.#earlyBytesLeft -= batch.bytes.length;
    if (this.#earlyBytesLeft >= 0) this.#sendBatch(batch);
  }

  #sendBatch(batch: PendingBatch): void {
    batch.isSent = true;
    this.#send(this.#leaderId, this.#term, this.#seenIndex, batch.bytes.subarray(batch.at));
  }
}

function sequenceAt(batch: PendingBatch): number {
  return commandSequence(batch.bytes, batch.at + BATCH_ITEM_HEADER_BYTES);
}
