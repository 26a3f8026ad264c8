import type { Consensus, NodeStatus } from '@bellwether/cluster/internal';
import type { NodeId } from '@bellwether/raft';
import {
  jsonInMessage,
  jsonMessage,
  KIND_BYTES,
  type MessageKind,
  type PeerMessages,
} from './peer-messages.ts';
import type { Waits } from './waits.ts';

/** The part of a replica that exchanges messages with its peers. */
export interface PeerLinks {
  readonly options: { readonly consensus: Pick<Consensus, 'nodeId' | 'sendTo'> };
  readonly status: NodeStatus | undefined;
  readonly messages: PeerMessages;
  readonly waits: Pick<Waits, 'until'>;
}

/** Matches an answer to its question. Older releases send their views without it. */
interface Numbered {
  readonly query?: number | undefined;
}

/** A question that the replicas of a group answer for each other, as JSON over the peer links. */
export class PeerQuery<Question extends object, Answer extends object> {
  readonly #replica: PeerLinks;
  readonly #questionKind: MessageKind;
  readonly #answer: (question: Question) => Answer;
  readonly #waiting = new Set<(from: NodeId, answer: Answer & Numbered) => void>();
  #asked = 0;

  /** Starts answering the other replicas. */
  constructor(
    replica: PeerLinks,
    kinds: { readonly question: MessageKind; readonly answer: MessageKind },
    answer: (question: Question) => Answer,
  ) {
    const { messages, options } = replica;
    this.#replica = replica;
    this.#questionKind = kinds.question;
    this.#answer = answer;
    messages.on(kinds.question, (from, message) => {
      const body = message.length > KIND_BYTES ? jsonInMessage(message) : {};
      const question = body as Question & Numbered;
      const reply = { ...answer(question), query: question.query };
      options.consensus.sendTo(from, jsonMessage(kinds.answer, reply));
    });
    messages.on(kinds.answer, (from, message) => {
      if (this.#waiting.size === 0) return;
      const received = jsonInMessage(message) as Answer & Numbered;
      for (const onAnswer of this.#waiting) onAnswer(from, received);
    });
  }

  /** Resolves with undefined if the node is not connected, or does not answer in time. */
  async ask(node: NodeId, question: Question, timeoutMs: number): Promise<Answer | undefined> {
    const { options, status, waits } = this.#replica;
    if (node === options.consensus.nodeId) return this.#answer(question);
    if (status?.peers.some(({ nodeId, connected }) => nodeId === node && connected) !== true) {
      return undefined;
    }
    const query = ++this.#asked;
    let received: Answer | undefined;
    const onAnswer = (from: NodeId, answer: Answer & Numbered): void => {
      if (from === node && (answer.query ?? query) === query) received = answer;
    };
    this.#waiting.add(onAnswer);
    options.consensus.sendTo(node, jsonMessage(this.#questionKind, { ...question, query }));
    await waits.until(() => received !== undefined, timeoutMs);
    this.#waiting.delete(onAnswer);
    return received;
  }
}
