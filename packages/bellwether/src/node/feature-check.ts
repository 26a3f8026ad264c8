import type { NodeId } from '@bellwether/raft';
import { NODE_LIMITS } from './limits.ts';
import type { MessageKind } from './peer-messages.ts';
import { numbersIn, numbersMessage } from './peer-messages.ts';
import type { Replica } from './replica.ts';

/** A kind of log entry that older releases would skip, and so corrupt their state. */
export interface Feature {
  readonly question: MessageKind;
  readonly answer: MessageKind;
  /** Numbers that a node adds to its answer. */
  readonly details?: () => readonly number[];
  /** Called before this node confirms the feature, to a peer or to itself. */
  readonly onAsked?: () => void;
}

/** A node that has not confirmed the feature. If it is connected, it is too old or it hangs. */
export interface Unconfirmed {
  readonly nodeId: NodeId;
  readonly isConnected: boolean;
}

/**
 * Asks peers whether they support a feature, and answers their questions. A release without the
 * feature does not answer. A question carries a tag, and the answer repeats it before the details.
 */
export class FeatureCheck {
  /** The details from each node that has answered since `begin`. */
  readonly answers = new Map<NodeId, readonly number[]>();
  readonly #replica: Replica;
  readonly #feature: Feature;
  #tag: readonly number[] = [];

  constructor(replica: Replica, feature: Feature) {
    const { question, answer, details = () => [] } = feature;
    this.#replica = replica;
    this.#feature = feature;
    replica.messages.on(question, (from, message) => {
      feature.onAsked?.();
      const reply = numbersMessage(answer, ...numbersIn(message), ...details());
      replica.options.consensus.sendTo(from, reply);
    });
    replica.messages.on(answer, (from, message) => {
      const numbers = numbersIn(message);
      const isCurrent = this.#tag.every((number, at) => numbers[at] === number);
      if (isCurrent) this.answers.set(from, numbers.slice(this.#tag.length));
    });
  }

  /** Discards earlier answers. */
  begin(...tag: readonly number[]): void {
    this.#feature.onAsked?.();
    this.#tag = tag;
    this.answers.clear();
    this.answers.set(this.#replica.settings.nodeId, this.#feature.details?.() ?? []);
  }

  /**
   * Asks the members that have not answered since `begin`, repeatedly because messages may be lost.
   *
   * @param excused members that need not answer while they are down
   * @returns the members that have not answered in time
   */
  async ask(timeoutMs: number, excused: readonly NodeId[] = []): Promise<readonly Unconfirmed[]> {
    const { options, waits } = this.#replica;
    const question = numbersMessage(this.#feature.question, ...this.#tag);
    const missing = (): readonly Unconfirmed[] =>
      this.#unconfirmed().filter((one) => one.isConnected || !excused.includes(one.nodeId));
    let askedMs = -Infinity;
    await waits.until(() => {
      if (options.nowMs() - askedMs >= NODE_LIMITS.tickMs) {
        askedMs = options.nowMs();
        for (const { nodeId } of missing()) options.consensus.sendTo(nodeId, question);
      }
      return missing().length === 0;
    }, timeoutMs);
    return missing();
  }

  #unconfirmed(): readonly Unconfirmed[] {
    const { members, options } = this.#replica;
    const { status } = options.consensus;
    return [...members.configs, ...members.stillLeaving(status)]
      .filter(({ id }) => !this.answers.has(id))
      .map(({ id }) => ({
        nodeId: id,
        isConnected: status.peers.some((peer) => peer.nodeId === id && peer.connected),
      }));
  }
}
