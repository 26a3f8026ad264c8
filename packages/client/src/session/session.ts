import { TlsError } from '@bellwether/basics';
import {
  ErrorCode,
  MOVE_XID,
  MoveRequest,
  OpCode,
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
import { sendRestore } from '../watches/restore.ts';
import { type ClosedBy, Connection } from './connection.ts';
import { Connector } from './connector.ts';
import {
  formatSessionId,
  type HandshakeResponse,
  NO_SESSION,
  reportsInTicks,
  type SessionKey,
} from './handshake.ts';
import { HistoryCheck } from './history-check.ts';
import { HostList } from './host-list.ts';
import { Identities, type AuthInfo } from './identities.ts';
import type { Runtime } from '../runtime.ts';
import { KeepAlive } from './keep-alive.ts';
import { LeaderlessCheck } from './leaderless-check.ts';
import { ReadWriteSearch } from './read-write-search.ts';
import { MissedTime } from './missed-time.ts';
import { Move } from './move.ts';
import { RequestQueue } from './request-queue.ts';
import type { SessionRequest } from './request.ts';
import { SaslLogin } from './sasl-login.ts';
import { SeenZxids } from './seen-zxids.ts';
import { ServerNames } from './server-names.ts';
import type { SessionHandlers, SessionOptions } from './session-options.ts';
import type { SessionParts } from './session-parts.ts';
import { SessionSafety } from './session-safety.ts';
import { SilenceWatch } from './silence-watch.ts';
import { SessionConfirmer } from './confirmer.ts';

/**
 * The state of a client's connection.
 *
 * - `connecting`: there has been no session yet.
 * - `connected`: the session is active.
 * - `readOnly`: connected to a server without a quorum, which serves only reads.
 * - `suspended`: disconnected; the session may still be alive.
 * - `lost`: the session has ended, and the client is requesting a new one.
 * - `closed`: closed by the application, or because authentication failed.
 */
export type ConnectionState =
  'connecting' | 'connected' | 'readOnly' | 'suspended' | 'lost' | 'closed';

/** Maintains a session across reconnects, and replaces it when it expires. */
export class Session {
  state: ConnectionState = 'connecting';
  key: SessionKey = NO_SESSION;
  timeoutMs = 0;
  /** The error that closed the session; undefined if the application closed it. */
  closeReason: Error | undefined;
  readonly queue: RequestQueue;
  readonly confirmer: SessionConfirmer;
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
  readonly #silence: SilenceWatch;
  readonly #leaderless: LeaderlessCheck;
  readonly #safety: SessionSafety;
  /** Kept across sessions, so that reads never go back in time. */
  readonly #zxids = new SeenZxids();
  #connection: Connection | undefined;
  #isExiting = false;
  #paceMsMax: number;

  constructor(options: SessionOptions, watches: WatchRegistry, handlers: SessionHandlers) {
    const { runtime, hosts } = options;
    this.#options = options;
    this.#identities = new Identities(options.auth, options.requestBytesMax);
    this.#handlers = handlers;
    this.#watches = watches;
    this.timeoutMs = options.sessionTimeoutMs;
    this.#paceMsMax = runtime.paceMs ?? Infinity;
    this.#safety = new SessionSafety(new MissedTime(runtime), () =>
      reportsInTicks(this.key, this.#zxids.newest) ? options.tickMs / 2 : 0,
    );
    const onWriteAnswered = (sentMs: number): void => this.#safety.onWriteAnswered(sentMs);
    this.queue = new RequestQueue({ ...options, onWriteAnswered });
    this.confirmer = new SessionConfirmer(runtime, this);
    this.#keepAlive = new KeepAlive(runtime, (target, ms) => this.#onRoundTrip(target, ms));
    this.#hosts = new HostList(hosts, runtime);
    const names = new ServerNames(hosts, runtime, {
      onServers: (servers) => this.#hosts.replace(servers),
      onUnknown: (cause) =>
        handlers.onProblem(new ClientError('connectionLoss', { message: cause.message, cause })),
    });
    this.#connector = new Connector(runtime, this.#hosts, names, (target) => this.#dial(target));
    this.#history = new HistoryCheck(options, this.#hosts, () => this.#onOtherHistory());
    this.#search = new ReadWriteSearch(runtime, this.#hosts);
    this.#login = new SaslLogin(options, (refusal) => this.finish(refusal));
    const parts: SessionParts = {
      ...options,
      watches,
      hosts: this.#hosts,
      queue: this.queue,
      connector: this.#connector,
      keepAlive: this.#keepAlive,
      zxids: this.#zxids,
      leaveFor: (target, reason) => this.#leaveFor(target, reason),
    };
    this.#move = new Move({
      ...parts,
      leave: () => this.#forgetConnection(),
      onLate: (reason) => this.#setState('suspended', reason),
    });
    this.#leaderless = new LeaderlessCheck(parts);
    this.#silence = new SilenceWatch(parts);
  }

  start(): void {
    this.#connector.start();
  }

  /** The currently connected server. */
  get server(): HostPort | undefined {
    return this.state === 'connected' || this.state === 'readOnly'
      ? this.#connection?.target
      : undefined;
  }

  /** Monotonic time before which no server can have expired the session. */
  get safeUntilMs(): number {
    if (this.state === 'closed' || this.#isExiting) return 0;
    const { runtime } = this.#options;
    const assuredMs = runtime.isSessionAssured?.() ? runtime.nowMs() + this.paceMs : -Infinity;
    return Math.max(this.#safety.untilMs, assuredMs);
  }

  /** The timeout of which pings, confirmations and margins are shares. */
  get paceMs(): number {
    return Math.min(this.timeoutMs, this.#paceMsMax);
  }

  /** Takes the pace and the added credentials of another session with the same servers. */
  follow(other: Session): void {
    this.#paceMsMax = other.paceMs;
    const added = other.#identities.all.slice(this.#identities.all.length);
    for (const info of added) this.addAuth(info).catch(() => undefined);
  }

  submit(request: SessionRequest): void {
    if (this.state === 'closed')
      request.failWith('closed', this.closeReason, this.closeReason?.message);
    else if (!request.isSettled) this.queue.submit(request);
  }

  closeBeforeExit(): void {
    this.#isExiting = true;
    this.#connection?.output.send(0, OpCode.closeSession);
    this.#connection?.output.flushBeforeExit();
  }

  /** Drops the connection and continues with another server, if there is one. */
  leaveServer(reason: Error): void {
    this.#connection?.close(reason);
  }

  /** Resolves when a server has accepted all of the client's credentials. */
  proved(): Promise<void> {
    return this.#identities.accepted();
  }

  /** Adds a credential to this and all later connections. Resolves when a server accepts it. */
  addAuth(info: AuthInfo): Promise<void> {
    if (this.state === 'closed') {
      const about = { operation: 'addAuth', cause: this.closeReason };
      return Promise.reject(new ClientError('closed', about));
    }
    const isOpen = this.server !== undefined && !this.#move.isSwitching;
    return this.#identities.add(info, isOpen ? this.#connection?.output : undefined);
  }

  /**
   * Shuts down without notifying the server. Pending requests fail with `closed`, with `reason` as
   * the `cause`.
   */
  finish(reason?: Error): void {
    if (this.state === 'closed') return;
    this.closeReason = reason;
    this.#forgetConnection();
    this.#connector.stop();
    this.#history.stop();
    this.confirmer.stop();
    this.#setState('closed', reason);
    this.queue.failAll('closed', reason);
    this.#identities.onClosed(reason);
    this.#watches.end('closed');
  }

  #dial(target: HostPort): void {
    if (this.#connection !== undefined) violated('one connection at a time');
    const { runtime, replyBytesMax, sessionTimeoutMs, readOnly } = this.#options;
    const shareMs = Math.min(sessionTimeoutMs, this.#paceMsMax) / this.#hosts.targets.length;
    const attemptMs = Math.min(Math.max(shareMs, ATTEMPT_MS_MIN), ATTEMPT_MS_MAX);
    const { key } = this;
    const lastZxidSeen = this.#zxids.newest;
    const handshake = { key, timeoutMs: sessionTimeoutMs, lastZxidSeen, readOnly };
    const connection = new Connection(
      { runtime, target, handshake, replyBytesMax, attemptMs },
      {
        onHandshake: (response) => this.#onHandshake(connection, response),
        onReply: (reader) => this.#onReply(connection, reader),
        onSent: (nowMs) => this.#onSent(nowMs),
        onHeard: () => this.#silence.onHeard(),
        onClosed: (reason, by) => this.#onClosed(connection, reason, by),
      },
    );
    this.#connection = connection;
    this.#silence.start(connection);
  }

  #onSent(nowMs: number): void {
    this.#safety.onSent(nowMs);
    this.#silence.onSent();
  }

  #onHandshake(connection: Connection, response: HandshakeResponse): void {
    if (response.timeoutMs <= 0) {
      if (this.key !== NO_SESSION)
        return this.#lose(sessionExpired(this.key, this.timeoutMs, this.#options.runtime));
      return connection.close(new Error('the server refused a new session'));
    }
    if (response.readOnly && !this.#options.readOnly) {
      return connection.close(new Error('the server is read-only'));
    }
    const { connectedMs, dialledMs, target } = connection;
    this.#connector.onServing(target);
    this.#history.stop();
    this.#onRoundTrip(target, connectedMs - dialledMs);
    this.timeoutMs = response.timeoutMs;
    // A read-only server invents a session that no other server knows.
    if (!response.readOnly) {
      const isNew = this.key === NO_SESSION;
      this.#safety.onOpened(
        connectedMs,
        response.timeoutMs,
        isNew ? 'new' : 'resumed',
        this.paceMs,
      );
      this.key = response.key;
    }
    this.#keepAlive.start(connection, this.paceMs, this.timeoutMs);
    const { sasl } = this.#options;
    const open = (): void => this.#open(connection, response);
    if (sasl === undefined) open();
    else void this.#login.run(connection, sasl, response.timeoutMs, open);
  }

  /** Sends the credentials first, since the rest may need them; then watches, then requests. */
  #open(connection: Connection, { readOnly }: HandshakeResponse): void {
    const { output } = connection;
    this.#identities.presentAll(output);
    const { restoreBytesMax } = this.queue.sizes;
    const { notified } = this.#zxids;
    this.#zxids.onRestoring(sendRestore(output, this.#watches, notified, restoreBytesMax));
    this.queue.onConnected(output);
    const onFound = (): void => connection.close(new Error('a server with a quorum was found'));
    if (readOnly) this.#search.start(onFound);
    this.#silence.onOpen();
    this.#move.start(connection, this.paceMs);
    // During a move the state has stayed `connected`.
    if (readOnly || this.state !== 'connected') this.#setState(readOnly ? 'readOnly' : 'connected');
    this.confirmer.onConnected();
  }

  #onReply(connection: Connection, reader: JuteReader): void {
    const header = readReplyHeader(reader);
    if (header.xid === MOVE_XID) return this.#onAskedToMove(connection, header.error);
    if (header.xid !== SpecialXid.setWatches) this.#zxids.onReply(header);
    this.#deliver(connection, header, reader);
    this.#move.onReply(header.xid);
  }

  #onAskedToMove({ target }: Connection, request: number): void {
    if (request === MoveRequest.noLeader) this.#leaderless.onReported(target);
    else this.#move.onAsked(request);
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
        this.#silence.onRoundTrip(connection.lastHeardMs - (this.queue.oldestSentMs ?? -Infinity));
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

  /** Starts over, because the zxids that this client has seen are no longer valid. */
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
    // Fail the queue first, so that requests made by listeners wait for the next session.
    this.queue.failAll('sessionExpired', reason);
    this.#setState('lost', reason);
    this.#watches.end('lost');
    // A listener may have closed the client.
    if (this.closeReason === undefined && !this.#isClosed()) this.#connector.start();
  }

  #leaveFor(successor: HostPort, reason: Error): void {
    if (this.#connection !== undefined)
      this.#onClosed(this.#connection, reason, 'client', successor);
  }

  #onClosed(connection: Connection, cause: Error, by: ClosedBy, successor?: HostPort): void {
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
    if (successor !== undefined) return this.#connector.onReplaced(target, successor);
    if (!wasServing) {
      this.#history.onFailed(target, isRefusal ? 'refused' : 'unreachable', this.#zxids.newest);
    }
    this.#connector.onClosed(target, problem.tlsFailure === undefined ? 'transient' : 'permanent');
    if (this.#hosts.areAllFatal) this.#handlers.onFatal(problem);
  }

  #forgetConnection(): void {
    this.#keepAlive.stop();
    this.#search.stop();
    this.#login.stop();
    this.#move.stop();
    this.#silence.stop();
    this.#leaderless.stop();
    this.#connection?.abandon();
    this.#connection = undefined;
    this.#zxids.onDisconnected();
  }

  #onRoundTrip(target: HostPort, roundTripMs: number): void {
    this.#hosts.onRoundTrip(target, roundTripMs);
    this.#silence.onRoundTrip(roundTripMs);
  }

  /** A method, because TypeScript does not know that listeners can change the state. */
  #isClosed(): boolean {
    return this.state === 'closed';
  }

  #setState(state: ConnectionState, reason?: Error): void {
    this.state = state;
    this.#handlers.onState(state, reason);
  }
}

/** Describes a closed connection, for logs. */
function connectionLost({ target }: Connection, cause: Error, isRefusal: boolean): ClientError {
  const why = isRefusal
    ? ' without an answer: it has no quorum, too many clients, or outdated data'
    : '';
  const at = target.address === undefined ? '' : ` at ${target.address}`;
  const message = `${target.host}:${target.port}${at}: ${cause.message}${why}`;
  const tlsFailure = cause instanceof TlsError ? cause.failure : undefined;
  return new ClientError('connectionLoss', { message, cause, tlsFailure });
}

/** The error for a session that the servers do not know. */
function sessionExpired(key: SessionKey, timeoutMs: number, { lease }: Runtime): ClientError {
  const message =
    `session ${formatSessionId(key)} expired after ${timeoutMs} ms${lease ? ' or with its lease' : ''}, or the ` +
    "servers' data was deleted; starting a new session";
  return new ClientError('sessionExpired', { message });
}

/** The error for a diverged history. See `HistoryCheck`. */
function otherHistory(): ClientError {
  const message =
    "the servers' data is older than this client has seen (deleted or restored); starting a new session";
  return new ClientError('sessionExpired', { message });
}
