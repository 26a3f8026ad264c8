import type { NodeId } from '@bellwether/raft';
import { assert } from '../assert.ts';
import { LIMITS } from '../limits.ts';
import type { ByteWriter } from '../wire/bytes.ts';
import { readMessage } from '../wire/message-codec.ts';
import type { PeerFrames } from '../wire/peer-frames.ts';
import type { PeerMessage } from '../wire/peer-message.ts';
import type { FrameSocket } from './frame-socket.ts';
import type { RemotePeer } from './remote-peer.ts';
import { LoggedOnce } from './logged-once.ts';
import type { PeerAddress, PeerHistories, TransportHandler } from './transport.ts';
import { DuplicateIdWatch } from './duplicate-id-watch.ts';

const isSame = (a: PeerAddress, b: PeerAddress): boolean => a.host === b.host && a.port === b.port;

/** The messages to and from one peer, over its current connection. */
export class PeerLink {
  readonly id: NodeId;
  /** The peer's possible addresses; empty if it is not a known member. */
  addresses: readonly PeerAddress[];
  /** The failures that were logged since it was last connected. */
  readonly failures = new LoggedOnce();
  /** True if this node keeps dialling the peer. */
  isDialled = false;
  /** See DirectTransport.expectSilence. */
  isSilenceExpected = false;
  /** When a handshake that this node began was last refused; undefined once one succeeds. */
  refusedMs: number | undefined;
  /** The connections on which snapshots are being sent to the peer. */
  readonly snapshotSockets = new Set<FrameSocket>();
  readonly #ownId: NodeId;
  readonly #handler: TransportHandler;
  readonly #frames: PeerFrames;
  readonly #histories: PeerHistories | undefined;
  #queue: PeerMessage[] = [];
  readonly #writeQueue = (writer: ByteWriter): void => {
    for (const message of this.#queue) this.#frames.write(writer, message);
  };
  #socket: FrameSocket | undefined;
  #attempt = 0;
  /** True once the peer has sent vitals or a report on this connection: it keeps sending them. */
  #isRegular = false;
  /** Frames and partial frames received on all connections, now and at the last check. */
  #heard = 0;
  #heardAtCheck = 0;
  /** Why the handshake of the latest attempt to dial failed. */
  refusal: string | undefined;
  #silentChecks = 0;
  #remote: RemotePeer | undefined;
  /** The addresses at which one run of the peer has answered this node. */
  #answered: { readonly run: string | undefined; readonly at: PeerAddress[] } | undefined;
  readonly #duplicates = new DuplicateIdWatch();

  constructor(
    id: NodeId,
    addresses: readonly PeerAddress[],
    ownId: NodeId,
    handler: TransportHandler,
    frames: PeerFrames,
    histories?: PeerHistories,
  ) {
    this.id = id;
    this.addresses = addresses;
    this.#ownId = ownId;
    this.#handler = handler;
    this.#frames = frames;
    this.#histories = histories;
  }

  get isConnected(): boolean {
    return this.#socket !== undefined;
  }

  /** The other side of the current connection, if any. */
  get remote(): RemotePeer | undefined {
    return this.isConnected ? this.#remote : undefined;
  }

  get queuedBytes(): number {
    return this.#socket?.queuedBytes ?? 0;
  }

  /** True for a plaintext connection. */
  get isPlaintext(): boolean {
    return this.isConnected && this.#remote?.isEncrypted !== true;
  }

  /** True for a node that was accepted without being a known member, so its address is unknown. */
  get isGuest(): boolean {
    return this.addresses.length === 0;
  }

