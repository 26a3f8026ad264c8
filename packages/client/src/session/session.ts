import { TlsError } from '@bellwether/basics';
import {
  ErrorCode,
  MOVE_XID,
  readReplyHeader,
  readWatcherEvent,
  SpecialXid,
  type JuteReader,
  type ReplyHeader,
} from '@bellwether/protocol';
import { violated } from '../assert.ts';
import type { HostPort } from '../connect-string.ts';
import { ClientError } from '../errors.ts';
import { ATTEMPT_MS_MAX, ATTEMPT_MS_MIN } from '../limits.ts';
import type { WatchRegistry } from '../watches/registry.ts';
import { writeRestore } from '../watches/restore.ts';
import { Connection, type ClosedBy } from './connection.ts';
import { Connector } from './connector.ts';
import {
  NO_SESSION,
  reportsInTicks,
  type HandshakeResponse,
  type SessionKey,
} from './handshake.ts';
import { HistoryCheck } from './history-check.ts';
import { HostList } from './host-list.ts';
import { Identities, type AuthInfo } from './identities.ts';
import { KeepAlive } from './keep-alive.ts';
import { ReadWriteSearch } from './read-write-search.ts';
import { MissedTime } from './missed-time.ts';
import { Move } from './move.ts';
import { connectionLost, otherHistory, sessionExpired } from './reasons.ts';
import { RequestQueue } from './request-queue.ts';
import type { SessionRequest } from './request.ts';
import { SaslLogin } from './sasl-login.ts';
import { SeenZxids } from './seen-zxids.ts';
import { ServerNames } from './server-names.ts';
import type { SessionHandlers, SessionOptions } from './session-options.ts';
import { SessionSafety } from './session-safety.ts';
import { Vigil } from './vigil.ts';

/**
 * connecting: there has been no session yet. connected: fine. readOnly: with a server that has no
 * quorum and answers reads only. suspended: no connection; the session may live. lost: the session
 * is gone, a new one is being asked for. closed: by the caller, or because a proof was refused.
 */
export type ConnectionState =
  'connecting' | 'connected' | 'readOnly' | 'suspended' | 'lost' | 'closed';

/** One session after the other, each over one connection after the other. */
export class Session {
  state: ConnectionState = 'connecting';
  key: SessionKey = NO_SESSION;
  timeoutMs = 0;
  /** Why it was closed, when that was not asked for. */
  closeReason: Error | undefined;
  readonly queue: RequestQueue;
  readonly vigil: Vigil;
  readonly #options: SessionOptions;
  readonly #handlers: SessionHandlers;
  readonly #watches: WatchRegistry;
  readonly #hosts: HostList;
  readonly #connector: Connector;
  readonly #keepAlive: KeepAlive;
  readonly #search: ReadWriteSearch;
  readonly #history: HistoryCheck;
  readonly #identities: Identities;
  readonly #login: SaslLogin;
  readonly #move: Move;
  readonly #safety: SessionSafety;
  /** Kept for the next session: nobody reads there what is older than what was read in this one. */
  readonly #zxids = new SeenZxids();
  #connection: Connection | undefined;

