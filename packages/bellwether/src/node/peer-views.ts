import type { NodeId } from '@bellwether/raft';
import { packageVersion } from '../common/release.ts';
import type { NodeView } from '../remote/reports/node-view.ts';
import { jsonInMessage, jsonMessage, MessageKind, numbersMessage } from './peer-messages.ts';
import type { Replica } from './replica.ts';

export interface ViewAnswer {
  readonly view: NodeView;
  readonly version: string;
}

/** Exchanges views over the peer connections, for nodes that have no client port to ask at. */
export class PeerViews {
  readonly #replica: Replica;
  readonly #waiting = new Set<(from: NodeId, answer: ViewAnswer) => void>();

  /** Starts answering the other nodes. */
  constructor(replica: Replica) {
    const { messages, options } = replica;
    this.#replica = replica;
    messages.on(MessageKind.viewQuestion, (from) => {
      options.consensus.sendTo(from, jsonMessage(MessageKind.viewAnswer, this.#ownAnswer()));
    });
    messages.on(MessageKind.viewAnswer, (from, message) => {
      for (const onAnswer of this.#waiting) onAnswer(from, jsonInMessage(message) as ViewAnswer);
    });
  }

  /** Resolves with undefined if the node is not connected, or does not answer in time. */
  async ask(node: NodeId, timeoutMs: number): Promise<ViewAnswer | undefined> {
    const { options, status, waits } = this.#replica;
    if (node === options.consensus.nodeId) return this.#ownAnswer();
    if (status?.peers.some(({ nodeId, connected }) => nodeId === node && connected) !== true) {
      return undefined;
    }
    let received: ViewAnswer | undefined;
    const onAnswer = (from: NodeId, answer: ViewAnswer): void => {
      if (from === node) received = answer;
    };
    this.#waiting.add(onAnswer);
    options.consensus.sendTo(node, numbersMessage(MessageKind.viewQuestion));
    await waits.until(() => received !== undefined, timeoutMs);
    this.#waiting.delete(onAnswer);
    return received;
  }

  #ownAnswer(): ViewAnswer {
    return { view: this.#replica.view(), version: packageVersion() };
  }
}
