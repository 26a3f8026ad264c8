import type { NodeStatus } from '@bellwether/cluster';
import { type Consensus, isFit } from '@bellwether/cluster/internal';
import { JuteReader, JuteWriter } from '@bellwether/protocol';
import type { NodeId } from '@bellwether/raft';
import { MessageKind } from '../../node/peer-messages.ts';
import { SPREAD_LIMITS } from './limits.ts';

/*
 * From service to service (leader-contact.ts and roll-call.ts have the other numbers). Older releases pass over both:
 *
 *   int -30, int clients   I have so many; and you?
 *   int -31, int clients   the answer, from a node that is well
 */
const QUESTION = MessageKind.censusQuestion;
const ANSWER = MessageKind.censusAnswer;
const MESSAGE_BYTES = 8;

/** How many clients the other servers have, and whether the cluster is calm enough to move any. */
export class Census {
  readonly #consensus: Consensus;
  #answers = new Map<NodeId, number>();
  #calmRounds = 0;
  #term = 0;

  constructor(consensus: Consensus) {
    this.#consensus = consensus;
  }

  /** Takes a question or an answer; false when the message is something else. */
  onMessage(from: NodeId, bytes: Uint8Array, own: number, status: NodeStatus | undefined): boolean {
    if (bytes.length !== MESSAGE_BYTES) return false;
    const reader = new JuteReader(bytes);
    const kind = reader.readInt();
    if (kind === ANSWER) this.#answers.set(from, reader.readInt());
    else if (kind !== QUESTION) return false;
    else if (status !== undefined && isWell(status))
      this.#consensus.sendTo(from, messageOf(ANSWER, own));
    return true;
  }

  /**
   * Ends one round and begins the next. Voters compare with voters and learners with learners: those are often
   * far away, or meant for other clients.
   *
   * @returns the clients of each of the others; undefined during trouble and for a while after it
   */
  round(own: number, status: NodeStatus): readonly number[] | undefined {
    const answers = this.#answers;
    this.#answers = new Map();
    if (own > SPREAD_LIMITS.surplusMin) this.#consensus.sendToPeers(messageOf(QUESTION, own));
    const { nodeId } = this.#consensus;
    const { voters, learners } = status.raft.membership;
    const { term } = status.leadership;
    const areThere = voters.every((id) => id === nodeId || answers.has(id));
    this.#calmRounds = areThere && isWell(status) && term === this.#term ? this.#calmRounds + 1 : 0;
    this.#term = term;
    if (this.#calmRounds < SPREAD_LIMITS.calmRounds) return undefined;
    return (voters.includes(nodeId) ? voters : learners).flatMap((id) => answers.get(id) ?? []);
  }
}

/** It serves without strain, and no change of the voters is under way. */
function isWell({ isMember, leadership, vitals, members, raft }: NodeStatus): boolean {
  const { voters, votersOutgoing } = raft.membership;
  const isJoining = members?.members.some(
    ({ id, role }) => role === 'voter' && !voters.includes(id),
  );
  if (isJoining === true || votersOutgoing.length > 0) return false;
  return isMember && leadership.isServing && isFit(vitals, 0);
}

function messageOf(kind: number, clients: number): Uint8Array {
  const writer = new JuteWriter(MESSAGE_BYTES);
  writer.writeInt(kind);
  writer.writeInt(clients);
  return writer.copy();
}
