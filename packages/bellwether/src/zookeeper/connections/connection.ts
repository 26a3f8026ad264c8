import { asInput, readDirectly } from '@bellwether/cluster/internal';
import type { Watcher } from '@bellwether/coordination';
import {
  type ConnectRequest,
  ErrorCode,
  type Identity,
  type JuteWriter,
  KeeperState,
  SpecialXid,
  type WatchEventType,
  writeReplyHeader,
  writeWatcherEvent,
} from '@bellwether/protocol';
import type { BufferHolder, ClientBuffers } from '../../node/resources/client-buffers.ts';
import type { ClaimSlot } from '../../node/resources/client-slots.ts';
import { SERVER_LIMITS } from '../limits.ts';
import type { ServingNode } from '../members/configuration-view.ts';
import { ClientTraits } from './client-traits.ts';
import type { ClientSocket } from './client-socket.ts';
import type { ConnectionEvents } from './connection-events.ts';
import { ConnectionStats } from './connection-stats.ts';
import { Credentials } from './credentials.ts';
import { FrameReader, type FrameSink } from './frame-reader.ts';
import { HELD_BY_SERVER, Hold } from './hold.ts';
import type { LongReplies, LongReply } from './long-replies.ts';
import { Outbox, type OutboxEvents } from './outbox.ts';
import type { OutputBuffers } from './output-buffers.ts';
import type { ServerStats } from './server-stats.ts';
import { WaitingQueue } from './waiting-request.ts';

/**
 * - greeting: nothing has been received yet.
 * - handshake: the session is being created or attached.
 * - open: requests are served.
 * - ending: nothing more is read, and pending replies are still sent.
 * - closed: the socket is closed.
 */
export type ConnectionState = 'greeting' | 'handshake' | 'open' | 'ending' | 'closed';

const LENGTH_BYTES = 4;

/** One client's socket: frames in, replies out, and the requests that wait in between. */
export class Connection implements FrameSink, Watcher, BufferHolder {
  readonly socket: ClientSocket;
  readonly node: ServingNode;
  /** `address:port` of the client. */
  readonly remote: string;
  readonly remoteAddress: string;
  /** The time since which it has had no session, or has been closing. Monotonic. */
  transientSinceMs: number;
  readonly credentials: Credentials;
  readonly waiting = new WaitingQueue();
  state: ConnectionState = 'greeting';
  /** 0 until the session is open. */
  sessionId = 0;
  /** The session id as the client knows it. */
  clientSessionId: number | bigint = 0;
  /** Its client has asked to close the session, and waits for the answer. */
  isLeaving = false;
  /** The negotiated timeout. */
  sessionTimeoutMs = 0;
  /** The time at which its session was created or attached here. Monotonic. */
  openedMs = 0;
  /** The time of the last received data. Monotonic. */
  heardMs: number;
  /** When it was accepted, ms since 1970. */
  readonly establishedMs: number;
  /** Its session is local to this node, or was attached without a quorum, so it cannot write. */
  isReadOnly = false;
  /** Its reads wait for a read index. */
  isLinearizable = false;
  /** The newest round in which it has such a read (see ReadRounds). */
  readRound = 0;
  /** The watch limit of its session on this node; 0: unlimited. */
  readonly watchesMax: number;
  readonly traffic = new ConnectionStats();
  readonly traits = new ClientTraits();
  /** The client's connect request; undefined once it is answered. */
  greeting: ConnectRequest | undefined;
  /** Undefined for a client in this process. */
  readonly claimSlot: ClaimSlot | undefined;
  readonly #budget: ClientBuffers;
  readonly #events: ConnectionEvents;
  readonly #outbox: Outbox;
  readonly #stats: ServerStats;
  readonly #reader: FrameReader;
  readonly #frameBytesMax: number;
  #holds = 0;

