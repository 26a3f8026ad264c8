import type { NodeId } from '@bellwether/raft';
import type { LocalNode } from '../driver/local-node.ts';
import type { OnEvent } from '../../shared/log-note.ts';
import type { OwnAddresses } from '../driver/own-addresses.ts';
import type { DiskNotice, DiskStored, Greeting } from './history-message.ts';
import { OwnDisk, type OwnDiskOptions } from './own-disk.ts';
import { PeerDisks } from './peer-disks.ts';

interface NodeDisksOptions extends Omit<OwnDiskOptions, 'address'> {
  readonly addresses: OwnAddresses;
  readonly onEvent: OnEvent;
}

/** The exchange in which nodes tell each other about their disks, once for all their groups. */
export class NodeDisks {
  readonly own: OwnDisk;
  readonly peers: PeerDisks;
  /** Nodes of a clone of this cluster, which no group may listen to. */
  readonly clones = new Set<NodeId>();
  readonly #node: LocalNode;
  readonly #options: NodeDisksOptions;
  #recordedId: string | undefined;

  constructor(node: LocalNode, options: NodeDisksOptions) {
    this.#node = node;
    this.#options = options;
    this.own = new OwnDisk(node, { ...options, address: options.addresses.own });
    this.peers = new PeerDisks(node, options.files);
  }

  greetingFor(peer: NodeId): Pick<Greeting, 'disk'> {
    return { disk: { known: this.peers.knownOf(peer, this.#options.history()) } };
  }

  /**
   * A clone knows a later state of this disk too. But it has seen that at another address, and is
   * not where the membership has it, while this node is.
   */
  recognizeClone(peer: NodeId, { disk, address }: Greeting): boolean {
    const { addresses, onEvent } = this.#options;
    const known = disk?.known;
    const seenAt = known !== undefined && 'run' in known ? known.address : undefined;
    const isClone =
      seenAt !== undefined &&
      seenAt !== addresses.own &&
      addresses.isAsRecorded(this.#node.id, addresses.own) &&
      !addresses.isAsRecorded(peer, address) &&
      this.own.judge(known) !== undefined;
    if (isClone && !this.clones.has(peer)) {
      const text = `a node ${peer} belongs to a clone of this cluster, in which this node ran at ${seenAt}. It is ignored: remove this cluster's addresses from its configuration`;
      onEvent(text, { event: 'peerRefused', peer });
    }
    if (isClone) this.clones.add(peer);
    else this.clones.delete(peer);
    return isClone;
  }

  onMessage(peer: NodeId, message: DiskNotice | DiskStored): void {
    if (message.kind === 'diskStored') return this.own.onStored(peer, message.id);
    const { history, isDamaged } = this.#options;
    if (isDamaged && !this.own.isSettled) this.peers.remember(peer, message);
    else if ((history() ?? message.history) === message.history) this.peers.onNotice(peer, message);
  }

  onDisconnected(peer: NodeId): void {
    this.own.onDisconnected(peer);
    this.peers.saveSoon();
  }

  /** Called every `LIMITS.membershipCheckTicks`. */
  check(nowMs: number): void {
    const { own, peers } = this;
    own.check(nowMs);
    peers.retry();
    if (!own.isSettled) return;
    const { status } = own;
    if (status.repair && status.id !== this.#recordedId) peers.onReplacement(this.#node.id, status);
    this.#recordedId = status.id;
    peers.check(nowMs);
  }
}
