import {
  adoptedSession,
  type Coordinator,
  encodeAttachSession,
  encodeCreateSession,
  lastZxid,
  type Outcome,
  type Session,
} from '@bellwether/coordination';
import {
  type ConnectRequest,
  type ConnectResponse,
  JuteReader,
  OpCode,
  PASSWORD_BYTES,
  ProtocolError,
  readConnectRequest,
  writeConnectResponse,
} from '@bellwether/protocol';
import type { NodeId } from '@bellwether/raft';
import { plainAddress } from '../../common/addresses.ts';
import { assert } from '../../common/assert.ts';
import type { Logger } from '../../common/log/logger.ts';
import type { Connection } from '../connections/connection.ts';
import { Hold } from '../connections/hold.ts';
import { type WaitingRequest, WaitKind } from '../connections/waiting-request.ts';
import type { ReplyOrder } from '../requests/reply-order.ts';
import type { RequestIntake } from '../requests/request-intake.ts';
import type { SessionConfig } from '../server-config.ts';
import type { ZookeeperServerOptions } from '../zookeeper-server-options.ts';
import { clientSessionId } from './client-session-id.ts';
import type { LocalSessions } from './local-sessions.ts';
import type { ReadOnlyMode } from './read-only-mode.ts';

const NO_PASSWORD = new Uint8Array(PASSWORD_BYTES);
/** Sessions that only this node knows are numbered from here: no log gets this long. */
const LOCAL_SESSION_FIRST = 2 ** 52;

type Opened = Pick<ConnectResponse, 'sessionId' | 'wideSessionId' | 'timeoutMs' | 'passwd'>;

/**
 * The first frame of a connection: a new session, or one that comes back, perhaps from another node.
 * Either is a log entry, and the client is answered when that is applied here. What this node then
 * shows is therefore no older than anything the client has seen before, on whichever node.
 */
export class SessionHandshake {
  readonly #intake: RequestIntake;
  readonly #order: ReplyOrder;
  readonly #sessions: LocalSessions;
  readonly #timeouts: SessionConfig;
  readonly #coordinator: Coordinator;
  readonly #readOnly: ReadOnlyMode;
  /** Passwords of sessions come from it. */
  readonly #randomBytes: (count: number) => Uint8Array;
  readonly #log: Logger;
  #localSessionNext = LOCAL_SESSION_FIRST;
  readonly #reader = new JuteReader();

  constructor(parts: {
    readonly options: Pick<ZookeeperServerOptions, 'settings' | 'randomBytes' | 'log'>;
    readonly intake: RequestIntake;
    readonly order: ReplyOrder;
    readonly sessions: LocalSessions;
    readonly coordinator: Coordinator;
    readonly readOnly: ReadOnlyMode;
  }) {
    this.#timeouts = parts.options.settings.session;
    this.#randomBytes = parts.options.randomBytes;
    this.#log = parts.options.log;
    this.#intake = parts.intake;
    this.#order = parts.order;
    this.#sessions = parts.sessions;
    this.#coordinator = parts.coordinator;
    this.#readOnly = parts.readOnly;
  }