  constructor(
    socket: ClientSocket,
    options: {
      readonly node: ServingNode;
      readonly events: ConnectionEvents;
      readonly buffers: OutputBuffers;
      readonly budget: ClientBuffers;
      readonly claimSlot: ClaimSlot | undefined;
      readonly longReplies: LongReplies;
      readonly stats: ServerStats;
      readonly frameBytesMax: number;
      readonly watchesMax: number;
      readonly nowMs: number;
      readonly wallMs: number;
    },
  ) {
    this.socket = socket;
    this.node = options.node;
    this.remoteAddress = socket.remoteAddress ?? 'unknown';
    this.remote = `${this.remoteAddress}:${socket.remotePort ?? 0}`;
    this.credentials = new Credentials(this.remoteAddress);
    this.transientSinceMs = options.nowMs;
    this.heardMs = options.nowMs;
    this.establishedMs = options.wallMs;
    this.watchesMax = options.watchesMax;
    this.#frameBytesMax = options.frameBytesMax;
    this.claimSlot = options.claimSlot;
    this.#budget = options.budget;
    this.#budget.add(this);
    this.#events = options.events;
    this.#stats = options.stats;
    this.#outbox = new Outbox({ ...options, socket, events: this.#outboxEvents() });
    const { greetingFrameBytesMax } = SERVER_LIMITS;
    this.#reader = new FrameReader(Math.min(greetingFrameBytesMax, options.frameBytesMax), this);
    readDirectly(socket);
    const onData = (chunk: Buffer): void => this.#onData(chunk);
    socket.on('data', (chunk) => asInput(onData, chunk));
    socket.on('drain', () => this.#outbox.onDrain());
    socket.on('error', () => socket.destroy());
    socket.on('close', () => this.#onClose());
  }

  get isHolding(): boolean {
    return this.#holds !== 0;
  }

  onOpened(sessionId: number, timeoutMs: number, clientSessionId: number | bigint): void {
    this.sessionId = sessionId;
    this.clientSessionId = clientSessionId;
    this.sessionTimeoutMs = timeoutMs;
    this.state = 'open';
    this.greeting = undefined;
    this.openedMs = this.#stats.turnMs;
  }

  get isOpen(): boolean {
    return this.state === 'open';
  }

  get identities(): readonly Identity[] {
    return this.credentials.identities;
  }

  /** Replies are written here, and sent at the end of the turn. Invalid on a closed connection. */
  get output(): JuteWriter {
    return this.#outbox.output;
  }

  /** The bytes held in memory until the client reads them. */
  get unsentBytes(): number {
    return this.#outbox.unsentBytes;
  }

  /** Identities are kept both as text and encoded. */
  get bufferedBytes(): number {
    const identityBytes = 3 * this.credentials.authenticatedBytes;
    return this.unsentBytes + this.#reader.bytes + this.waiting.bytes + identityBytes;
  }

  onOverflow(): void {
    this.#events.onOverflow(this);
    this.#budget.onClosing(this);
    this.destroy();
  }

  onMemoryShort(): void {
    if (this.isOpen) this.hold(Hold.memory);
  }

  onMemoryFreed(): void {
    this.#answerOn(Hold.memory);
  }

  get isShortOfMemory(): boolean {
    return (this.#holds & Hold.memory) !== 0;
  }

  /** No more replies are built: the client is not reading, or memory is short. */
  get isCongested(): boolean {
    return (this.#holds & (Hold.output | Hold.memory)) !== 0;
  }

  /** It waits for the outcome of a reconfig. */
  get isReconfiguring(): boolean {
    return (this.#holds & Hold.reconfig) !== 0;
  }

  /** java.nio's interest set: 1 for reading, 4 for writing. */
  get interestOps(): number {
    return (this.#holds === 0 ? 1 : 0) | (this.socket.writableLength > 0 ? 4 : 0);
  }

  /**
   * Whether a paused client counts as active: either the server has caused the pause, so its pings
   * are unread, or it has read replies since the last call.
   */
  showsLifeWhileHeld(): boolean {
    const hasMoved = this.#outbox.hasMoved();
    return (this.#holds & HELD_BY_SERVER) !== 0 || hasMoved;
  }

  /** Pauses reading for this reason. */
  hold(reason: number): void {
    if (this.#holds === 0) {
      this.socket.pause();
      this.#events.onHeld(this);
    }
    this.#holds |= reason;
  }

  /** Clears the reason, and resumes reading if it was the last one. */
  release(reason: number): void {
    if ((this.#holds & reason) === 0) return;
    this.#holds &= ~reason;
    if (this.#holds === 0) this.#resume();
  }

  /** Completes the reply in `output`. An empty one means that the reply is sent in parts. */
  onReplyWritten(): void {
    const bytes = this.#outbox.frameBytes;
    if (bytes === 0) return;
    this.#stats.replyBytes.add(bytes - LENGTH_BYTES);
    this.#onFrameWritten();
  }

  /** Discards a partly written reply that cannot be finished. */
  onReplyGivenUp(): void {
    const bytes = this.#outbox.frameBytes;
    if (bytes === 0) return;
    this.#events.onReplyTooLong(this, bytes);
    this.#outbox.takeFrameBack();
  }

  /** Sends a reply in parts. Reading from the client pauses until it is sent. */
  sendLong(reply: LongReply): void {
    this.traffic.sent++;
    this.#outbox.sendLong(reply);
  }

  #onFrameWritten(): void {
    this.traffic.sent++;
    this.#outbox.onFrameWritten();
  }

  /** The event precedes any reply that shows the change, since both go through `output`. */
  onWatchEvent(type: WatchEventType, path: string, zxid: number): void {
    if (this.state !== 'open') return;
    const output = this.output;
    const frame = output.beginFrame();
    writeReplyHeader(output, SpecialXid.event, zxid, ErrorCode.ok);
    writeWatcherEvent(output, type, KeeperState.syncConnected, path);
    output.endFrame(frame);
    this.#onFrameWritten();
  }

  /** Sends what the turn has put into `output`, as one write. */
  flush(): void {
    this.#outbox.flush();
  }

  /** Sends the pending output and `text`, then closes. Nothing more is read. */
  end(text = ''): void {
    this.flush();
    if (!this.#beginEnding()) return;
    // Further input is discarded: unread input would turn the close into a reset, and the client
    // might miss the last reply.
    this.socket.removeAllListeners('data');
    this.socket.resume();
    this.#outbox.end(text);
  }

  /** Closes at once, and discards unsent output. */
  destroy(): void {
    this.#beginEnding();
    this.socket.destroy();
  }

  onFrame(bytes: Buffer, start: number, end: number): void {
    // Memory for a frame is allocated when its length arrives, so only the first frame has the low
    // limit.
    if (this.state === 'greeting') {
      this.#reader.allow(this.#frameBytesMax, SERVER_LIMITS.skippedBytesMax);
    }
    this.traffic.received++;
    this.#stats.packetsReceived++;
    this.#events.onFrame(this, bytes, start, end);
  }

  onTooLong(bytes: Buffer, start: number, length: number): void {
    this.traffic.received++;
    this.#stats.packetsReceived++;
    this.#events.onRequestTooLong(this, bytes, start, length);
  }

  onBadLength(length: number, rest: Buffer): void {
    this.#events.onBadLength(this, length, rest);
  }

  /**
   * Calls `onBytes` with the next `count` raw bytes, starting with `begun`. Nothing else is read.
   */
  takeRaw(count: number, begun: Buffer, onBytes: (bytes: Buffer) => void): void {
    let bytes = begun;
    const take = (): void => {
      if (bytes.length < count) return;
      this.socket.removeAllListeners('data');
      onBytes(bytes.subarray(0, count));
    };
    this.socket.removeAllListeners('data');
    this.socket.on('data', (chunk) => {
      bytes = Buffer.concat([bytes, chunk]);
      take();
    });
    take();
  }

  #onData(chunk: Buffer): void {
    this.#stats.bytesReceived += chunk.length;
    this.#events.onTurnBegin(this);
    this.#reader.feed(chunk);
    this.#budget.onBuffered(chunk.length);
    this.#events.onTurnEnd(this);
  }

  #resume(): void {
    if (this.state === 'closed') return;
    this.#events.onTurnBegin(this);
    this.#reader.resume();
    this.#events.onTurnEnd(this);
    if (this.#holds === 0) this.socket.resume();
  }

  #outboxEvents(): OutboxEvents {
    return {
      onFull: () => this.hold(Hold.output),
      onTaken: () => this.#answerOn(Hold.output),
      onOverflow: () => this.onOverflow(),
      onBuffered: (bytes) => this.#budget.onBuffered(bytes),
    };
  }

  /** Like `release`, for a reason that also holds replies back. */
  #answerOn(reason: number): void {
    if ((this.#holds & reason) === 0) return;
    this.#holds &= ~reason;
    this.#events.onTurnBegin(this);
    this.#events.onDrained(this);
    this.#events.onTurnEnd(this);
    if (this.#holds === 0) this.#resume();
  }

  #onClose(): void {
    this.#beginEnding();
    this.state = 'closed';
    this.#outbox.drop();
    this.#events.onClosed(this);
    this.#budget.onClosed(this);
  }

  #beginEnding(): boolean {
    if (this.state === 'ending' || this.state === 'closed') return false;
    this.state = 'ending';
    this.#holds |= Hold.ending;
    this.#events.onEnding(this);
    return true;
  }
}
