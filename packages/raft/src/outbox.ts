import type { AppendEntriesResponse, Message } from './messages.ts';
import type { NodeId, ReadState, Term } from './types.ts';

const NONE: readonly never[] = [];

/**
 * Collects the output of the next Ready. A message that promises durability (an acknowledgement, a
 * vote) goes `afterPersist`; all others go at once. A message may reveal a term before it is
 * durable here: only votes and acknowledgements are promises, and those wait.
 */
export class Outbox {
  #messages: Message[] = [];
  #afterPersist: Message[] = [];
  #readStates: ReadState[] = [];
  readonly #commitsItself: () => boolean;

  constructor(commitsItself: () => boolean) {
    this.#commitsItself = commitsItself;
  }

  get isEmpty(): boolean {
    return (
      this.#messages.length === 0 &&
      this.#afterPersist.length === 0 &&
      this.#readStates.length === 0
    );
  }

  /** Sent with the next Ready. */
  send(message: Message): void {
    this.#messages.push(message);
  }

  /** Sent once everything up to the next Ready is durable. */
  sendAfterPersist(message: Message): void {
    this.#afterPersist.push(message);
  }

  /**
   * Acknowledges the log up to `index` once it is durable. Within one Ready, the newest
   * acknowledgement to a leader supersedes the previous one.
   */
  acknowledge(from: NodeId, to: NodeId, term: Term, index: number): void {
    const previous = this.#afterPersist.at(-1);
    const isSuperseded =
      previous?.type === 'AppendEntriesResponse' &&
      previous.to === to &&
      previous.term === term &&
      previous.index <= index;
    if (isSuperseded) this.#afterPersist.pop();
    const answer: AppendEntriesResponse & { commitsItself?: boolean } = {
      type: 'AppendEntriesResponse',
      from,
      to,
      term,
      accepted: true,
      index,
      hintIndex: 0,
      hintTerm: 0,
    };
    if (this.#commitsItself()) answer.commitsItself = true;
    this.#afterPersist.push(answer);
  }

  answerRead(state: ReadState): void {
    this.#readStates.push(state);
  }

  takeMessages(): readonly Message[] {
    const taken = this.#messages;
    if (taken.length === 0) return NONE;
    this.#messages = [];
    return taken;
  }

  takeAfterPersist(): readonly Message[] {
    const taken = this.#afterPersist;
    if (taken.length === 0) return NONE;
    this.#afterPersist = [];
    return taken;
  }

  takeReadStates(): readonly ReadState[] {
    const taken = this.#readStates;
    if (taken.length === 0) return NONE;
    this.#readStates = [];
    return taken;
  }
}
