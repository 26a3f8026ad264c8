import type { NodeId } from '@bellwether/raft';
import type { GroupId } from '@bellwether/storage';
import { ClusterError } from '../../shared/errors.ts';
import type { SnapshotSink, TransportHandler } from '../../shared/transport/transport.ts';
import { readMessage } from '../../shared/wire/message-codec.ts';
import type { PeerMessage, SnapshotOffer } from '../../shared/wire/peer-message.ts';
import { forEachItem, THE_NODE } from '../../shared/groups/bundle.ts';
import { GROUP_LIMITS } from '../../shared/groups/limits.ts';
import type { HostedGroup } from './hosted-group.ts';
import { readNotice, type Notice } from './notices.ts';
import { PacedStream } from './paced-stream.ts';
import { PeerNode } from './peer-node.ts';
import type { SharedParts } from './shared-parts.ts';

/** Shorter messages have few entries, or none. */
const DETACH_BYTES_MIN = 512;

interface Owner extends SharedParts {
  readonly groups: ReadonlyMap<GroupId, HostedGroup>;
  readonly peers: Map<NodeId, PeerNode>;
  /** Schedules a turn, because there is something to send. */
  readonly planTurn: () => void;
}

/** Routes transport events to their groups. */
export class GroupRouter implements TransportHandler {
  readonly #owner: Owner;
  readonly #defaultGroup: TransportHandler;

  /** @param defaultGroup receives everything that names no other group */
  constructor(owner: Owner, defaultGroup: TransportHandler) {
    this.#owner = owner;
    this.#defaultGroup = defaultGroup;
  }

  onMessage(message: PeerMessage): void {
    if (message.type === 'Farewell') {
      // The groups of a node stop with it.
      for (const { driver } of this.#owner.groups.values()) {
        if (driver.core.leaderId === message.from) driver.onMessage(message);
      }
    }
    if (message.type !== 'Groups') return this.#defaultGroup.onMessage(message);
    const { peers, health } = this.#owner;
    const peer = peers.get(message.from);
    if (peer === undefined) return;
    peer.detector.onHeard(health.nowMs);
    this.#onBundle(peer, message.bytes);
    // Counts as life for the default group too, whose heartbeats were queued after this bundle.
    this.#defaultGroup.onPart?.(peer.id);
  }

  onPart(id: NodeId): void {
    this.#defaultGroup.onPart?.(id);
    this.#owner.peers.get(id)?.detector.onHeard(this.#owner.health.nowMs);
  }

  onConnected(to: NodeId): void {
    const { peers, groups, timing, health, transport, planTurn, clock, id: from } = this.#owner;
    this.#defaultGroup.onConnected(to);
    this.forget(to);
    const send = (bytes: Uint8Array): void => {
      transport.send({ type: 'Groups', from, to, bytes });
      transport.flush();
    };
    const bounds = { ...timing, beatMs: timing.heartbeatTicks * timing.tickMs };
    const outgoing = new PacedStream({ send, planTurn, nowMs: () => clock.nowMs() });
    const peer = new PeerNode(to, outgoing, bounds, health.nowMs);
    peers.set(to, peer);
    for (const group of groups.values()) group.transport.introduceTo(peer);
  }

  /** Notices may have been lost, so both nodes list their groups again. */
  onRerouted(id: NodeId): void {
    const { peers, groups } = this.#owner;
    const peer = peers.get(id);
    this.#defaultGroup.onRerouted?.(id);
    if (peer === undefined) return;
    // Commands in the bundle must not overtake earlier ones that were lost.
    peer.outgoing.discard();
    peer.hasPaused = false;
    peer.notify({ kind: 'listBegin' });
    for (const group of groups.values()) group.transport.introduceTo(peer);
    peer.notify({ kind: 'listEnd' });
    for (const group of peer.groups.keys()) groups.get(group)?.onRerouted(id);
  }

  onDisconnected(id: NodeId): void {
    this.#defaultGroup.onDisconnected(id);
    this.forget(id);
  }

  mayBeMember(nonMember: NodeId): boolean {
    return this.#defaultGroup.mayBeMember(nonMember);
  }

  onSnapshot(offer: SnapshotOffer): SnapshotSink | undefined {
    if (offer.group === undefined) return this.#defaultGroup.onSnapshot(offer);
    return this.#owner.groups.get(offer.group)?.onSnapshot(offer);
  }

  /** Drops a peer's state when its connection is gone. */
  forget(id: NodeId): void {
    const { peers, groups } = this.#owner;
    const peer = peers.get(id);
    peers.delete(id);
    for (const group of peer?.groups.keys() ?? []) groups.get(group)?.onDisconnected(id);
  }

  #onBundle(peer: PeerNode, bundle: Uint8Array | undefined): void {
    if (bundle === undefined) return;
    const { groups, id } = this.#owner;
    forEachItem(bundle, (group, body) => {
      if (group === THE_NODE) return this.#onNotice(peer, readNotice(body));
      const inner = readMessage(detached(body), peer.id, id);
      if (inner !== undefined) groups.get(group)?.driver.onMessage(inner);
    });
  }

  #onNotice(peer: PeerNode, notice: Notice | undefined): void {
    if (notice === undefined) return;
    if (notice.kind === 'piece') return this.#onBundle(peer, peer.pieces.add(notice));
    if (notice.kind === 'mark') return peer.notify({ ...notice, kind: 'echo' });
    if (notice.kind === 'echo') return peer.outgoing.onEcho(notice);
    if (notice.kind === 'beat') return peer.onBeat(notice, this.#owner.health.nowMs);
    if (!('group' in notice)) return this.#onList(peer, notice.kind);
    const group = this.#owner.groups.get(notice.group);
    if (notice.kind === 'open') peer.unlisted?.delete(notice.group);
    if (notice.kind === 'call') return group?.onCall(peer.id);
    if (notice.kind !== 'open') {
      if (peer.groups.delete(notice.group)) group?.onDisconnected(peer.id);
      return;
    }
    peer.outgoing.isPaced = notice.takesPieces;
    const wasOpen = peer.groups.has(notice.group);
    // Removed groups may still be closing while as many new ones open.
    if (peer.groups.set(notice.group, notice.ledTerm).size > 2 * GROUP_LIMITS.groupsMax) {
      throw new ClusterError('PEER_PROTOCOL', 'the peer exceeds the limit on groups');
    }
    if (wasOpen) group?.onChange();
    else group?.onConnected(peer.id);
  }

  #onList(peer: PeerNode, kind: 'listBegin' | 'listEnd'): void {
    const closed = kind === 'listEnd' ? peer.unlisted : undefined;
    peer.unlisted = kind === 'listBegin' ? new Set(peer.groups.keys()) : undefined;
    for (const group of closed ?? []) this.#onNotice(peer, { kind: 'closed', group });
  }
}

/** Copies a message once, which is cheaper than the log copying each entry of a shared buffer. */
const detached = (body: Uint8Array): Uint8Array =>
  body.length > DETACH_BYTES_MIN && body.buffer.byteLength > 2 * body.length
    ? new Uint8Array(body)
    : body;