  constructor(options: SessionOptions, watches: WatchRegistry, handlers: SessionHandlers) {
    const { runtime, hosts } = options;
    this.#options = options;
    this.#identities = new Identities(options.auth, options.requestBytesMax);
    this.#handlers = handlers;
    this.#watches = watches;
    this.timeoutMs = options.sessionTimeoutMs;
    this.#safety = new SessionSafety(new MissedTime(runtime), () =>
      reportsInTicks(this.key, this.#zxids.newest) ? options.tickMs / 2 : 0,
    );
    const onWriteAnswered = (sentMs: number): void => this.#safety.onWriteAnswered(sentMs);
    this.queue = new RequestQueue({ ...options, onWriteAnswered });
    this.vigil = new Vigil(runtime, this);
    this.#keepAlive = new KeepAlive(runtime, (target, sentMs) => this.#onPong(target, sentMs));
    this.#hosts = new HostList(hosts, runtime);
    const names = new ServerNames(hosts, runtime, {
      onServers: (servers) => this.#hosts.replace(servers),
      onUnknown: (cause) =>
        handlers.onProblem(new ClientError('connectionLoss', { message: cause.message, cause })),
    });
    this.#connector = new Connector(runtime, this.#hosts, names, (target) => this.#dial(target));
    this.#history = new HistoryCheck(options, this.#hosts, () => this.#onOtherHistory());
    this.#search = new ReadWriteSearch(runtime, this.#hosts, () => {
      this.#connection?.close(new Error('a server with a quorum was found'));
    });
    this.#login = new SaslLogin(options, (refusal) => this.finish(refusal));
    this.#move = new Move({
      runtime,
      watches,
      queue: this.queue,
      connector: this.#connector,
      leave: () => this.#forgetConnection(),
      onLate: (reason) => this.#setState('suspended', reason),
    });
  }

  start(): void {
    this.#connector.start();
  }

  /** The server that is connected to now. */
  get server(): HostPort | undefined {
    return this.state === 'connected' || this.state === 'readOnly'
      ? this.#connection?.target
      : undefined;
  }

  /** Until then no server has expired the session, whatever happens. Monotonic ms. */
  get safeUntilMs(): number {
    return this.state === 'closed' ? 0 : this.#safety.untilMs;
  }

  submit(request: SessionRequest): void {
    if (this.state === 'closed')
      request.failWith('closed', this.closeReason, this.closeReason?.message);
    else if (!request.isSettled) this.queue.submit(request);
  }

  /** Goes on with another server, where there is one. */
  leaveServer(reason: Error): void {
    this.#connection?.close(reason);
  }

  /** Resolves when a server has accepted all that the client was given to prove itself with. */
  proved(): Promise<void> {
    return this.#identities.accepted();
  }

  /** On this connection and each later one; resolves when a server has accepted it. */
  addAuth(info: AuthInfo): Promise<void> {
    if (this.state === 'closed') {
      const about = { operation: 'addAuth', cause: this.closeReason };
      return Promise.reject(new ClientError('closed', about));
    }
    const isOpen = this.server !== undefined && !this.#move.isSwitching;
    return this.#identities.add(info, isOpen ? this.#connection?.output : undefined);
  }

  /**
   * Ends everything, and fails what is left with `closed`, whose `cause` is the reason. The server is not
   * told.
   */
  finish(reason?: Error): void {
    if (this.state === 'closed') return;
    this.closeReason = reason;
    this.#forgetConnection();
    this.#connector.stop();
    this.#history.stop();
    this.vigil.stop();
    this.#setState('closed', reason);
    this.queue.failAll('closed', reason);
    this.#identities.onClosed(reason);
    this.#watches.onClosed();
  }

  #dial(target: HostPort): void {
    if (this.#connection !== undefined) violated('one connection at a time');
    const { runtime, replyBytesMax, sessionTimeoutMs, readOnly } = this.#options;
    const shareMs = sessionTimeoutMs / this.#hosts.targets.length;
    const attemptMs = Math.min(Math.max(shareMs, ATTEMPT_MS_MIN), ATTEMPT_MS_MAX);
    const { key } = this;
    const lastZxidSeen = this.#zxids.newest;
    const handshake = { key, timeoutMs: sessionTimeoutMs, lastZxidSeen, readOnly };
    const connection = new Connection(
      { runtime, target, handshake, replyBytesMax, attemptMs },
      {
        onHandshake: (response) => this.#onHandshake(connection, response),
        onReply: (reader) => this.#onReply(connection, reader),
        onSent: (nowMs) => this.#safety.onSent(nowMs),
        onClosed: (reason, by) => this.#onClosed(connection, reason, by),
      },
    );
    this.#connection = connection;
  }

  #onHandshake(connection: Connection, response: HandshakeResponse): void {
    if (response.timeoutMs <= 0) {
      if (this.key !== NO_SESSION) return this.#onExpired();
      return connection.close(new Error('the server refused a new session'));
    }
    if (response.readOnly && !this.#options.readOnly) {
      return connection.close(new Error('the server is read-only'));
    }
    const { connectedMs, dialledMs, target } = connection;
    this.#connector.onServing(target);
    this.#history.stop();
    this.#hosts.onRoundTrip(target, connectedMs - dialledMs);
    this.timeoutMs = response.timeoutMs;
    // A read-only server makes up a session, which no other server knows.
    if (!response.readOnly) {
      const isNew = this.key === NO_SESSION;
      this.#safety.onOpened(connectedMs, response.timeoutMs, isNew ? 'new' : 'resumed');
      this.key = response.key;
    }
    this.#keepAlive.start(connection, response.timeoutMs);
    const { sasl } = this.#options;
    const open = (): void => this.#open(connection, response);
    if (sasl === undefined) open();
    else void this.#login.run(connection, sasl, response.timeoutMs, open);
  }

  /** Identities come first, since watches and requests may need them; then watches, then requests. */
  #open(connection: Connection, { readOnly }: HandshakeResponse): void {
    const { output } = connection;
    this.#identities.presentAll(output);
    const { restoreBytesMax } = this.queue.sizes;
    const { told } = this.#zxids;
    this.#zxids.onRestoring(writeRestore(output.writer, this.#watches, told, restoreBytesMax));
    output.flushSoon();
    this.queue.onConnected(output);
    if (readOnly) this.#search.start();
    this.#move.start(connection, this.timeoutMs);
    // After a move it has been connected all along.
    if (readOnly || this.state !== 'connected') this.#setState(readOnly ? 'readOnly' : 'connected');
    this.vigil.onConnected();
  }

  #onReply(connection: Connection, reader: JuteReader): void {
    const header = readReplyHeader(reader);
    if (header.xid === MOVE_XID) return this.#move.onAsked(header.error);
    if (header.xid !== SpecialXid.setWatches) this.#zxids.onReply(header);
    this.#deliver(connection, header, reader);
    this.#move.onReply(header.xid);
  }

  #deliver(connection: Connection, header: ReplyHeader, reader: JuteReader): void {
    switch (header.xid) {
      case SpecialXid.event:
        return this.#watches.onEvent(readWatcherEvent(reader));
      case SpecialXid.ping:
        return this.#keepAlive.onPong();
      case SpecialXid.auth:
        return this.#onAuthReply(header);
      case SpecialXid.setWatches:
        return this.#onRestored(connection, header);
      default:
        return (this.#login.queue ?? this.queue).onReply(header, reader);
    }
  }

  #onAuthReply({ error }: ReplyHeader): void {
    const refusal = this.#identities.onReply(error);
    if (refusal !== undefined) this.finish(refusal);
  }

  #onRestored(connection: Connection, header: ReplyHeader): void {
    const { error } = header;
    if (error !== ErrorCode.ok) {
      return connection.close(new Error(`watches were not restored: ${error}`));
    }
    if (this.#zxids.onRestored(header)) this.#watches.onRestored();
  }

  #onExpired(): void {
    this.#lose(sessionExpired(this.key, this.timeoutMs));
  }

  /** What this client has seen does not count any more. */
  #onOtherHistory(): void {
    this.#zxids.forget();
    const reason = otherHistory();
    this.#handlers.onProblem(reason);
    if (this.#isClosed()) return;
    this.#connector.stop();
    if (this.key !== NO_SESSION) return this.#lose(reason);
    this.#forgetConnection();
    this.#connector.start();
  }

  #lose(reason: ClientError): void {
    this.#forgetConnection();
    this.key = NO_SESSION;
    this.#safety.onLost();
    // First, so that what listeners ask for waits for the next session.
    this.queue.failAll('sessionExpired', reason);
    this.#setState('lost', reason);
    this.#watches.onSessionLost();
    // A listener may have closed the client.
    if (this.closeReason === undefined && !this.#isClosed()) this.#connector.start();
  }

  #onClosed(connection: Connection, cause: Error, by: ClosedBy): void {
    const { target } = connection;
    const isRefusal = by === 'server' && connection.isUnanswered && !(cause instanceof TlsError);
    const wasServing = this.server !== undefined;
    if (by === 'server' && this.#zxids.isRestoring) this.queue.sizes.onRestoreLost();
    this.#forgetConnection();
    this.queue.onDisconnected(by);
    if (wasServing) this.#setState('suspended', cause);
    const problem = connectionLost(connection, cause, isRefusal);
    this.#handlers.onProblem(problem);
    if (this.#isClosed()) return;
    if (!wasServing) {
      this.#history.onFailed(target, isRefusal ? 'refused' : 'unreachable', this.#zxids.newest);
    }
    this.#connector.onClosed(target, problem.tlsFailure === undefined ? 'passing' : 'lasting');
    if (this.#hosts.areHopeless) this.#handlers.onHopeless(problem);
  }

  #forgetConnection(): void {
    this.#keepAlive.stop();
    this.#search.stop();
    this.#login.stop();
    this.#move.stop();
    this.#connection?.abandon();
    this.#connection = undefined;
    this.#zxids.onDisconnected();
  }

  #onPong(target: HostPort, sentMs: number): void {
    this.#hosts.onRoundTrip(target, this.#options.runtime.nowMs() - sentMs);
  }

  /** As a function: the compiler does not know that listeners change the state. */
  #isClosed(): boolean {
    return this.state === 'closed';
  }

  #setState(state: ConnectionState, reason?: Error): void {
    this.state = state;
    this.#handlers.onState(state, reason);
  }
}
