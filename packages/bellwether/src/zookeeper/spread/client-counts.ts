import type { NodeStatus } from '@bellwether/cluster';
import { type Consensus, isFit } from '@bellwether/cluster/internal';
import { JuteWriter } from '@bellwether/protocol';
import type { NodeId } from '@bellwether/raft';
import { KIND_BYTES, MessageKind } from '../../node/peer-messages.ts';
import type { Replica } from '../../node/replica.ts';
import { SPREAD_LIMITS } from './limits.ts';

/** Question and answer each carry an int32: the sender's number of clients. */
const MESSAGE_BYTES = 8;

/** Collects the other servers' client counts, and decides whether the cluster is stable enough. */
export class ClientCounts {
  readonly #consensus: Consensus;
  #answers = new Map<NodeId, number>();
  #calmRounds = 0;
  #term = 0;

  constructor(replica: Replica, ownCount: () => number) {
    this.#consensus = replica.options.consensus;
    replica.messages.on(MessageKind.clientCountQuestion, (from) => {
      const { status } = replica;
      if (status === undefined || !isHealthy(status)) return;
      this.#consensus.sendTo(from, messageOf(MessageKind.clientCountAnswer, ownCount()));
    });
    replica.messages.on(MessageKind.clientCountAnswer, (from, message) => {
      if (message.length === MESSAGE_BYTES)
        this.#answers.set(from, message.readInt32BE(KIND_BYTES));
    });
  }

  /**
   * Ends one round and begins the next. Voters are compared with voters and learners with learners,
   * because learners are often remote or meant for other clients.
   *
   * @returns the other servers' client counts; undefined while the cluster is unstable, and for a
   *   while after
   */
  round(own: number, status: NodeStatus): readonly number[] | undefined {
    const answers = this.#answers;
    this.#answers = new Map();
    if (own > SPREAD_LIMITS.surplusMin)
      this.#consensus.sendToPeers(messageOf(MessageKind.clientCountQuestion, own));
    const { nodeId } = this.#consensus;
    const { voters, learners } = status.raft.membership;
    const { term } = status.leadership;
    const areThere = voters.every((id) => id === nodeId || answers.has(id));
    this.#calmRounds =
      areThere && isHealthy(status) && term === this.#term ? this.#calmRounds + 1 : 0;
    this.#term = term;
    if (this.#calmRounds < SPREAD_LIMITS.calmRounds) return undefined;
    return (voters.includes(nodeId) ? voters : learners).flatMap((id) => answers.get(id) ?? []);
  }
}

/** The node serves without a stall, and no change of voters is in progress. */
function isHealthy({ isMember, leadership, vitals, members, raft }: NodeStatus): boolean {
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
