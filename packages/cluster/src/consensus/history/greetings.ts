import type { LogIndex, NodeId, Term } from '@bellwether/raft';
import type { Clock } from '../../shared/clock.ts';
import type { LocalNode } from '../driver/local-node.ts';
import { LIMITS } from '../../shared/limits.ts';
import type { OwnAddresses } from '../driver/own-addresses.ts';
import { sendHistory, type Greeting } from './history-message.ts';
import { SEARCHED_ENTRIES } from '../../shared/history/lineage.ts';
import type { NodeDisks } from './node-disks.ts';
import type { PeerLogs } from './peer-logs.ts';

interface Owner extends LocalNode {
  readonly isStopped: boolean;
}

interface Parts {
  readonly clock: Pick<Clock, 'after'>;
  readonly connected: ReadonlySet<NodeId>;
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
  readonly #node: Owner;
  readonly #parts: Parts;
  readonly #ownDisks: NodeDisks | undefined;
  #repeatedMs = -Infinity;
  /** The last term whose first command the peers were told of. */
  #toldTerm: Term = 0;
  /** Commits up to here need no greeting. Infinity while one is planned. */
  #toldIndex: LogIndex;

  constructor(node: Owner, parts: Parts) {
    this.#node = node;
    this.#parts = parts;
    this.#toldIndex = node.core.commitIndex;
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
    if (disk !== undefined && this.#ownDisks?.recognizeClone(peer, greeting) === true) {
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
    if (disk !== undefined) disks?.own.onKeeper(peer, disk.known);
  }

  /**
   * Repeats the lineage once in each term, after the failover. Raft's messages do not reveal two
   * leaders of one term to nodes that stay connected.
   */
  poll(): void {
    const { term, state } = this.#node.core;
    if (term === this.#toldTerm || state.log.durableCommitIndex <= this.#toldIndex) return;
    this.#toldIndex = Infinity;
    this.#parts.clock.after(LIMITS.lineageDelayMs, () => this.#repeatLineage());
  }

  #repeatLineage(): void {
    if (this.#node.isStopped) return;
    const { logs, connected } = this.#parts;
    const { lineage } = logs;
    const [term = 0, first = 0, command] = lineage.stretches.at(-1) ?? [];
    this.#toldIndex = lineage.last;
    if (command !== undefined || lineage.last > first + SEARCHED_ENTRIES) this.#toldTerm = term;
    for (const peer of connected) sendHistory(this.#node, peer, { kind: 'greeting', lineage });
    this.#node.transport.flush();
  }

  /** Lets the other side of a conflict see it too, and finds out when it has ended. */
  check(nowMs: number): void {
    if (nowMs - this.#repeatedMs < LIMITS.conflictCheckMs) return;
    this.#repeatedMs = nowMs;
    this.#parts.logs.prune();
    for (const peer of this.#parts.logs.conflicting) this.send(peer, { wantsReply: true });
  }
}
