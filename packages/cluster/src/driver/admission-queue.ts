import type { LogIndex, LogReader, NodeId, RaftNode, Term } from '@bellwether/raft';
import {
  BATCH_ITEM_HEADER_BYTES,
  commandIncarnation,
  commandOrigin,
  forEachCommand,
  stampTime,
} from '../command.ts';
import { CommandAdmission } from '../forwarding/command-admission.ts';
import { BesideVotes, originOf, type Sending } from './beside-votes.ts';
import { EarlierCommands } from './earlier-commands.ts';

/**
 * The leader's intake: commands of all nodes, in the order in which they arrive. While the core
 * takes none (it holds too much that is uncommitted, or hands its leadership over) they wait here,
 * in order; a new term throws them away, because their origins send them again.
 */
export class AdmissionQueue {
  readonly #core: RaftNode;
  readonly #admission = new CommandAdmission();
  readonly #nowMs: (newestMs: number) => number;
  readonly #earlier: EarlierCommands;
  /** Those who sent something too early, in this term: it will be sent again. */
  readonly #tooEarly = new Set<NodeId>();
  /** By origin, the newest term for which a batch came before this node could take it. */
  readonly #missed = new Map<NodeId, Term>();
  #waiting: Uint8Array[] = [];
  readonly #besideVotes = new BesideVotes();
  /** The time of all entries before the own term's first is known. */
  #isOpen = false;
  #timeMs = 0;

  /** @param nowMs what time it is by the log, in which the latest is `newestMs` */
  constructor(core: RaftNode, log: LogReader, nowMs: (newestMs: number) => number) {
    this.#core = core;
    this.#nowMs = nowMs;
    this.#earlier = new EarlierCommands(log);
  }

  /** Commands for which the core has no room yet. */
  get waiting(): number {
    return this.#waiting.length;
  }

  /** No command that was delivered here has a later time. */
  get timeMs(): number {
    return this.#timeMs;
  }

  /** The newest time in the log: what is stamped next is not before it. */
  onCommittedTime(timeMs: number): void {
    if (timeMs > this.#timeMs) this.#timeMs = timeMs;
  }

  /**
   * `seenIndex`: everything up to there was delivered here, so its times are known. Undefined while
   * the service is being restored: that of the snapshot is not known yet.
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
    // No command comes before the cluster's identity is committed: see history/claims.ts.
    const isFounded = this.#core.commitIndex > this.#core.state.foundingIndex;
    this.#isOpen = timeMs !== undefined && isFounded;
    if (timeMs !== undefined) this.onCommittedTime(timeMs);
    const { sendings, cutShort } = this.#besideVotes.take();
    for (const sending of sendings) this.#admit(sending);
    for (const origin of cutShort) this.#tooEarly.add(origin);
  }

  /**
   * The first entry of `term` is delivered here. Others may have seen it earlier, while this node
   * was still being restored: what they sent waits, or its time could be before that of an entry
   * that the leader itself has not seen yet.
   */
  onTermOpened(term: Term): void {
    if (this.#admission.isFor(term)) this.#isOpen = true;
  }

  onDeposed(): void {
    this.#waiting = [];
  }

  /**
   * Takes a batch, or keeps it for the moment when this node is elected in that term; false when it
   * is malformed.
   */
  add(sending: Sending): boolean {
    const { role, term } = this.#core;
    if (term > sending.term) return true;
    if (term < sending.term || (role !== 'leader' && role !== 'candidate')) this.#miss(sending);
    else if (role === 'leader' && this.#admission.isFor(term)) return this.#admit(sending);
    // It campaigns, or was just elected.
    else this.#besideVotes.keep(sending);
    return true;
  }

  /** The node has refused a batch. Later ones of its origin must wait until it is sent again. */
  onDropped(sending: Sending): void {
    this.#miss(sending);
    this.#tooEarly.add(originOf(sending));
  }

  /** The core may have room again. */
  retry(): void {
    if (this.#waiting.length === 0 || !this.#isOpen) return;
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const data of waiting) this.#propose(data);
  }

  #admit({ term, seenIndex, batch }: Sending): boolean {
    if (!this.#admission.isFor(term) || !this.#isKnown(batch, seenIndex)) return true;
    this.#timeMs = Math.max(this.#timeMs, this.#nowMs(this.#timeMs));
    return forEachCommand(batch, (data) => this.#take(data));
  }

  /**
   * A node may drop a batch and still lead its term: the batch overtook a hand-over, or the node
   * restarted during its campaign. Until the term is open, later batches must not be taken either.
   */
  #miss(sending: Sending): void {
    const origin = originOf(sending);
    this.#missed.set(origin, Math.max(sending.term, this.#missed.get(origin) ?? 0));
  }

  /** Whether it is known which of this origin's commands the log of earlier terms holds. */
  #isKnown(batch: Uint8Array, seenIndex: LogIndex): boolean {
    const { termStartIndex, state } = this.#core;
    // An origin sends everything again when it sees the no-op. In a new log the members come first.
    const noopIndex = Math.max(termStartIndex, state.foundingIndex + 2);
    if (seenIndex >= noopIndex || batch.length <= BATCH_ITEM_HEADER_BYTES) return true;
    const origin = commandOrigin(batch, BATCH_ITEM_HEADER_BYTES);
    const incarnation = commandIncarnation(batch, BATCH_ITEM_HEADER_BYTES);
    if (this.#tooEarly.has(origin)) return false;
    if (this.#admission.hasMet(origin, incarnation)) return true;
    const whose = { origin, incarnation };
    const sequence = this.#earlier.newestSequence(whose, seenIndex, termStartIndex);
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
