import { randomUUID } from 'node:crypto';
import type { Consensus } from '@bellwether/cluster/internal';
import { type Identity, JuteReader, JuteWriter } from '@bellwether/protocol';
import type { NodeId } from '@bellwether/raft';
import { Refusal } from '../../common/refusal.ts';
import type { Backups } from '../../zookeeper/backups/backups.ts';
import { until } from '../../zookeeper/until.ts';
import { MessageKind } from '../peer-messages.ts';
import { SERVER_GROUP_LIMITS } from './limits.ts';

/*
 * Between services: an int for the kind, then JSON as a string. An older release reads both as
 * lists of no sessions, and does not answer.
 */
interface Question {
  readonly id: string;
  readonly group: string;
  readonly identities: readonly Identity[];
}

interface Answer {
  readonly id: string;
  /** null: the caller may. */
  readonly refusal: string | null;
}

const FORBIDDEN = 403;

/** Checks that a caller may destroy a group's tree, at this node or at one that has the group. */
export class RemovalRights {
  readonly #consensus: Consensus;
  readonly #backupsOf: (group: string) => Backups | undefined;
  /** By the id of each open question. */
  readonly #answers = new Map<string, Answer | undefined>();

  /** @param backupsOf undefined for a group that is not open on this node */
  constructor(consensus: Consensus, backupsOf: (group: string) => Backups | undefined) {
    this.#consensus = consensus;
    this.#backupsOf = backupsOf;
  }

  /** @throws Refusal */
  async check(group: string, identities: readonly Identity[]): Promise<void> {
    // The super user needs no tree, and so can remove a group that has lost its majority.
    if (identities.some(({ scheme }) => scheme === 'super')) return;
    const question = { id: randomUUID(), group, identities };
    const answer = await this.#ask(question).finally(() => this.#answers.delete(question.id));
    if (answer === undefined) {
      const reason = `no node can confirm the ACLs of group ${group}, which is busy or has no leader`;
      throw new Refusal(503, `${reason}: try again, or remove it as a super user`);
    }
    if (answer.refusal !== null) throw new Refusal(FORBIDDEN, `group ${group}: ${answer.refusal}`);
  }

  /** false when the message is of another kind. */
  onMessage(from: NodeId, bytes: Uint8Array): boolean {
    const reader = new JuteReader(bytes);
    const kind = bytes.length > 4 ? reader.readInt() : undefined;
    if (kind !== MessageKind.rightsQuestion && kind !== MessageKind.rightsAnswer) return false;
    const body: unknown = JSON.parse(reader.readString() ?? '');
    if (kind === MessageKind.rightsAnswer) this.#onAnswer(body as Answer);
    else {
      this.#judge(body as Question, (answer) => {
        this.#consensus.sendTo(from, messageOf(MessageKind.rightsAnswer, answer));
      });
    }
    return true;
  }

  /** Repeats the question: messages may be lost, and the group may still be opening. */
  async #ask(question: Question): Promise<Answer | undefined> {
    const { changeMsMax, retryMs } = SERVER_GROUP_LIMITS;
    const answer = (): Answer | undefined => this.#answers.get(question.id);
    this.#answers.set(question.id, undefined);
    for (let waitedMs = 0; waitedMs < changeMsMax && answer() === undefined; waitedMs += retryMs) {
      this.#judge(question, (own) => this.#onAnswer(own));
      this.#consensus.sendToPeers(messageOf(MessageKind.rightsQuestion, question));
      await until(() => answer() !== undefined, retryMs);
    }
    return answer();
  }

  #onAnswer(answer: Answer): void {
    if (this.#answers.has(answer.id)) this.#answers.set(answer.id, answer);
  }

  /** Gives no verdict unless this node has the group, and a leader confirms that it is current. */
  #judge({ id, group, identities }: Question, onVerdict: (answer: Answer) => void): void {
    this.#backupsOf(group)
      ?.checkMayDestroy(identities)
      .then(
        () => onVerdict({ id, refusal: null }),
        (error: unknown) => {
          const isVerdict = error instanceof Refusal && error.httpStatus === FORBIDDEN;
          if (isVerdict) onVerdict({ id, refusal: error.message });
        },
      );
  }
}

function messageOf(kind: number, body: Question | Answer): Uint8Array {
  const writer = new JuteWriter();
  writer.writeInt(kind);
  writer.writeString(JSON.stringify(body));
  return writer.copy();
}
