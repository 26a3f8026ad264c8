import type { NodeStatus } from '@bellwether/cluster/internal';
import type { NodeId } from '@bellwether/raft';
import { serverIdOf } from '../../common/server-id.ts';
import { nameOf, type Server } from '../../remote/ask-word.ts';
import type { ReplicaNames } from '../../remote/cluster-check/wording/voice.ts';
import type { PeerViews } from '../peer-views.ts';

/** Former members keep their names for the list of failovers. */
const NAMES_MAX = 256;
const NAME_LENGTH_MAX = 100;
const ANSWER_MS = 2_000;

interface Known {
  readonly server: Server;
  /** Undefined if it has never answered, or runs an earlier release. */
  readonly name: string | undefined;
}

/** The names of an application's replicas, as far as they have given them. */
export class KnownNames {
  readonly #views: PeerViews;
  /** By server id, the most recently asked last. */
  readonly #known = new Map<number, Known>();
  /** The connected peers that have answered, or are being asked. */
  readonly #asked = new Set<NodeId>();

  constructor(views: PeerViews) {
    this.#views = views;
  }

  /** Asks each peer when it connects, because its name is needed most after it has crashed. */
  onStatus({ peers, members }: NodeStatus): void {
    const connected = peers.filter((peer) => peer.connected).map(({ nodeId }) => nodeId);
    for (const id of this.#asked) if (!connected.includes(id)) this.#asked.delete(id);
    for (const { id, host, port } of members?.members ?? []) {
      if (connected.includes(id) && !this.#asked.has(id)) void this.#ask(id, { host, port });
    }
  }

  async #ask(nodeId: NodeId, server: Server): Promise<void> {
    this.#asked.add(nodeId);
    const answer = await this.#views.ask(nodeId, {}, ANSWER_MS);
    if (answer === undefined) this.#asked.delete(nodeId);
    else this.remember(serverIdOf(nodeId), server, answer.name);
  }

  remember(id: number, server: Server, name = this.#known.get(id)?.name): void {
    this.#known.delete(id);
    this.#known.set(id, { server, name: name?.slice(0, NAME_LENGTH_MAX) });
    if (this.#known.size > NAMES_MAX) this.#known.delete(this.#known.keys().next().value!);
  }

  /** A label for each replica that was ever known, which tells it from these members. */
  labels(memberIds: readonly (number | undefined)[]): ReplicaNames {
    const members = memberIds.flatMap((id) => this.#known.get(id!) ?? []);
    return Object.fromEntries([...this.#known].map(([id, it]) => [id, labelOf(it, members)]));
  }
}

/** Replicas on one machine have the same name by default. */
function labelOf(replica: Known, members: readonly Known[]): string {
  const { name, server } = replica;
  if (name === undefined) return nameOf(server);
  const alike = members.filter((it) => it.name === name && nameOf(it.server) !== nameOf(server));
  if (alike.length === 0) return name;
  const isOneHost = alike.every((it) => it.server.host === server.host);
  return isOneHost ? `${name}:${server.port}` : `${name} (${nameOf(server)})`;
}
