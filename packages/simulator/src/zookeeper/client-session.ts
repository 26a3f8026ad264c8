import type { NodeId } from '@bellwether/raft';
import {
  JuteReader,
  JuteWriter,
  OpCode,
  PASSWORD_BYTES,
  readConnectResponse,
  readReplyHeader,
  readWatcherEvent,
  SpecialXid,
  writeConnectRequest,
  writeRequestHeader,
  writeSetWatchesRequest,
  type ReplyHeader,
  type WatcherEvent,
} from '@bellwether/protocol';
import { assert } from '../assert.ts';
import { Violation } from '../invariants/violation.ts';
import { commitMsOf, type Conditions } from '../conditions.ts';
import type { RandomSource } from '../random.ts';
import type { World } from '../world.ts';
import type { ClientConnection } from './client-connection.ts';
import type { ClientNetwork } from './client-network.ts';
import { splitFrames } from './frames.ts';

const NO_PASSWORD = new Uint8Array(PASSWORD_BYTES);
/** Maximum delay between connection attempts. */
const RETRY_MS_MAX = 60;
/** Connect timeout. */
const CONNECT_MS_MAX = 400;

/** Returns the margin of a few commit times that a client adds to its timeouts, in whole ms. */
export function timeoutMarginMs(conditions: Conditions): number {
  return Math.floor(4 * commitMsOf(conditions));
}

export interface Request {
  readonly opCode: number;
  write(writer: JuteWriter): void;
  /** `reader` is positioned after the header. An error reply has no body. */
  onReply(header: ReplyHeader, reader: JuteReader): void;
  /** Called if the connection is lost before the reply, so that the outcome is unknown. */
  onLost(): void;
}

/** Callbacks through which a session reports to its owner. */
export interface SessionEvents {
  onOpened(sessionId: number, what: 'opened' | 'resumed'): void;
  onEvent(event: WatcherEvent): void;
  /** The session has expired; a new one follows. */
  onExpired(sessionId: number): void;
  /** Returns the watches to restore on a new connection. */
  watches(): { data: readonly string[]; exist: readonly string[]; children: readonly string[] };
}

export interface SessionPlace {
  readonly world: World;
  readonly network: ClientNetwork;
  readonly random: RandomSource;
  readonly client: number;
  readonly timeoutMs: number;
}

/** Behaves like a real ZooKeeper client: it keeps one session across reconnects. */
export class ClientSession {
  readonly #place: SessionPlace;
  readonly #events: SessionEvents;
  readonly #pending: { readonly xid: number; readonly request: Request }[] = [];
  #connection: ClientConnection | undefined;
  #isOpen = false;
  #isStopped = false;
  /** Incremented for each attempt, so that callbacks of older ones are ignored. */
  #attempt = 0;
  #node: NodeId = 0;
  #sessionId = 0;
  #password = NO_PASSWORD;
  readonly #wantedTimeoutMs: number;
  #timeoutMs: number;
  #zxidSeen = 0;
  #xid = 0;
  #heardMs = 0;
  #sentMs = 0;

  constructor(place: SessionPlace, events: SessionEvents) {
    this.#place = place;
    this.#events = events;
    this.#wantedTimeoutMs = place.timeoutMs + timeoutMarginMs(place.world.conditions);
    this.#timeoutMs = this.#wantedTimeoutMs;
  }

  /** True if requests can be submitted. */
  get isOpen(): boolean {
    return this.#isOpen;
  }

  get sessionId(): number {
    return this.#sessionId;
  }

  get pending(): number {
    return this.#pending.length;
  }

  get nodeId(): NodeId {
    return this.#node;
  }

  start(): void {
    this.#dial();
    this.#keepAlive();
  }

  /** Simulates a client crash. With `closed`, its kernel still closes the connection. */
  abandon(how: 'closed' | 'silent'): void {
    this.#isStopped = true;
    this.#attempt += 1;
    this.#isOpen = false;
    if (how === 'closed') this.#connection?.close();
    this.#connection = undefined;
    this.#dropPending();
  }

  /** Breaks the connection; the client then reconnects. */
  loseConnection(): void {
    this.#connection?.lose();
  }

