import type {
  DirectTransport,
  PeerAddress,
  PeerHistories,
  PeerMessage,
  SnapshotSource,
  TransportHandler,
} from '@bellwether/cluster/internal';
import { ClusterError } from '@bellwether/cluster';
import { LIMITS } from '@bellwether/cluster/internal';
import type { InstallSnapshot, NodeId } from '@bellwether/raft';
import type { RandomSource } from '../random.ts';
import type { SimulatedThread } from '../thread.ts';
import { ConnectionEnd } from './connection.ts';
import { describeMessage, isLossy } from './describe-message.ts';
import type { Edition } from './edition.ts';
import { unknownFields, unknownMessage, areCompatible } from './edition.ts';
import { decodeFrame, encodeFrame, frameOf } from './frame-codec.ts';
import type { Network } from './network.ts';
import { Pipe } from './pipe.ts';
import { SnapshotTransfer } from './snapshot-transfer.ts';

/** Range of the connect timeout for a peer that does not answer. */
const DIAL_MS_MIN = 200;
const DIAL_MS_MAX = 1000;
/** Size of a frame's length prefix. */
const LENGTH_BYTES = 4;
/** Maximum time until a process notices a connection reset. */
const RESET_MS_MAX = 50;

/**
 * Simulates the production transport: one ordered connection per pair of nodes, dialled by the node
 * with the higher id and re-established with backoff.
 */
export class SimulatedTransport implements DirectTransport {
  readonly nodeId: NodeId;
  readonly thread: SimulatedThread;
  readonly handler: TransportHandler;
  readonly edition: Edition;
  readonly histories: PeerHistories | undefined;
  readonly #network: Network;
  readonly #random: RandomSource;
  readonly #ends = new Map<NodeId, ConnectionEnd>();
  /** Messages for the next flush, each bound to the connection that existed when it was sent. */
  #queue: { readonly message: PeerMessage; readonly end: ConnectionEnd }[] = [];
  /** The peers that are being dialled, now and after each lost connection. */
  readonly #dialled = new Set<NodeId>();
  #peers: readonly NodeId[] = [];
  #isClosed = false;

  constructor(
    network: Network,
    process: { nodeId: NodeId; thread: SimulatedThread; random: RandomSource; edition: Edition },
    handler: TransportHandler,
    histories?: PeerHistories,
  ) {
    this.histories = histories;
    this.#network = network;
    this.nodeId = process.nodeId;
    this.thread = process.thread;
    this.#random = process.random;
    this.edition = process.edition;
    this.handler = handler;
  }

