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
import type { Admission } from '../requests/admission.ts';
import type { ReplyOrder } from '../requests/reply-order.ts';
import type { RequestIntake } from '../requests/request-intake.ts';
import type { SessionConfig } from '../server-config.ts';
import type { ZookeeperServerOptions } from '../zookeeper-server-options.ts';
import { clientSessionId } from './client-session-id.ts';
import type { LocalSessions } from './local-sessions.ts';
import type { ReadOnlyMode } from './read-only-mode.ts';

const NO_PASSWORD = new Uint8Array(PASSWORD_BYTES);
/** Local sessions are numbered from here, above any log index. */
const LOCAL_SESSION_FIRST = 2 ** 52;

type Opened = Pick<ConnectResponse, 'sessionId' | 'wideSessionId' | 'timeoutMs' | 'passwd'>;

/**
 * Handles a connection's first frame: a new session, or one that reconnects, perhaps from another
 * node. Both are log entries, and the client is answered when its entry is applied here. This
 * node's state is then at least as new as anything that the client has seen on any node.
 */
export class SessionHandshake {
  readonly #admission: Admission;
  readonly #intake: RequestIntake;
  readonly #order: ReplyOrder;
  readonly #sessions: LocalSessions;
  readonly #timeouts: SessionConfig;
  readonly #coordinator: Coordinator;
  readonly #readOnly: ReadOnlyMode;
  /** The source of session passwords. */
  readonly #randomBytes: (count: number) => Uint8Array;
  readonly #log: Logger;
  #localSessionNext = LOCAL_SESSION_FIRST;
  readonly #reader = new JuteReader();

  constructor(parts: {
    readonly options: Pick<ZookeeperServerOptions, 'settings' | 'randomBytes' | 'log'>;
    readonly admission: Admission;
    readonly intake: RequestIntake;
    readonly order: ReplyOrder;
    readonly sessions: LocalSessions;
    readonly coordinator: Coordinator;
    readonly readOnly: ReadOnlyMode;
  }) {
    this.#timeouts = parts.options.settings.session;
    this.#randomBytes = parts.options.randomBytes;
    this.#log = parts.options.log;
    this.#admission = parts.admission;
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
    assert(connection.state === 'greeting', 'a client sends one connect request');
    const greeting = this.#read(bytes, start, end);
    if (greeting === undefined) return connection.destroy();
    connection.greeting = greeting;
    connection.state = 'handshake';
    connection.hold(Hold.handshake);
    if (this.#readOnly.isIsolated) this.serveIsolated(connection, greeting);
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
   * There has been no leader for longer than a failover takes. Another node may have one, so the
   * client is disconnected at once, unless it can be served read-only.
   */
  serveIsolated(connection: Connection, greeting: ConnectRequest): void {
    // No read is linearizable without a quorum.
    const isServed = this.#readOnly.isActive && !connection.isLinearizable;
    if (isServed) this.#serveReadOnly(connection, greeting);
    else connection.destroy();
  }

  /**
   * Serves the local state to a client that allows read-only mode. Any other client is disconnected
   * so that it tries another node, as is one that has seen a newer zxid, or whose session is
   * unknown here.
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
      // The password is copied, because its chunk may be reused before it is checked.
      const passwd = Uint8Array.from(request.passwd ?? []);
      return { ...request, passwd, sessionId: this.#ownIdOf(request) };
    } catch (error) {
      if (error instanceof ProtocolError) return undefined;
      throw error;
    }
  }

  /**
   * A session that ZooKeeper created has a different id here than the one that its client knows.
   */
  #ownIdOf({ sessionId, wideSessionId }: ConnectRequest): number {
    if (sessionId === 0) return 0;
    return adoptedSession(this.#coordinator, wideSessionId ?? BigInt(sessionId)) ?? sessionId;
  }

  #create(connection: Connection, nodeId: NodeId, greeting: ConnectRequest): void {
    if (!this.#admission.admitsSession(connection)) return connection.destroy();
    const command = this.#intake.command();
    const password = this.#randomBytes(PASSWORD_BYTES);
    encodeCreateSession(command, password, this.#timeoutMs(greeting), nodeId);
    const { createSession } = OpCode;
    const { requests } = this.#order;
    const request = requests.take(connection, WaitKind.createSession, 0, createSession);
    this.#intake.propose(connection, request, command);
  }

  /**
   * A late request from the client's earlier connection to this node must not be ordered after the
   * attach entry, because the client may then read without seeing it. So that connection is closed
   * first.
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
   * The client has seen a higher zxid than this log has: it belongs to another cluster, or this one
   * has lost data. Like ZooKeeper, this closes without a reply, and it closes any session just
   * created.
   */
  #reject(connection: Connection, sessionId: number): void {
    if (connection.greeting?.sessionId === 0) this.#intake.closeSession(sessionId);
    connection.destroy();
  }

  /** The session is gone, or the password is wrong. The client gets the same reply for both. */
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

/** Mirrors the request's format: clients before 3.4 have no read-only flag. */
function respond(connection: Connection, greeting: ConnectRequest, response: Opened): void {
  const { output } = connection;
  const readOnly = greeting.readOnly === undefined ? undefined : connection.isReadOnly;
  const frame = output.beginFrame();
  writeConnectResponse(output, { protocolVersion: 0, ...response, readOnly });
  output.endFrame(frame);
  connection.onReplyWritten();
}
