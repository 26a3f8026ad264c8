import type { InstallSnapshot, NodeId, SnapshotMetadata } from '@bellwether/raft';
import type { PeerMessage } from '../wire/peer-message.ts';

export interface PeerAddress {
  readonly id: NodeId;
  readonly host: string;
  readonly port: number;
}

/** Where a node listens for its peers. */
export interface ListenAddress {
  /** Undefined: every interface. */
  readonly host: string | undefined;
  readonly port: number;
  /** ifFree: a node without peers does without it when it can't be had. 'always' when absent. */
  readonly need?: 'always' | 'ifFree';
}

/** How a snapshot's chunks are read, in order; undefined at the end. May throw. */
export interface SnapshotSource {
  readonly metadata: SnapshotMetadata;
  readChunk(): Uint8Array | undefined;
  close(): void;
}

/** Where a snapshot's chunks go at the receiver. */
export interface SnapshotSink {
  write(chunk: Uint8Array): void;
  /** All chunks have come: make it durable, then answer. */
  commit(onDone: (error: Error | undefined) => void): void;
  abort(): void;
}

/**
 * What the transport tells the driver. Calls never overlap and never come from within a call of it.
 */
export interface TransportHandler {
  onMessage(message: PeerMessage): void;
  /** Part of a message has come, and the rest of it has not. */
  onPart?(peer: NodeId): void;
  onConnected(peer: NodeId): void;
  onDisconnected(peer: NodeId): void;
  /**
   * Whether a node of this cluster that is no peer here, and has just introduced itself, is heard
   * all the same: where this node is behind, it may not know its own leader.
   */
  mayBeMember(stranger: NodeId): boolean;
  /** A peer wants to stream the snapshot that `offer` names; undefined refuses. */
  onSnapshot(offer: InstallSnapshot): SnapshotSink | undefined;
}

/** The node's side of the handshake's check that two nodes hold the same history. */
export interface PeerHistories {
  /** What this node says of its data. */
  claim(): string;
  /** Why the peer must be refused; undefined when it need not. `claim` is absent from older builds. */
  refusalOf(peer: NodeId, claim: string | undefined): string | undefined;
  /** Called just before the handler's `onConnected`. */
  onConnected(peer: NodeId, claim: string | undefined): void;
}

/**
 * Carries messages to the peers, in order while a connection lasts, or not at all: loss is the
 * core's business. Nothing is sent before flush().
 */
export interface Transport {
  /**
   * With whom to talk from now on, and where they are. Connections to others are closed, without a
   * word to the handler, but for those who were let in because they may be members, as long as they
   * may. A node that is named more than once is tried at one address after the other.
   */
  setPeers(peers: readonly PeerAddress[]): void;
  /**
   * Queues a message. A full queue drops it; ForwardCommands and Groups are never dropped silently: the
   * connection is.
   */
  send(message: PeerMessage): void;
  /** Sends what is queued, in one write for each peer. */
  flush(): void;
  /** Streams a snapshot to `offer.to` on the side; `installed` once it is durable there. */
  streamSnapshot(
    offer: InstallSnapshot,
    source: SnapshotSource,
    onDone: (outcome: 'installed' | 'failed') => void,
  ): void;
  isConnected(peer: NodeId): boolean;
  /** Closes the connection. The handler learns of it later, as of any other loss. */
  breakOff?(peer: NodeId): void;
  /** Bytes that were flushed for the peer and that the kernel has not taken. */
  queuedBytes?(peer: NodeId): number;
  /** The connected peers with whom this node speaks in clear; undefined when it has no TLS. */
  peersInClear?(): readonly NodeId[] | undefined;
  close(): void;
}
