import type { NodeStatus } from '@bellwether/cluster';
import type { Consensus } from '@bellwether/cluster/internal';
import type { NodeId } from '@bellwether/raft';
import { MessageKind, numbersIn, numbersMessage, type PeerMessages } from '../peer-messages.ts';
import type { NodeResources } from './node-resources.ts';

/** Messages can be lost, so an unchanged quota is repeated this often. */
export const REPEAT_TICKS = 50;
/** A change of the named groups by this share of the quota is announced at once. */
const CHANGE_SHARE = 1 / 256;

/**
 * Exchanges quotas between the members of the default group, which has all nodes. The message has
 * the numbers `data`, `heap` (0: no limit), `named`, and 1 if the sender wants an answer.
 */
export class QuotaExchange {
  readonly #resources: NodeResources;
  readonly #consensus: Consensus;
  /** The peers that this node has asked since they connected. */
  #asked: ReadonlySet<NodeId> = new Set();
  #peers: NodeStatus['peers'] | undefined;
  #announcedBytes = 0;
  #ticks = 0;

  constructor(resources: NodeResources, consensus: Consensus, messages: PeerMessages) {
    this.#resources = resources;
    this.#consensus = consensus;
    messages.on(MessageKind.quota, (from, message) => {
      const [data, heap, named = 0, wantsAnswer] = numbersIn(message);
      const quota = { data: data || Infinity, heap: heap || Infinity, named };
      resources.setPeers(new Map(resources.peers).set(from, quota));
      if (wantsAnswer === 1) consensus.sendTo(from, this.#message(0));
    });
  }

  tick({ peers }: NodeStatus): void {
    const { usage, limits } = this.#resources;
    const isRepeat = ++this.#ticks % REPEAT_TICKS === 0;
    if (isRepeat || peers !== this.#peers) this.#checkPeers(peers, isRepeat);
    const hasChanged = Math.abs(usage.named - this.#announcedBytes) > limits.data * CHANGE_SHARE;
    if (this.#asked.size === 0 || !(isRepeat || hasChanged)) return;
    const kind = usage.named === this.#announcedBytes ? 'routine' : 'news';
    this.#announcedBytes = usage.named;
    this.#consensus.sendToPeers(this.#message(0), kind);
  }

  #checkPeers(peers: NodeStatus['peers'], isRepeat: boolean): void {
    const { budgets, peers: known } = this.#resources;
    this.#peers = peers;
    // A member that is down keeps its quota, because it has to hold the data when it returns.
    const ids = new Set(peers.map(({ nodeId }) => nodeId));
    const members = [...known].filter(([id]) => ids.has(id));
    if (members.length < known.size) this.#resources.setPeers(new Map(members));
    const connected = peers.filter((peer) => peer.connected).map(({ nodeId }) => nodeId);
    for (const id of connected) {
      const isUnanswered = isRepeat && budgets.data < Infinity && !known.has(id);
      if (isUnanswered || !this.#asked.has(id)) this.#consensus.sendTo(id, this.#message(1));
    }
    this.#asked = new Set(connected);
  }

  #message(wantsAnswer: 0 | 1): Uint8Array {
    const { budgets, usage } = this.#resources;
    const limits = [budgets.data, budgets.heap].map((bytes) => (bytes < Infinity ? bytes : 0));
    return numbersMessage(MessageKind.quota, ...limits, usage.named, wantsAnswer);
  }
}
