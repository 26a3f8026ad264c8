import type { AppendEntries, InstallSnapshot, LogIndex, NodeId, Term } from '@bellwether/raft';
import type { GroupId } from '@bellwether/storage';
import type { SnapshotOutcome } from '../../shared/transport/snapshot-stream.ts';
import type {
  AddressCheck,
  LinkStatus,
  PeerAddress,
  SnapshotSource,
  Transport,
} from '../../shared/transport/transport.ts';
import { writeMessage } from '../../shared/wire/message-codec.ts';
import type { PeerMessage, SnapshotOffer } from '../../shared/wire/peer-message.ts';
import { GROUP_LIMITS } from '../../shared/groups/limits.ts';
import { LIMITS } from '../../shared/limits.ts';
import type { PacedStream } from './paced-stream.ts';
import type { PeerNode } from './peer-node.ts';
import type { SharedParts } from './shared-parts.ts';

interface SentAppend {
  readonly stream: PacedStream;
  readonly term: Term;
  readonly prevIndex: LogIndex;
  /** The number of its bundle in the stream. */
  readonly bundle: number;
}

/**
 * One group's view of the node's connections. A peer counts as connected while the group is open at
 * both ends. Keeps every peer informed of the term that this node leads.
 */
export class GroupTransport implements Transport {
  readonly #group: GroupId;
  readonly #node: SharedParts;
  readonly #ledTerm: () => Term;
  readonly #lastAppends = new Map<NodeId, SentAppend>();
  #announcedTerm: Term | undefined;
  #isClosed = false;

  /** @param ledTerm the term that this node leads, or 0 */
  constructor(group: GroupId, node: SharedParts, ledTerm: () => Term) {
    this.#group = group;
    this.#node = node;
    this.#ledTerm = ledTerm;
  }

  /** The claim that was last announced to the peers. */
  get claimsToLead(): boolean {
    return (this.#announcedTerm ?? 0) > 0;
  }

  /** Returns undefined unless the group is open on that peer. */
  peerOf(id: NodeId): PeerNode | undefined {
    const peer = this.#node.peers.get(id);
    return peer?.groups.has(this.#group) === true ? peer : undefined;
  }

  /** The peer that claims to lead the latest term, if that is at least `term`. */
  claimantOf(term: Term): PeerNode | undefined {
    let claimant: PeerNode | undefined;
    let latest = Math.max(term, 1);
    for (const peer of this.#node.peers.values()) {
      const ledTerm = peer.groups.get(this.#group) ?? 0;
      if (ledTerm < latest) continue;
      claimant = peer;
      latest = ledTerm;
    }
    return claimant;
  }

  introduceTo(peer: PeerNode): void {
    if (this.#isClosed) return;
    const ledTerm = this.#announcedTerm ?? 0;
    peer.notify({ kind: 'open', group: this.#group, ledTerm, takesPieces: true });
  }

  /** Requests a heartbeat from every peer that claims to lead. The response deposes a stale one. */
  callLeaders(): void {
    for (const peer of this.#node.peers.values()) {
      const leads = (peer.groups.get(this.#group) ?? 0) > 0;
      if (leads && peer.fault !== 'silence') peer.notify({ kind: 'call', group: this.#group });
    }
  }

  setPeers(peers: readonly PeerAddress[]): void {
    this.#node.transport.setPeersOf(this.#group, peers);
  }

  send(message: PeerMessage): void {
    if (this.#isClosed) return;
    this.flush();
    const { type, to } = message;
    const stream = this.peerOf(to)?.outgoing;
    if (stream === undefined) return;
    const { transport } = this.#node;
    const backlogBytes = stream.queuedBytes + transport.queuedBytes(to);
    // The leader keeps its quorum, and its followers their leader, however long an entry takes.
    if (stream.queuedBytes > 0 && (type === 'Heartbeat' || type === 'HeartbeatResponse'))
      return stream.addUrgent(this.#group, writeMessage, message);
    if (type === 'AppendEntries' && backlogBytes > GROUP_LIMITS.backlogBytesMax) return;
    if (type === 'AppendEntries' && this.#isStillQueued(message, stream)) return;
    // Forwarded commands are only resent over a new connection.
    if (backlogBytes > LIMITS.peerQueueBytesMax) transport.breakOff(to, 'its queue is full');
    else stream.add(this.#group, writeMessage, message);
  }

  /** Only announces leadership changes. Messages are sent at the end of the node's turn. */
  flush(): void {
    const ledTerm = this.#ledTerm();
    if (ledTerm === this.#announcedTerm) return;
    this.#announcedTerm = ledTerm;
    for (const peer of this.#node.peers.values()) this.introduceTo(peer);
  }

  streamSnapshot(
    offer: InstallSnapshot,
    source: SnapshotSource,
    onDone: (outcome: SnapshotOutcome) => void,
  ): void {
    const { transport } = this.#node;
    if (transport.streams >= GROUP_LIMITS.snapshotStreamsMax || !this.isConnected(offer.to)) {
      source.close();
      return this.#node.soon(() => onDone('failed'));
    }
    const ofGroup: SnapshotOffer = { ...offer, group: this.#group };
    transport.streams += 1;
    transport.streamSnapshot(ofGroup, source, (outcome) => {
      transport.streams -= 1;
      onDone(outcome);
    });
  }

  /** A silent peer counts as disconnected: a quiescent group cannot detect its loss otherwise. */
  isConnected(id: NodeId): boolean {
    const peer = this.peerOf(id);
    return peer !== undefined && peer.fault !== 'silence';
  }

  checkAddress(peer: NodeId): AddressCheck | undefined {
    return this.#node.transport.checkAddress(peer);
  }

  linkTo(id: NodeId): LinkStatus | undefined {
    return this.#node.transport.linkTo(id);
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.setPeers([]);
    for (const peer of this.#node.peers.values())
      peer.notify({ kind: 'closed', group: this.#group });
  }

  /** Each response to a heartbeat repeats a probe, although that heartbeat may have overtaken it. */
  #isStillQueued({ to, term, prevIndex, entries }: AppendEntries, stream: PacedStream): boolean {
    if (entries.length === 0) return false;
    const last = this.#lastAppends.get(to);
    const isSame = last?.stream === stream && last.term === term && last.prevIndex === prevIndex;
    if (isSame && stream.isQueued(last.bundle)) return true;
    this.#lastAppends.set(to, { stream, term, prevIndex, bundle: stream.bundles });
    return false;
  }
}
