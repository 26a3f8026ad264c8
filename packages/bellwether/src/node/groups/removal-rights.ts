import { randomUUID } from 'node:crypto';
import type { Identity } from '../protocol-service.ts';
import { Refusal } from '../../common/refusal.ts';
import { SERVER_GROUP_LIMITS } from '../limits.ts';
import { jsonInMessage, jsonMessage, MessageKind } from '../peer-messages.ts';
import { isSuperUser } from '../protocol-service.ts';
import type { Replica } from '../replica.ts';

interface Question {
  readonly id: string;
  readonly group: string;
  readonly identities: readonly Identity[];
}

interface Answer {
  readonly id: string;
  /** null: the caller is allowed. */
  readonly refusal: string | null;
}

const FORBIDDEN = 403;

/** Checks that a caller may destroy a group's data, on this node or on one that has the group. */
export class RemovalRights {
  readonly #defaultGroup: Replica;
  readonly #replicaOf: (group: string) => Replica | undefined;
  /** By the id of each open question. */
  readonly #answers = new Map<string, Answer | undefined>();

  constructor(defaultGroup: Replica, replicaOf: (group: string) => Replica | undefined) {
    const { messages, options } = defaultGroup;
    this.#defaultGroup = defaultGroup;
    this.#replicaOf = replicaOf;
    messages.on(MessageKind.rightsAnswer, (_from, message) => {
      this.#onAnswer(jsonInMessage(message) as Answer);
    });
    messages.on(MessageKind.rightsQuestion, (from, message) => {
      this.#decide(jsonInMessage(message) as Question, (answer) => {
        options.consensus.sendTo(from, jsonMessage(MessageKind.rightsAnswer, answer));
      });
    });
  }

  /** @throws Refusal */
  async check(group: string, identities: readonly Identity[]): Promise<void> {
    // A super user needs no check by the group, and so can remove one that has lost its majority.
    if (isSuperUser({ identities })) return;
    const question = { id: randomUUID(), group, identities };
    const answer = await this.#ask(question).finally(() => this.#answers.delete(question.id));
    if (answer === undefined) {
      const reason = `no node can confirm the ACLs of group ${group}, which is busy or has no leader`;
      throw new Refusal(503, `${reason}: try again, or remove it as a super user`);
    }
    if (answer.refusal !== null) throw new Refusal(FORBIDDEN, `group ${group}: ${answer.refusal}`);
  }

  /** Repeats the question: messages may be lost, and the group may still be opening. */
  async #ask(question: Question): Promise<Answer | undefined> {
    const { changeMsMax, retryMs } = SERVER_GROUP_LIMITS;
    const { options, waits } = this.#defaultGroup;
    const answer = (): Answer | undefined => this.#answers.get(question.id);
    this.#answers.set(question.id, undefined);
    for (let waitedMs = 0; waitedMs < changeMsMax && answer() === undefined; waitedMs += retryMs) {
      this.#decide(question, (own) => this.#onAnswer(own));
      options.consensus.sendToPeers(jsonMessage(MessageKind.rightsQuestion, question));
      await waits.until(() => answer() !== undefined, retryMs);
    }
    return answer();
  }

  #onAnswer(answer: Answer): void {
    if (this.#answers.has(answer.id)) this.#answers.set(answer.id, answer);
    this.#defaultGroup.waits.check();
  }

  /** Gives no answer unless this node has the group, and a leader confirms that it is current. */
  #decide({ id, group, identities }: Question, onAnswer: (answer: Answer) => void): void {
    this.#replicaOf(group)
      ?.service.access.checkMayDestroy(identities)
      .then(
        () => onAnswer({ id, refusal: null }),
        (error: unknown) => {
          const isDenied = error instanceof Refusal && error.httpStatus === FORBIDDEN;
          if (isDenied) onAnswer({ id, refusal: error.message });
        },
      );
  }
}
