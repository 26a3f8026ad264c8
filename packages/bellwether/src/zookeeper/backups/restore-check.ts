import type { Consensus } from '@bellwether/cluster/internal';
import { JuteReader, JuteWriter } from '@bellwether/protocol';
import type { NodeId } from '@bellwether/raft';
import { Refusal } from '../../common/refusal.ts';
import { serverIdOf } from '../../common/server-id.ts';
import type { KnownMembers } from '../../node/members/known-members.ts';
import { MessageKind } from '../../node/peer-messages.ts';
import type { Waits } from '../../node/waits.ts';
import { BACKUP_LIMITS } from '../backup-format/limits.ts';
import { ownRoom, type Room } from './room.ts';

/*
 * From service to service. A release without restores reads both as lists of no sessions, and says nothing.
 *
 *   int -20, long id                                     do you understand the entries of a restore?
 *   int -21, long id, long heapBytes, long memoryBytes   yes, and I may use so much
 */
const QUESTION = MessageKind.rollCallQuestion;
const ANSWER = MessageKind.rollCallAnswer;
const QUESTION_BYTES = 12;
const ANSWER_BYTES = 28;

/** Asks every member whether it can take part in a restore: one that passed over its entries would keep the old tree. */
export class RollCall {
  /** The room of those who have answered. */
  readonly rooms = new Map<NodeId, Room>();
  readonly #consensus: Consensus;
  readonly #members: KnownMembers;
  readonly #waits: Waits;
  #id = 0;
  #absent: readonly NodeId[] = [];
  #isAsking = false;

  constructor(consensus: Consensus, members: KnownMembers, waits: Waits) {
    this.#consensus = consensus;
    this.#members = members;
    this.#waits = waits;
  }

  /** @param absent members that need not answer as long as they are down: the operator vouches for them */
  begin(id: number, absent: readonly NodeId[]): void {
    this.#id = id;
    this.#absent = absent;
    this.rooms.clear();
    this.rooms.set(this.#consensus.nodeId, ownRoom());
  }

  /** Asks those who have not answered since `begin`. @throws Refusal that names who does not */
  async complete(): Promise<void> {
    this.#isAsking = true;
    this.tick();
    await this.#waits.until(() => this.#silent().length === 0, BACKUP_LIMITS.rollCallMsMax);
    this.#isAsking = false;
    const reasons = this.#silent().map((id) => this.#reasonOf(id));
    if (reasons.length > 0) throw new Refusal(409, reasons.join('; '));
  }

  /** Messages may be lost. */
  tick(): void {
    if (!this.#isAsking) return;
    for (const id of this.#silent()) this.#consensus.sendTo(id, message(QUESTION, this.#id));
  }

  /** Takes a question or an answer; false when the message is something else. */
  onMessage(from: NodeId, bytes: Uint8Array): boolean {
    if (bytes.length < QUESTION_BYTES) return false;
    const reader = new JuteReader(bytes);
    const kind = reader.readInt();
    const id = reader.readLong();
    if (kind === QUESTION) {
      const { heapBytes, memoryBytes } = ownRoom();
      this.#consensus.sendTo(from, message(ANSWER, id, heapBytes, memoryBytes));
    } else if (kind === ANSWER && id === this.#id && bytes.length >= ANSWER_BYTES) {
      this.rooms.set(from, { heapBytes: reader.readLong(), memoryBytes: reader.readLong() });
      this.#waits.check();
    }
    return kind === QUESTION || kind === ANSWER;
  }

  #silent(): readonly NodeId[] {
    const all = [...this.#members.configs, ...this.#members.stillLeaving(this.#consensus.status)];
    const isExcused = (id: NodeId): boolean => this.#absent.includes(id) && !this.#isConnected(id);
    return all.map(({ id }) => id).filter((id) => !this.rooms.has(id) && !isExcused(id));
  }

  #isConnected(id: NodeId): boolean {
    return this.#consensus.status.peers.some(({ nodeId, connected }) => nodeId === id && connected);
  }

  #reasonOf(id: NodeId): string {
    const node = serverIdOf(id);
    return this.#isConnected(id)
      ? `node ${node} is too old to understand a restore, or hangs: upgrade it first`
      : `node ${node} is down, and may be too old to understand a restore: start it, remove it, ` +
          `or say with --absent ${node} (by HTTP: absent=${node}) that it has this release`;
  }
}

function message(kind: number, ...numbers: readonly number[]): Uint8Array {
  const writer = new JuteWriter(ANSWER_BYTES);
  writer.writeInt(kind);
  for (const number of numbers) writer.writeLong(number);
  return writer.copy();
}
