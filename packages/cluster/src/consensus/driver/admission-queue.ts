import type { LogIndex, LogReader, NodeId, RaftNode, Term } from '@bellwether/raft';
import {
  BATCH_ITEM_HEADER_BYTES,
  commandIncarnation,
  commandOrigin,
  forEachCommand,
  stampTime,
} from '../../shared/command.ts';
import { CommandAdmission } from '../forwarding/command-admission.ts';
import { PiggybackedCommands, originOf, type ForwardedBatch } from './piggybacked-commands.ts';
import { EarlierCommands } from './earlier-commands.ts';

/**
 * The leader's intake of commands from all nodes, in arrival order. They queue here while the core
 * accepts none, because too much is uncommitted or a leadership transfer is in progress. A new term
 * discards the queue, because the origins resend their commands.
 */
export class AdmissionQueue {
  readonly #core: RaftNode;
  readonly #admission = new CommandAdmission();
  readonly #nowMs: (newestMs: number) => number;
  readonly #earlier: EarlierCommands;
  /** Origins whose batch came too early in this term. They will resend it. */
  readonly #tooEarly = new Set<NodeId>();
  /** By origin, the newest term for which a batch arrived before this node could accept it. */
  readonly #missed = new Map<NodeId, Term>();
  #waiting: Uint8Array[] = [];
  readonly #piggybacked = new PiggybackedCommands();
  /** True once the timestamps of all entries before this term are known. */
  #isOpen = false;
  #timeMs = 0;

  /** @param nowMs returns the log time, given the latest timestamp in the log */
  constructor(core: RaftNode, log: LogReader, nowMs: (newestMs: number) => number) {
    this.#core = core;
    this.#nowMs = nowMs;
    this.#earlier = new EarlierCommands(log);
  }

  /** Commands for which the core has no room yet. */
  get waiting(): number {
    return this.#waiting.length;
  }

  /** The latest timestamp of any command delivered here. */
  get timeMs(): number {
    return this.#timeMs;
  }

  /** Records a timestamp from the log. Later commands are never stamped earlier. */
  onCommittedTime(timeMs: number): void {
    if (timeMs > this.#timeMs) this.#timeMs = timeMs;
  }

  /**
   * @param seenIndex everything up to it was delivered here, so its timestamps are known. Undefined
   *   during a restore, when the snapshot's time is not known yet.
   */
  onElected(term: Term, seenIndex: LogIndex | undefined): void {
    this.#waiting = [];
    this.#tooEarly.clear();
    for (const [origin, missedTerm] of this.#missed) {
      if (missedTerm >= term) this.#tooEarly.add(origin);
      else this.#missed.delete(origin);
    }
    this.#admission.onElected(term);
    const timeMs =
      seenIndex === undefined
        ? undefined
        : this.#earlier.newestTimeMs(seenIndex, this.#core.termStartIndex);
    // No command may precede the commit of the cluster's identity: see history/claims.ts.
    const isBootstrapped = this.#core.commitIndex > this.#core.state.bootstrapIndex;
    this.#isOpen = timeMs !== undefined && isBootstrapped;
    if (timeMs !== undefined) this.onCommittedTime(timeMs);
    const { batches, cutShort } = this.#piggybacked.take();
    for (const forwarded of batches) this.#admit(forwarded);
    for (const origin of cutShort) this.#tooEarly.add(origin);
  }

  /**
   * The first entry of `term` has been delivered here. Peers may have seen it earlier, while this
   * node was still restoring. Their commands wait until now, or they could be stamped earlier than
   * an entry that the leader has not seen yet.
   */
  onTermOpened(term: Term): void {
    if (this.#admission.isFor(term)) this.#isOpen = true;
  }

  onDeposed(): void {
    this.#waiting = [];
  }

  /**
   * Accepts a batch, or holds it until this node is elected in that term.
   *
   * @returns false if the batch is malformed
   */
  add(forwarded: ForwardedBatch): boolean {
    const { role, term } = this.#core;
    if (term > forwarded.term) return true;
    if (term < forwarded.term || (role !== 'leader' && role !== 'candidate')) this.#miss(forwarded);
    else if (role === 'leader' && this.#admission.isFor(term)) return this.#admit(forwarded);
    // This node is a candidate, or has just been elected.
    else this.#piggybacked.keep(forwarded);
    return true;
  }

  /** The node has refused a batch. Its origin's later batches must wait until it is resent. */
  onDropped(forwarded: ForwardedBatch): void {
    this.#miss(forwarded);
    this.#tooEarly.add(originOf(forwarded));
  }

  /** The core may have room again. */
  retry(): void {
    if (this.#waiting.length === 0 || !this.#isOpen) return;
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const data of waiting) this.#propose(data);
  }

  #admit({ term, seenIndex, batch }: ForwardedBatch): boolean {
    if (!this.#admission.isFor(term) || !this.#isKnown(batch, seenIndex)) return true;
    this.#timeMs = Math.max(this.#timeMs, this.#nowMs(this.#timeMs));
    return forEachCommand(batch, (data) => this.#take(data));
  }

  /**
   * A node may drop a batch and still lead its term: the batch overtook a handover, or the node
   * restarted during its campaign. Later batches must then be refused too, until the term is open.
   */
  #miss(forwarded: ForwardedBatch): void {
    const origin = originOf(forwarded);
    this.#missed.set(origin, Math.max(forwarded.term, this.#missed.get(origin) ?? 0));
  }

  /** True if it is known which of this origin's commands are in the log of earlier terms. */
  #isKnown(batch: Uint8Array, seenIndex: LogIndex): boolean {
    const { termStartIndex, state } = this.#core;
    // An origin resends everything when it sees the no-op. In a new log the members come first.
    const noopIndex = Math.max(termStartIndex, state.bootstrapIndex + 2);
    if (seenIndex >= noopIndex || batch.length <= BATCH_ITEM_HEADER_BYTES) return true;
    const origin = commandOrigin(batch, BATCH_ITEM_HEADER_BYTES);
    const incarnation = commandIncarnation(batch, BATCH_ITEM_HEADER_BYTES);
    if (this.#tooEarly.has(origin)) return false;
    if (this.#admission.isKnownOrigin(origin, incarnation)) return true;
    const source = { origin, incarnation };
    const sequence = this.#earlier.newestSequence(source, seenIndex, termStartIndex);
    if (sequence === undefined) this.#tooEarly.add(origin);
    else this.#admission.meet(origin, incarnation, sequence);
    return sequence !== undefined;
  }

  #take(data: Uint8Array): void {
    if (this.#admission.take(data)) this.#propose(data);
  }

  #propose(data: Uint8Array): void {
    if (this.#waiting.length === 0 && this.#isOpen) {
      stampTime(data, this.#timeMs);
      if (this.#core.propose(data).outcome === 'accepted') return;
    }
    this.#waiting.push(data);
  }
}
