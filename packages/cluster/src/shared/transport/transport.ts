import type { InstallSnapshot, NodeId, SnapshotMetadata } from '@bellwether/raft';
import type { PeerMessage } from '../wire/peer-message.ts';

export interface PeerAddress {
  readonly id: NodeId;
  readonly host: string;
  readonly port: number;
}

export interface ListenAddress {
  /** Undefined means all interfaces. */
  readonly host: string | undefined;
  readonly port: number;
  /** With 'ifFree', a node without peers runs even if it cannot bind. Default: 'always'. */
  readonly need?: 'always' | 'ifFree';
  /** If `host` is a name without an address: see NameWait. Default: 'fail'. */
  readonly ifUnresolved?: 'wait' | 'fail';
}

/** A node's view of its network path to a peer. */
export interface LinkStatus {
  /**
   * - `direct`: messages use the connection between the two nodes.
   * - `relayed`: that connection is bad, and messages pass through other nodes.
   * - `down`: the peer has not been heard recently on any path.
   */
  readonly state: 'direct' | 'relayed' | 'down';
  /** The nodes that relay the messages, nearest first. Empty unless the state is `relayed`. */
  readonly via: readonly NodeId[];
  /** The lowest recent round trip of the direct connection; undefined if it is unknown. */
  readonly roundTripMs: number | undefined;
  /** The median of the same round trips. */
  readonly usualRoundTripMs?: number | undefined;
  /** The peer's own relayed links, as it reports them. Absent if there are none. */
  readonly detours?: readonly { readonly to: NodeId; readonly via: readonly NodeId[] }[];
  /** Present if the latest attempt to dial reached a port, but the handshake failed: why. */
  readonly refusal?: string;
}

/** A peer is running, but does not answer at its address in the member list. */
export interface AddressFault {
  /** That address, as `host:port`. */
  readonly address: string;
  /** The error of the latest attempt. */
  readonly reason: string;
  /** The address on which the peer says that it listens; undefined without a direct connection. */
  readonly listensAt: string | undefined;
  /** Present if the peer answers at the address in this node's own configuration. */
  readonly hasFallback?: true;
}

export type AddressCheck = 'reached' | 'pending' | AddressFault;

/** Reads a snapshot's chunks in order, and returns undefined at the end. May throw. */
export interface SnapshotSource {
  readonly metadata: SnapshotMetadata;
  readChunk(): Uint8Array | undefined;
  close(): void;
}

/** Receives a snapshot's chunks. */
export interface SnapshotSink {
  write(chunk: Uint8Array): void;
  /** Called after the last chunk. Makes the snapshot durable, then calls back. */
  commit(onDone: (error: Error | undefined) => void): void;
  abort(): void;
}

/** The driver's callbacks. They never overlap, and are never called from inside a driver call. */
export interface TransportHandler {
  onMessage(message: PeerMessage): void;
  /** Part of a message has arrived. */
  onPart?(peer: NodeId): void;
  onConnected(peer: NodeId): void;
  onDisconnected(peer: NodeId): void;
  /**
   * The same process of the peer is now reached by another route. The latest messages in both
   * directions may have been lost. The peer's handler is told too.
   */
  onRerouted?(peer: NodeId): void;
  /**
   * Returns true to accept a node of this cluster that is not a known peer. A node that has fallen
   * behind may not know its own leader.
   */
  mayBeMember(nonMember: NodeId): boolean;
  /** A peer offers a snapshot. Returns undefined to refuse it. */
  onSnapshot(offer: InstallSnapshot): SnapshotSink | undefined;
}

/** The node's side of the handshake's check that two nodes hold the same history. */
export interface PeerHistories {
  /** Returns this node's encoded claim. @param callee the peer that this node is dialling */
  claim(callee?: NodeId): string;
  /** Returns the reason to refuse the peer, if any. Older builds send no `claim`. */
  refusalOf(peer: NodeId, claim: string | undefined): string | undefined;
  /** Called just before the handler's `onConnected`. */
  onConnected(peer: NodeId, claim: string | undefined): void;
}

/** A node without data, which must find an existing cluster among its peers before it starts one. */
export interface BootstrapWatch {
  /** True while the node could still take part in a first election. */
  readonly mayBootstrap: boolean;
  /** The peer belongs to a running cluster, and has refused this node as a non-member. */
  onExcluded(peer: NodeId): void;
}

/**
 * Carries messages to the peers. They arrive in order while a route lasts, or are lost, which
 * the core handles. Nothing is sent before flush().
 */
export interface Transport {
  /**
   * Sets the peers and their addresses. Other connections are closed without notifying the handler,
   * except those of guests for which `mayBeMember` still holds. If a node is listed more than once,
   * its addresses are tried in turn.
   */
  setPeers(peers: readonly PeerAddress[]): void;
  /**
   * Queues a message, or drops it if the queue is full. ForwardCommands, Groups and LinkReport
   * are never dropped silently: the connection is closed instead.
   */
  send(message: PeerMessage): void;
  /** Sends the queued messages, in one write per peer. */
  flush(): void;
  /** Streams a snapshot to `offer.to` separately. 'installed' means that it is durable there. */
  streamSnapshot(
    offer: InstallSnapshot,
    source: SnapshotSource,
    onDone: (outcome: 'installed' | 'failed') => void,
  ): void;
  isConnected(peer: NodeId): boolean;
  /**
   * Tells whether the peer has answered this node at its first address, and keeps trying for as
   * long as it is called. Undefined if the transport has no addresses.
   */
  checkAddress?(peer: NodeId): AddressCheck | undefined;
  /** Undefined for a peer of a release that does not report on its links. */
  linkTo?(peer: NodeId): LinkStatus | undefined;
  /**
   * Says whether this node can do without hearing the peer. If the peer can too, and only vitals
   * are sent, their link rests: its silence is no fault. Any other message ends that.
   *
   * @returns true if the link rests
   */
  allowRest?(peer: NodeId, isAllowed: boolean): boolean;
  /** Closes the connection. The handler is notified later, as for any other loss. */
  breakOff?(peer: NodeId, reason: string): void;
  /** Bytes flushed for the peer but not yet accepted by the kernel. */
  queuedBytes?(peer: NodeId): number;
  /** The peers connected in plaintext; undefined if this node has no TLS. */
  peersInClear?(): readonly NodeId[] | undefined;
  close(): void;
}

/** A transport that uses only the connection between two nodes. */
export interface DirectTransport extends Transport {
  /** True if either side has recently refused the other's handshake. */
  isRefused?(peer: NodeId): boolean;
  /** While this is set, the current connection is not closed for being silent. */
  expectSilence?(peer: NodeId, isExpected: boolean): void;
  /** Ends the snapshot streams to the peer, which then fail. */
  abortSnapshots?(peer: NodeId): void;
  /** See `LinkStatus.refusal`. */
  refusalBy?(peer: NodeId): string | undefined;
}