  /** The address to try next. */
  get address(): PeerAddress {
    const address = this.addresses[this.#attempt % this.addresses.length];
    assert(address !== undefined, 'a peer has an address');
    return address;
  }

  /** The number of times that all its addresses have failed. */
  get rounds(): number {
    return Math.floor(this.#attempt / this.addresses.length);
  }

  /** That run of the peer has answered a hello of this node. */
  onAnswered(address: PeerAddress, run: string | undefined): void {
    if (this.#answered === undefined || this.#answered.run !== run)
      this.#answered = { run, at: [] };
    const { at } = this.#answered;
    if (!at.some((it) => isSame(it, address))) at.push(address);
  }

  /** The answer of an earlier run does not count, because the peer may have moved since. */
  hasAnsweredAt(address: PeerAddress): boolean {
    const { run, at = [] } = this.#answered ?? {};
    return run === (this.remote?.run ?? run) && at.some((it) => isSame(it, address));
  }

  /** Moves on after a failed attempt. */
  nextAddress(): void {
    this.#attempt += 1;
  }

  /**
   * Explains why `caller`, which claims to be this peer, is refused; undefined if it is accepted.
   */
  refusalOf(caller: RemotePeer, nowMs: number): string | undefined {
    const present = this.#remote;
    if (this.#socket === undefined || present === undefined) return undefined;
    return this.#duplicates.refusalOf(this.id, { caller, present }, this.#heard, nowMs);
  }

  /** Switches to `socket`, whose handshake is complete, and closes any older connection. */
  attach(
    socket: FrameSocket,
    remote: RemotePeer,
    onLost: (error: Error | undefined) => void,
  ): void {
    this.detach();
    this.failures.clear();
    this.refusedMs = undefined;
    this.refusal = undefined;
    this.#socket = socket;
    this.#remote = remote;
    this.#isRegular = false;
    this.isSilenceExpected = false;
    this.#silentChecks = 0;
    socket.handler = {
      onFrame: (body) => {
        if (this.#socket === socket) this.#onFrame(body);
      },
      onPart: () => {
        if (this.#socket !== socket) return;
        this.#heard += 1;
        this.#handler.onPart?.(this.id);
      },
      onClose: (error) => {
        if (this.#socket === socket) this.#lose();
        onLost(error);
      },
    };
    this.#histories?.onConnected(this.id, remote.history);
    this.#handler.onConnected(this.id);
  }

  /**
   * Call this every `linkCheckMs`. Closes a connection that has gone silent: after a long outage,
   * TCP's backoff would take as long again to notice that the network has recovered.
   */
  checkSilence(): void {
    if (!this.#isRegular) return;
    const isWell = this.isSilenceExpected || this.#heard > this.#heardAtCheck;
    this.#silentChecks = isWell ? 0 : this.#silentChecks + 1;
    this.#heardAtCheck = this.#heard;
    if (this.#silentChecks < LIMITS.linkChecksSilentMax) return;
    this.breakOff(new Error('the connection is silent'));
  }

  /** Closes the connection. The handler is notified later, as for any other loss. */
  breakOff(reason: Error): void {
    this.#socket?.destroy(reason);
  }

  /** Closes permanently without notifying the handler. Queued messages are still sent. */
  end(): void {
    const socket = this.#socket;
    this.flush();
    this.#socket = undefined;
    socket?.end();
  }

  /** Closes the connection, if there is one. */
  detach(): void {
    const socket = this.#socket;
    if (socket === undefined) return;
    this.#lose();
    socket.destroy();
  }

  send(message: PeerMessage): void {
    const socket = this.#socket;
    if (socket === undefined) return;
    if (socket.queuedBytes > LIMITS.peerQueueBytesMax) return this.#onFull(message);
    this.#queue.push(message);
  }

  flush(): void {
    if (this.#queue.length === 0) return;
    this.#socket?.writeAll(this.#writeQueue);
    this.#queue = [];
  }

  #onFrame(body: Uint8Array): void {
    const message = readMessage(body, this.id, this.#ownId);
    this.#heard += 1;
    // A message type of a newer build.
    if (message === undefined) return;
    if (message.type === 'Vitals' || message.type === 'LinkReport') this.#isRegular = true;
    this.#handler.onMessage(message);
  }

  /** Raft repeats what is lost; these are only resent over a new connection. */
  #onFull({ type }: PeerMessage): void {
    const isNeeded = type === 'ForwardCommands' || type === 'Groups' || type === 'LinkReport';
    if (isNeeded) this.#socket?.destroy();
  }

  #lose(): void {
    this.#socket = undefined;
    this.#queue = [];
    this.#handler.onDisconnected(this.id);
  }
}