  /** Sends a request immediately. The session must be open. */
  submit(request: Request): void {
    assert(this.#isOpen, 'requests are submitted to an open session');
    this.#xid += 1;
    this.#pending.push({ xid: this.#xid, request });
    this.#send(this.#xid, request.opCode, (writer) => request.write(writer));
  }

  /** Forgets a session that the client has closed, so that the next one is new. */
  forget(): void {
    this.#sessionId = 0;
    this.#password = NO_PASSWORD;
    this.#connection?.close();
    this.#onLost();
  }

  // --- connecting ---

  #dial(): void {
    if (this.#isStopped) return;
    const { world, network, random, client } = this.#place;
    const attempt = ++this.#attempt;
    this.#node = random.pick(network.nodeIds);
    const isCurrent = (): boolean => attempt === this.#attempt;
    network.dial(client, this.#node, {
      up: (connection) => {
        if (isCurrent()) this.#greet(connection);
        else connection.close();
      },
      refused: () => {
        if (isCurrent()) this.#redial();
      },
    });
    world.after(CONNECT_MS_MAX + timeoutMarginMs(world.conditions), () => {
      if (isCurrent() && !this.#isOpen) this.#giveUp();
    });
  }

  #redial(): void {
    this.#attempt += 1;
    const attempt = this.#attempt;
    this.#place.world.after(this.#place.random.range(0, RETRY_MS_MAX), () => {
      if (attempt === this.#attempt) this.#dial();
    });
  }

  #greet(connection: ClientConnection): void {
    this.#connection = connection;
    this.#heardMs = this.#place.world.nowMs;
    const frames = splitFrames((frame) => {
      if (this.#connection === connection) this.#onFrame(frame);
    });
    connection.onData = (bytes) => {
      if (this.#connection !== connection) return;
      this.#heardMs = this.#place.world.nowMs;
      frames(bytes);
    };
    connection.onLost = () => {
      if (this.#connection === connection) this.#onLost();
    };
    this.#sendFrame((writer) =>
      writeConnectRequest(writer, {
        protocolVersion: 0,
        lastZxidSeen: this.#zxidSeen,
        timeoutMs: this.#wantedTimeoutMs,
        sessionId: this.#sessionId,
        passwd: this.#password,
        readOnly: false,
      }),
    );
  }

  #onConnected(reader: JuteReader): void {
    const { sessionId, timeoutMs, passwd } = readConnectResponse(reader);
    const before = this.#sessionId;
    if (sessionId === 0) {
      this.#sessionId = 0;
      this.#password = NO_PASSWORD;
      this.#events.onExpired(before);
      return this.#giveUp();
    }
    if (before !== 0 && sessionId !== before) {
      throw new Violation('clientOrder', `session ${before} came back as ${sessionId}`);
    }
    this.#sessionId = sessionId;
    this.#password = Uint8Array.from(passwd ?? NO_PASSWORD);
    this.#timeoutMs = timeoutMs;
    this.#isOpen = true;
    this.#events.onOpened(sessionId, before === 0 ? 'opened' : 'resumed');
    this.#setWatches();
  }

  #setWatches(): void {
    const { data, exist, children } = this.#events.watches();
    if (data.length + exist.length + children.length === 0) return;
    this.#send(SpecialXid.setWatches, OpCode.setWatches, (writer) =>
      writeSetWatchesRequest(writer, {
        relativeZxid: this.#zxidSeen,
        dataWatches: data,
        existWatches: exist,
        childWatches: children,
      }),
    );
  }

  // --- frames ---

  #onFrame(frame: Uint8Array): void {
    const reader = new JuteReader(frame);
    if (!this.#isOpen) return this.#onConnected(reader);
    const header = readReplyHeader(reader);
    switch (header.xid) {
      case SpecialXid.event:
        return this.#events.onEvent(readWatcherEvent(reader));
      case SpecialXid.ping:
      case SpecialXid.setWatches:
        return;
      default:
        return this.#onReply(header, reader);
    }
  }

  #onReply(header: ReplyHeader, reader: JuteReader): void {
    const next = this.#pending.shift();
    if (next?.xid !== header.xid) {
      const { client } = this.#place;
      const what = `client ${client} is answered ${header.xid} while ${next?.xid} is next`;
      throw new Violation('clientOrder', what);
    }
    if (header.zxid > this.#zxidSeen) this.#zxidSeen = header.zxid;
    next.request.onReply(header, reader);
  }

  #send(xid: number, opCode: number, write: (writer: JuteWriter) => void): void {
    this.#sendFrame((writer) => {
      writeRequestHeader(writer, xid, opCode);
      write(writer);
    });
  }

  #sendFrame(write: (writer: JuteWriter) => void): void {
    const writer = new JuteWriter();
    const frame = writer.beginFrame();
    write(writer);
    writer.endFrame(frame);
    this.#sentMs = this.#place.world.nowMs;
    this.#connection?.send(writer.view());
  }

  // --- disconnecting ---

  /** Pings an idle server, and leaves an unresponsive one. */
  #keepAlive(): void {
    const { world } = this.#place;
    world.after(this.#timeoutMs / 6, () => {
      if (this.#isStopped) return;
      if (this.#isOpen) {
        if (world.nowMs - this.#heardMs > (this.#timeoutMs * 2) / 3) this.#giveUp();
        else if (world.nowMs - this.#sentMs > this.#timeoutMs / 3) this.#ping();
      }
      this.#keepAlive();
    });
  }

  #ping(): void {
    this.#send(SpecialXid.ping, OpCode.ping, () => undefined);
  }

  #giveUp(): void {
    this.#connection?.close();
    this.#onLost();
  }

  #onLost(): void {
    this.#connection = undefined;
    this.#isOpen = false;
    this.#dropPending();
    this.#redial();
  }

  #dropPending(): void {
    for (const { request } of this.#pending.splice(0)) request.onLost();
  }
}
