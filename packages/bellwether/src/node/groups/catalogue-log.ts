import {
  Catalogue,
  type CatalogueCommand,
  type CommittedBatch,
  type Consensus,
} from '@bellwether/cluster/internal';
import type { LogIndex, NodeId, RequestId } from '@bellwether/raft';
import { Refusal } from '../../common/refusal.ts';
import { serverIdOf } from '../../common/server-id.ts';
import { until } from '../../zookeeper/until.ts';
import { MessageKind } from '../peer-messages.ts';
import { applyMarked, marked, unmarked } from './catalogue-format.ts';
import { SERVER_GROUP_LIMITS } from './limits.ts';

const { changeMsMax, rollCallMsMax } = SERVER_GROUP_LIMITS;

/** The catalogue of a server, and how it is read and changed through the log. */
export class CatalogueLog {
  readonly catalogue = new Catalogue();
  readonly #consensus: Consensus;
  readonly #reads = new Map<RequestId, (index: LogIndex) => void>();
  readonly #knowing = new Set<NodeId>();
  #ownSequence = 0;
  #pieces: Uint8Array[] = [];

  constructor(consensus: Consensus) {
    this.#consensus = consensus;
  }

  /** The result says whether `appliedIndex` covers all that was committed before this call. */
  askHowFar(): (appliedIndex: LogIndex) => boolean {
    const requestId = this.#consensus.readIndex('quorum');
    let index = Infinity;
    this.#reads.set(requestId, (answer) => (index = answer));
    return (appliedIndex) => appliedIndex >= index;
  }

  /** Without waiting for it. Returns its sequence. */
  propose(command: CatalogueCommand): number {
    return this.#consensus.propose(marked(this.catalogue.codec.encode(command)));
  }

  /** Resolves when it is applied here. @throws Refusal */
  async change(command: CatalogueCommand): Promise<void> {
    if (this.catalogue.newest === 0) await this.#callRoll();
    const sequence = this.propose(command);
    await until(() => this.#ownSequence >= sequence, changeMsMax);
    if (this.#ownSequence >= sequence) return;
    throw new Refusal(504, 'the cluster has not decided in time: it may still happen');
  }

  /** The entry at which the batch stands. */
  apply({ payload, isOwn, sequence }: CommittedBatch): void {
    if (isOwn) this.#ownSequence = sequence;
    applyMarked(this.catalogue, payload);
  }

  /** False when somebody else has asked. */
  onReadIndex(requestId: RequestId, index: LogIndex): boolean {
    this.#reads.get(requestId)?.(index);
    return this.#reads.delete(requestId);
  }

  /** Takes a question or an answer of the roll call; false when the message is something else. */
  onMessage(from: NodeId, bytes: Uint8Array): boolean {
    if (QUESTION.equals(bytes)) this.#consensus.sendTo(from, ANSWER);
    else if (ANSWER.equals(bytes)) this.#knowing.add(from);
    else return false;
    return true;
  }

  onRestoreBegin(): void {
    this.#pieces = [];
  }

  onRestoreChunk(chunk: Uint8Array): void {
    this.#pieces.push(Buffer.from(unmarked(chunk)));
  }

  onRestoreEnd(): void {
    if (this.#pieces.length === 0) return;
    const sink = this.catalogue.restore();
    sink.write(Buffer.concat(this.#pieces.splice(0)));
    sink.end();
  }

  /** A release without groups would pass over the entry, and leave it out of its snapshots. */
  async #callRoll(): Promise<void> {
    const silent = () =>
      this.#consensus.status.peers.filter(({ nodeId }) => !this.#knowing.has(nodeId));
    this.#knowing.clear();
    this.#consensus.sendToPeers(QUESTION);
    await until(() => silent().length === 0, rollCallMsMax);
    const reasons = silent().map(({ nodeId, connected }) => {
      const why = connected ? 'too old for groups, or hangs: upgrade it' : 'down: start it';
      return `node ${serverIdOf(nodeId)} is ${why}`;
    });
    if (reasons.length === 0) return;
    throw new Refusal(409, `the first group needs every member; ${reasons.join('; ')}`);
  }
}

/** One int. A release without groups reads it as a list of no sessions, and says nothing. */
function messageOf(kind: number): Buffer {
  const message = Buffer.alloc(4);
  message.writeInt32BE(kind);
  return message;
}

const QUESTION = messageOf(MessageKind.groupsQuestion);
const ANSWER = messageOf(MessageKind.groupsAnswer);