  /** The connect request is bytes[start..end). */
  onConnect(
    connection: Connection,
    nodeId: NodeId,
    bytes: Uint8Array,
    start: number,
    end: number,
  ): void {
    assert(connection.state === 'greeting', 'a client introduces itself once');
    const greeting = this.#read(bytes, start, end);
    if (greeting === undefined) return connection.destroy();
    connection.greeting = greeting;
    connection.state = 'handshake';
    connection.hold(Hold.handshake);
    if (this.#readOnly.isIsolated) this.serveAlone(connection, greeting);
    else if (greeting.sessionId === 0) this.#create(connection, nodeId, greeting);
    else this.#attach(connection, nodeId, greeting);
  }

  /** The entry of the connection's create or attach was applied. */
  onApplied(request: WaitingRequest, zxid: number, outcome: Outcome): void {
    const { connection } = request;
    assert(connection?.greeting !== undefined, 'the client waits for its answer');
    this.#order.finish(request);
    if (outcome.kind !== 'sessionOpened') return this.#refuse(connection, connection.greeting);
    const { greeting } = connection;
    const { sessionId, timeoutMs, passwd } = outcome;
    if (greeting.lastZxidSeen > zxid) return this.#reject(connection, sessionId);
    this.#open(connection, greeting, { sessionId, timeoutMs, passwd });
  }

  /**
   * There has been no leader for longer than a failover takes. Another node may have one, so the client is
   * sent away at once, unless it is served without.
   */
  serveAlone(connection: Connection, greeting: ConnectRequest): void {
    // No read is linearizable without a quorum.
    const isServed = this.#readOnly.isActive && !connection.isLinearizable;
    if (isServed) this.#serveReadOnly(connection, greeting);
    else connection.destroy();
  }

  /**
   * There is no quorum: the client is shown what is here, if it allows that, and else is sent to
   * another node, as is one that has seen more than is here. A session that is not known here may
   * well be known to the others.
   */
  #serveReadOnly(connection: Connection, greeting: ConnectRequest): void {
    const isAhead = greeting.lastZxidSeen > lastZxid(this.#coordinator);
    if (greeting.readOnly !== true || isAhead) return connection.destroy();
    const session = this.#coordinator.sessions.get(greeting.sessionId);
    if (session === undefined && greeting.sessionId !== 0) return connection.destroy();
    if (session !== undefined && !knowsPassword(greeting, session)) {
      return this.#refuse(connection, greeting);
    }
    connection.isReadOnly = true;
    this.#readOnly.add(connection);
    this.#sessions.get(session?.id ?? 0)?.end();
    this.#open(connection, greeting, {
      sessionId: session?.id ?? this.#localSessionNext++,
      timeoutMs: session?.timeoutMs ?? this.#timeoutMs(greeting),
      passwd: session?.passwd ?? this.#randomBytes(PASSWORD_BYTES),
    });
  }

  #open(connection: Connection, greeting: ConnectRequest, opened: Opened): void {
    const clientId = clientSessionId(this.#coordinator, opened.sessionId);
    const wideSessionId = typeof clientId === 'bigint' ? clientId : undefined;
    respond(connection, greeting, { ...opened, wideSessionId });
    connection.onOpened(opened.sessionId, opened.timeoutMs, clientId);
    this.#sessions.open(connection);
    this.#order.readOnAfterTurn(connection);
  }

  #read(bytes: Uint8Array, start: number, end: number): ConnectRequest | undefined {
    try {
      const request = readConnectRequest(this.#reader.reset(bytes, start, end));
      // The password is a view of a chunk that may be gone when it is looked at.
      const passwd = Uint8Array.from(request.passwd ?? []);
      return { ...request, passwd, sessionId: this.#ownIdOf(request) };
    } catch (error) {
      if (error instanceof ProtocolError) return undefined;
      throw error;
    }
  }

  /** Sessions that ZooKeeper made go by other ids here than their clients know. */
  #ownIdOf({ sessionId, wideSessionId }: ConnectRequest): number {
    if (sessionId === 0) return 0;
    return adoptedSession(this.#coordinator, wideSessionId ?? BigInt(sessionId)) ?? sessionId;
  }

  #create(connection: Connection, nodeId: NodeId, greeting: ConnectRequest): void {
    const command = this.#intake.command();
    const password = this.#randomBytes(PASSWORD_BYTES);
    encodeCreateSession(command, password, this.#timeoutMs(greeting), nodeId);
    const { createSession } = OpCode;
    const { requests } = this.#order;
    const request = requests.take(connection, WaitKind.createSession, 0, createSession);
    this.#intake.propose(connection, request, command);
  }

  /**
   * Whatever the client had sent over an earlier connection to this node and comes only now, must not happen
   * behind the entry that brings it back: it may read without that. So the earlier one is not read any more.
   */
  #attach(connection: Connection, nodeId: NodeId, greeting: ConnectRequest): void {
    const session = this.#coordinator.sessions.get(greeting.sessionId);
    const isItsClient = session !== undefined && knowsPassword(greeting, session);
    if (isItsClient) this.#sessions.get(session.id)?.end();
    const command = this.#intake.command();
    const password = greeting.passwd ?? NO_PASSWORD;
    const timeoutMs = this.#timeoutMs(greeting);
    encodeAttachSession(command, greeting.sessionId, password, timeoutMs, nodeId);
    const { createSession } = OpCode;
    const { requests } = this.#order;
    const request = requests.take(connection, WaitKind.attachSession, 0, createSession);
    this.#intake.propose(connection, request, command);
  }

  /**
   * The client has seen more than this log holds: it belongs to another cluster, or this one has
   * lost its data. ZooKeeper closes without a word; a session made for it would only be left behind.
   */
  #reject(connection: Connection, sessionId: number): void {
    if (connection.greeting?.sessionId === 0) this.#intake.closeSession(sessionId);
    connection.destroy();
  }

  /** The session is gone, or the password is wrong: the client hears the same of both. */
  #refuse(connection: Connection, greeting: ConnectRequest): void {
    const id = greeting.sessionId.toString(16);
    const client = plainAddress(connection.remote);
    const text = `Invalid session 0x${id} for client /${client}, probably expired`;
    this.#log.event('sessionInvalid', text);
    respond(connection, greeting, { sessionId: 0, timeoutMs: 0, passwd: NO_PASSWORD });
    connection.end();
  }

  #timeoutMs(greeting: ConnectRequest): number {
    const { timeoutMsMin, timeoutMsMax } = this.#timeouts;
    return Math.min(Math.max(greeting.timeoutMs, timeoutMsMin), timeoutMsMax);
  }
}

function knowsPassword({ passwd }: ConnectRequest, session: Session): boolean {
  return Buffer.from(passwd ?? NO_PASSWORD).equals(session.passwd);
}

/** In the form of the request: clients before 3.4 know no flag. */
function respond(connection: Connection, greeting: ConnectRequest, response: Opened): void {
  const { output } = connection;
  const readOnly = greeting.readOnly === undefined ? undefined : connection.isReadOnly;
  const frame = output.beginFrame();
  writeConnectResponse(output, { protocolVersion: 0, ...response, readOnly });
  output.endFrame(frame);
  connection.onReplyWritten();
}
