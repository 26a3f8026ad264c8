import type { InstallSnapshot, NodeId } from '@bellwether/raft';
import type { GroupId } from '@bellwether/storage';
import type { SnapshotOutcome } from '../../shared/transport/snapshot-stream.ts';
import type {
  AddressCheck,
  LinkStatus,
  PeerAddress,
  SnapshotSource,
  Transport,
} from '../../shared/transport/transport.ts';
import type { PeerMessage } from '../../shared/wire/peer-message.ts';

/**
 * The node's single transport. A connection stays open while any group needs it: a node that was
 * removed from the cluster may still have to vote on its own removal from a group.
 */
export class SharedTransport implements Transport {
  /** Snapshots of groups that are being sent. */
  streams = 0;
  readonly #inner: Transport;
  #members: readonly PeerAddress[] = [];
  readonly #ofGroups = new Map<GroupId, readonly PeerAddress[]>();
  /** Peers of groups that are not members of the cluster. */
  #others = new Map<NodeId, PeerAddress>();
  #isOutdated = false;

  constructor(inner: Transport) {
    this.#inner = inner;
  }

  /** Sets the default group's peers. */
  setPeers(peers: readonly PeerAddress[]): void {
    this.#members = peers;
    this.#isOutdated = true;
    this.updatePeers();
  }

  /** Takes effect with `updatePeers`. */
  setPeersOf(group: GroupId, peers: readonly PeerAddress[]): void {
    if (peers.length === 0) this.#ofGroups.delete(group);
    else this.#ofGroups.set(group, peers);
    this.#isOutdated ||= this.#others.size > 0 || peers.some((peer) => !this.#isMember(peer));
  }

  updatePeers(): void {
    if (!this.#isOutdated) return;
    this.#isOutdated = false;
    const others = [...this.#ofGroups.values()].flat().filter((peer) => !this.#isMember(peer));
    this.#others = new Map(others.map((peer) => [peer.id, peer]));
    this.#inner.setPeers([...this.#members, ...this.#others.values()]);
  }

  send(message: PeerMessage): void {
    this.#inner.send(message);
  }

  flush(): void {
    this.#inner.flush();
  }

  streamSnapshot(
    offer: InstallSnapshot,
    source: SnapshotSource,
    onDone: (outcome: SnapshotOutcome) => void,
  ): void {
    this.#inner.streamSnapshot(offer, source, onDone);
  }

  isConnected(peer: NodeId): boolean {
    return this.#inner.isConnected(peer);
  }

  checkAddress(peer: NodeId): AddressCheck | undefined {
    return this.#inner.checkAddress?.(peer);
  }

  linkTo(peer: NodeId): LinkStatus | undefined {
    return this.#inner.linkTo?.(peer);
  }

  allowRest(peer: NodeId, isAllowed: boolean): boolean {
    return this.#inner.allowRest?.(peer, isAllowed) ?? false;
  }

  breakOff(peer: NodeId, reason: string): void {
    this.#inner.breakOff?.(peer, reason);
  }

  queuedBytes(peer: NodeId): number {
    return this.#inner.queuedBytes?.(peer) ?? 0;
  }

  peersInClear(): readonly NodeId[] | undefined {
    return this.#inner.peersInClear?.();
  }

  close(): void {
    this.#inner.close();
  }

  #isMember(peer: PeerAddress): boolean {
    return this.#members.some(({ id }) => id === peer.id);
  }
}