  /** Starts accepting and dialling. */
  listen(): void {
    this.#network.onProcessStarted(this.nodeId, this);
    for (const peer of this.#network.nodeIds) this.#keepDialling(peer);
    if (!this.#network.isDynamic) return;
    for (const other of this.#network.transports) {
      this.#keepDialling(other.nodeId);
      other.thread.run(() => other.#keepDialling(this.nodeId));
    }
  }

  /** With a fixed set of nodes, all may connect here; the core checks membership. */
  setPeers(peers: readonly PeerAddress[]): void {
    if (!this.#network.isDynamic) return;
    const before = this.#peers;
    this.#peers = peers.map(({ id }) => id);
    for (const peer of before) if (!this.#peers.includes(peer)) this.breakOff(peer);
  }

  /** Drops the message if there is no connection, even if one is made before the flush. */
  send(message: PeerMessage): void {
    const end = this.#ends.get(message.to);
    if (end !== undefined) this.#queue.push({ message, end });
  }

  flush(): void {
    if (this.#queue.length === 0) return;
    const queue = this.#queue;
    this.#queue = [];
    for (const { message, end } of queue) {
      if (this.#ends.get(message.to) === end) this.#transmit(message, end);
    }
  }

  streamSnapshot(
    offer: InstallSnapshot,
    source: SnapshotSource,
    onDone: (outcome: 'installed' | 'failed') => void,
  ): void {
    new SnapshotTransfer(this.#network, this.thread, { offer, source, onDone }).start();
  }

  abortSnapshots(peer: NodeId): void {
    this.#network.abortSnapshots(this.nodeId, peer);
  }

  isConnected(peer: NodeId): boolean {
    return this.#ends.has(peer);
  }

  breakOff(peer: NodeId): void {
    const end = this.#ends.get(peer);
    this.thread.post(0, () => (end?.isOpen === true ? end.breakOff() : undefined));
  }

  close(): void {
    this.#isClosed = true;
    for (const end of this.#ends.values()) end.close();
    this.#ends.clear();
  }

  /** Abandons all connections of an ended process, and returns them for its kernel to close. */
  abandonAll(): ConnectionEnd[] {
    this.#isClosed = true;
    const ends = [...this.#ends.values()];
    for (const end of ends) end.abandon();
    return ends;
  }

  /** Breaks the connection to `peer`. This side notices after a short delay. */
  breakConnection(peer: NodeId): void {
    const end = this.#ends.get(peer);
    if (end === undefined) return;
    const delayMs = this.#random.range(0, RESET_MS_MAX);
    this.#network.world.after(delayMs, () => {
      if (!end.isOpen) return;
      end.lose();
      end.notifyPeer();
    });
  }

  /** Adopts an established connection, replacing any older one to that peer. */
  attach(end: ConnectionEnd, claim: string | undefined, onLost: () => void): void {
    const peer = end.peerId;
    const older = this.#ends.get(peer);
    if (older !== undefined) {
      this.#ends.delete(peer);
      older.close();
      this.handler.onDisconnected(peer);
    }
    this.#ends.set(peer, end);
    end.isAttached = true;
    end.onLost = () => {
      if (this.#ends.get(peer) === end) {
        this.#ends.delete(peer);
        this.#network.world.note(`${this.nodeId} lost ${peer}`);
        this.handler.onDisconnected(peer);
      }
      onLost();
    };
    this.#network.world.note(`${this.nodeId} connected to ${peer}`);
    this.histories?.onConnected(peer, claim);
    this.handler.onConnected(peer);
  }

  // --- messages ---

  #transmit(message: PeerMessage, end: ConnectionEnd): void {
    this.#network.counts.sent += 1;
    const isNewer = this.edition.says === 'more';
    if (isNewer) this.#sendUnknownMessage(end);
    const frame = encodeFrame(message, isNewer ? unknownFields(this.#random) : undefined);
    this.#maybeDamage(frame, end);
    const toPeer = (): void => this.#network.transportOf(message.to)?.onFrame(frame, this.nodeId);
    if (isLossy(message)) this.#sendLossy(message, end, toPeer);
    else if (message.type === 'History') end.sendAhead(toPeer);
    else end.send(toPeer);
  }

  #sendUnknownMessage(end: ConnectionEnd): void {
    const to = end.peerId;
    const something = unknownMessage(this.#random, this.nodeId, to);
    if (something === undefined) return;
    this.#network.counts.unknown += 1;
    const isBody = something instanceof Uint8Array;
    const frame = isBody ? frameOf((body) => body.raw(something)) : encodeFrame(something);
    end.send(() => this.#network.transportOf(to)?.onFrame(frame, this.nodeId));
  }

  /** Handles a frame. A corrupt one closes the connection, as in production. */
  onFrame(frame: Uint8Array, from: NodeId): void {
    const { world, counts } = this.#network;
    let message: PeerMessage | undefined;
    try {
      message = decodeFrame(frame, from, this.nodeId);
    } catch (error) {
      if (!(error instanceof ClusterError)) throw error;
      counts.damaged += 1;
      world.note(`${this.nodeId} drops ${from}: ${error.message}`);
      this.#ends.get(from)?.breakOff();
      return;
    }
    if (message === undefined) return world.note(`${from}>${this.nodeId} is of a newer build`);
    world.note(describeMessage(message));
    this.handler.onMessage(message);
  }

  /**
   * Flips a bit that TCP's checksum misses. Spares the length, which would only stall the reader.
   */
  #maybeDamage(frame: Uint8Array, { pipe }: ConnectionEnd): void {
    const { random, quality } = pipe.link;
    if (quality.damage === 0 || !random.chance(quality.damage)) return;
    const at = random.between(LENGTH_BYTES, frame.length - 1);
    frame[at] = (frame[at] as number) ^ (1 << random.below(8));
  }

  #sendLossy({ type }: PeerMessage, end: ConnectionEnd, deliver: () => void): void {
    const { counts } = this.#network;
    const { link } = end.pipe;
    const { loss, lost, duplication, reordering, lateMsMax } = link.quality;
    if (type === lost || (loss > 0 && link.random.chance(loss))) {
      counts.lost += 1;
      return;
    }
    if (duplication > 0 && !link.isCut && link.random.chance(duplication)) {
      counts.doubled += 1;
      end.deliverUnordered(deliver, link.random.range(0, lateMsMax));
    }
    if (reordering > 0 && !link.isCut && link.random.chance(reordering)) {
      counts.reordered += 1;
      return end.deliverUnordered(deliver, link.latencyMs() + link.random.range(0, lateMsMax));
    }
    end.send(deliver);
  }

  // --- dialling ---

  #keepDialling(peer: NodeId): void {
    if (peer >= this.nodeId || this.#dialled.has(peer)) return;
    this.#dialled.add(peer);
    this.#dial(peer, LIMITS.reconnectMsMin);
  }

  /** True if this node wants a connection that `other` accepts. */
  #isWelcomeAt(other: SimulatedTransport): boolean {
    if (!this.#peers.includes(other.nodeId)) return false;
    return other.#peers.includes(this.nodeId) || other.handler.mayBeMember(this.nodeId);
  }

  #dial(peer: NodeId, pauseMs: number): void {
    if (this.#isClosed || this.thread.isDead) return;
    const target = this.#network.transportOf(peer);
    if (this.#network.isDynamic) {
      if (target === undefined) return void this.#dialled.delete(peer);
      const isWanted = this.#isWelcomeAt(target) || target.#isWelcomeAt(this);
      if (!isWanted) return this.#redial(peer, LIMITS.newPeerDialMs, 0);
    }
    if (this.#network.isCutBetween(this.nodeId, peer) || target === undefined) {
      const delayMs = this.#random.range(DIAL_MS_MIN, DIAL_MS_MAX);
      if (target === undefined) return this.#redial(peer, pauseMs, 1);
      this.#network.link(this.nodeId, peer).dialLostMs = this.#network.world.nowMs + delayMs;
      return this.#redial(peer, pauseMs, delayMs);
    }
    this.#connect(peer, target, pauseMs);
  }

  #redial(peer: NodeId, pauseMs: number, failsAfterMs: number): void {
    const withJitterMs = pauseMs * this.#random.range(0.5, 1);
    const nextMs = Math.min(pauseMs * 2, LIMITS.reconnectMsMax);
    this.thread.post(failsAfterMs + withJitterMs, () => this.#dial(peer, nextMs));
  }

  /** Simulates the handshake, which may time out in either direction. */
  #connect(peer: NodeId, target: SimulatedTransport, pauseMs: number): void {
    const { world } = this.#network;
    const there = new Pipe(world, this.#network.link(this.nodeId, peer));
    const back = new Pipe(world, this.#network.link(peer, this.nodeId));
    const own = new ConnectionEnd(peer, this.thread, there);
    const other = new ConnectionEnd(this.nodeId, target.thread, back);
    ConnectionEnd.join(own, other);
    let isSettled = false;
    const fail = (): void => {
      if (isSettled) return;
      isSettled = true;
      own.close();
      this.#redial(peer, pauseMs, 0);
    };
    own.onLost = fail;
    this.thread.post(LIMITS.handshakeMsMax, fail);
    const hello = this.histories?.claim(peer);
    own.send(() => {
      if (target.isGone || !areCompatible(this.edition, target.edition)) return other.close();
      const answer = target.histories?.claim();
      const isRefused = target.histories?.refusalOf(this.nodeId, hello) !== undefined;
      other.send(() => {
        if (isSettled) return;
        if (this.histories?.refusalOf(peer, answer) !== undefined || isRefused) return fail();
        isSettled = true;
        this.attach(own, answer, () => this.#redial(peer, LIMITS.reconnectMsMin, 0));
      });
      if (!isRefused) target.attach(other, hello, () => {});
      // A node that dies during the handshake may never return to replace this connection.
      if (this.#network.isDynamic) back.send(() => this.isGone && other.lose());
    });
    // If the target dies before it answers, its kernel resets the connection.
    there.send(() => {
      if (target.thread.isDead) own.lose();
    });
  }

  get isGone(): boolean {
    return this.#isClosed || this.thread.isDead;
  }
}
