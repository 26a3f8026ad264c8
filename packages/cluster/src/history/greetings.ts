import type { NodeId } from '@bellwether/raft';
import type { LocalNode } from '../driver/local-node.ts';
import { LIMITS } from '../limits.ts';
import type { OwnAddresses } from '../membership/own-addresses.ts';
import { sendHistory, type Greeting } from './history-message.ts';
import type { NodeDisks } from './node-disks.ts';
import type { PeerLogs } from './peer-logs.ts';

interface Parts {
  readonly logs: PeerLogs;
  readonly addresses: OwnAddresses;
  readonly disks: NodeDisks | undefined;
  /** Only the default group speaks of the node's disks. */
  readonly isDefaultGroup: boolean;
}

/**
 * A group's first message on each route. A node thereby learns what a peer knows about it before it
 * can vote for that peer, or count its vote.
 */
export class Greetings {
  readonly #node: LocalNode;
  readonly #parts: Parts;
  readonly #ownDisks: NodeDisks | undefined;
  #repeatedMs = -Infinity;

  constructor(node: LocalNode, parts: Parts) {
    this.#node = node;
    this.#parts = parts;
    this.#ownDisks = parts.isDefaultGroup ? parts.disks : undefined;
  }

  send(peer: NodeId, { wantsReply }: Pick<Greeting, 'wantsReply'> = {}): void {
    const { logs, addresses } = this.#parts;
    sendHistory(this.#node, peer, {
      kind: 'greeting',
      lineage: logs.lineage,
      acknowledged: logs.acknowledgedBy(peer),
      wantsReply,
      address: addresses.own,
      ...this.#ownDisks?.greetingFor(peer),
    });
  }

  onGreeting(peer: NodeId, greeting: Greeting): void {
    const { logs, addresses, disks } = this.#parts;
    const { lineage, acknowledged, address, disk, wantsReply } = greeting;
    if (this.#ownDisks?.recognizeClone(peer, greeting) === true) {
      this.#node.transport.breakOff?.(peer, 'it belongs to a clone of this cluster');
    }
    if (disks?.clones.has(peer) === true) return;
    if (wantsReply === true) this.send(peer);
    // What the other side of a conflict knows about this disk must not stop this side.
    if (!logs.onLineage(peer, lineage)) return this.#ownDisks?.own.onDisconnected(peer);
    addresses.onPeer(peer, address);
    if (acknowledged !== undefined && logs.hasLost(acknowledged)) {
      disks?.own.onOutdated(disks.own.judge(disk?.known) ?? 'rolledBack', peer);
    }
    if (disk !== undefined) disks?.own.onWitness(peer, disk.known);
  }

  /** Lets the other side of a conflict see it too, and finds out when it has ended. */
  check(nowMs: number): void {
    if (nowMs - this.#repeatedMs < LIMITS.conflictCheckMs) return;
    this.#repeatedMs = nowMs;
    for (const peer of this.#parts.logs.conflicting) this.send(peer, { wantsReply: true });
  }
}
