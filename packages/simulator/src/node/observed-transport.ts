import type {
  LinkStatus,
  PeerAddress,
  PeerMessage,
  SnapshotSource,
  Transport,
} from '@bellwether/cluster/internal';
import type { InstallSnapshot, NodeId } from '@bellwether/raft';

/** Wraps a transport, and shows each outgoing message to the invariants. */
export class ObservedTransport implements Transport {
  readonly #transport: Transport;
  readonly #onSend: (message: PeerMessage) => void;

  constructor(transport: Transport, onSend: (message: PeerMessage) => void) {
    this.#transport = transport;
    this.#onSend = onSend;
  }

  setPeers(peers: readonly PeerAddress[]): void {
    this.#transport.setPeers(peers);
  }

  send(message: PeerMessage): void {
    this.#onSend(message);
    this.#transport.send(message);
  }

  flush(): void {
    this.#transport.flush();
  }

  streamSnapshot(
    offer: InstallSnapshot,
    source: SnapshotSource,
    onDone: (outcome: 'installed' | 'failed') => void,
  ): void {
    this.#transport.streamSnapshot(offer, source, onDone);
  }

  isConnected(peer: NodeId): boolean {
    return this.#transport.isConnected(peer);
  }

  linkTo(peer: NodeId): LinkStatus | undefined {
    return this.#transport.linkTo?.(peer);
  }

  allowRest(peer: NodeId, isAllowed: boolean): boolean {
    return this.#transport.allowRest?.(peer, isAllowed) ?? false;
  }

  breakOff(peer: NodeId, reason: string): void {
    this.#transport.breakOff?.(peer, reason);
  }

  close(): void {
    this.#transport.close();
  }
}
