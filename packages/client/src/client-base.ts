import { EventEmitter } from 'node:events';
import { NO_OPTIONS, rethrowLater, type OptionRule } from '@bellwether/basics';
import type { Stat } from '@bellwether/protocol';
import { callSafely } from './call-safely.ts';
import { parseServers, type HostPort, type Servers } from './connect-string.ts';
import { ClientError, isClientError } from './errors.ts';
import { checkOptions } from './arguments.ts';
import { CLOSE_MS_MAX } from './limits.ts';
import { NodeRuntime } from './node-runtime.ts';
import { closeSessionOperation } from './operations/catalogue.ts';
import {
  checkCredential,
  REQUEST_OPTIONS,
  resolveOptions,
  type ClientOptions,
  type Credential,
  type RequestOptions,
  type ResolvedOptions,
} from './options.ts';
import { Chroot } from './paths.ts';
import { withDeadline } from './deadline.ts';
import type { Runtime } from './runtime.ts';
import { formatSessionId } from './session/handshake.ts';
import { Request, submitOwn, type RequestSubject } from './session/request.ts';
import type { AuthInfo } from './session/identities.ts';
import { Session, type ConnectionState } from './session/session.ts';
import { WatchRegistry } from './watches/registry.ts';

/** Events of a client. An error thrown by a listener becomes an uncaught exception. */
export interface ClientEvents {
  /** A new session was established: the first one, or one after `lost`. */
  connected: [];
  /** Connected to a server without a quorum, which serves only reads. Requires `readOnly`. */
  readOnly: [];
  /** The connection is down; the session may still be alive. A hold's `signal` aborts in time. */
  suspended: [reason: Error | undefined];
  /** The same session has reconnected; its watches and ephemeral znodes are intact. */
  reconnected: [];
  /**
   * The session has ended, along with its ephemeral znodes and one-shot watches. The client is
   * already requesting a new one.
   */
  lost: [reason: Error | undefined];
  /** The client is closed. `reason` is undefined if the application closed it. */
  closed: [reason: Error | undefined];
  /** Emitted with each of the events above. */
  state: [state: ConnectionState];
  /** An error that the client recovers from automatically. Useful for logging. */
  problem: [error: Error];
}

/** Base class of `Client`: manages the connection and the session. */
export abstract class ClientBase extends EventEmitter<ClientEvents> {
  /** Clock, timers and randomness, for use by recipes. */
  readonly runtime: Runtime;
  protected readonly chroot: Chroot;
  protected readonly session: Session;
  protected readonly watches: WatchRegistry;
  readonly #options: ResolvedOptions;
  #lastProblem: Error | undefined;
  /** Callers waiting for a session, to be rejected if connecting fails permanently. */
  readonly #connecting = new Set<(problem: ClientError) => void>();
  #closing: Promise<void> | undefined;
  #sessionNumber = 1;
  #sessionOfLastConnect = '';
  #formatted: { readonly key: object; readonly id: string } | undefined;

  /**
   * Connects in the background; requests wait until the client is connected. Throws `badArguments`
   * for invalid servers or unknown options.
   *
   * @param servers `host:port,host:port/chroot`, or a list of hosts
   */
  constructor(servers: Servers, options: ClientOptions = NO_OPTIONS) {
    super();
    this.setMaxListeners(0);
    const { hosts, chroot } = parseServers(servers);
    this.#options = resolveOptions(options);
    this.runtime = options.runtime ?? new NodeRuntime(options.tls);
    this.chroot = new Chroot(chroot);
    this.watches = new WatchRegistry(this.chroot, this.#options.watchesMax, (outside) =>
      this.onCancelled(outside),
    );
    const sessionOptions = {
      ...this.#options,
      runtime: this.runtime,
      hosts,
      chroot: this.chroot,
      auth: this.#options.auth.map(toAuthInfo),
      sasl: options.sasl,
    };
    this.session = new Session(sessionOptions, this.watches, {
      onState: (state, reason) => this.#onState(state, reason),
      onProblem: (problem) => {
        this.#lastProblem = problem;
        this.#notify('problem', problem);
      },
      onFatal: (problem) => {
        for (const giveUp of this.#connecting) giveUp(problem);
      },
    });
    this.session.start();
  }

  /** The current connection state. */
  get state(): ConnectionState {
    return this.session.state;
  }

  /** The server that the client is connected to, if any. */
  get server(): HostPort | undefined {
    return this.session.server;
  }

  /** The session id as ZooKeeper logs it; `0x0` if there is no session. */
  get sessionId(): string {
    const { key } = this.session;
    if (this.#formatted?.key !== key) this.#formatted = { key, id: formatSessionId(key) };
    return this.#formatted.id;
  }

  /** The negotiated session timeout, or the requested one until a server has replied. */
  get sessionTimeoutMs(): number {
    return this.session.timeoutMs;
  }

  /**
   * Counts this client's sessions, starting at 1, and increases when a session is lost. Requests
   * made after the increase run in the new session; requests made before it never do.
   */
  get sessionNumber(): number {
    return this.#sessionNumber;
  }

  /**
   * The time, on the `runtime.nowMs` clock, before which no server can have expired the session.
   * This holds despite process pauses and network or server failures, provided that clocks run at
   * about the same rate. Only a reply backed by a quorum, such as to a write, advances it.
   */
  get sessionSafeUntilMs(): number {
    return this.session.safeUntilMs;
  }

  /** Confirms with a quorum that the session is alive, by sending a no-op write. */
  confirmSession(options: RequestOptions = NO_OPTIONS): Promise<void> {
    return withDeadline(this.runtime, options, () => this.session.confirmer.confirm());
  }

  /**
   * Confirms the session periodically, so that `sessionSafeUntilMs` stays in the future while a
   * quorum responds. Returns a function that stops the confirmations.
   */
  keepSessionConfirmed(): () => void {
    return this.session.confirmer.keep();
  }

  /** Number of requests that are queued or in flight. */
  get pendingRequests(): number {
    return this.session.queue.length;
  }

  /** Number of active watches of all kinds. */
  get watchCount(): number {
    return this.watches.count;
  }

  /** Returns true if the stat belongs to an ephemeral znode of the current session. */
  owns({ ephemeralOwnerHigh, ephemeralOwnerLow }: Stat): boolean {
    const { idHigh, idLow } = this.session.key;
    const isNone = idHigh === 0 && idLow === 0;
    return !isNone && ephemeralOwnerHigh === idHigh && ephemeralOwnerLow === idLow;
  }

  /**
   * Resolves once there is a session and the servers have accepted the client's credentials.
   * Rejects with `cannotConnect`, `closed` or `aborted`. A failed login rejects with `closed`,
   * whose `cause` has the code `authFailed`.
   *
   * Keeps trying for `connectTimeoutMs`, but gives up early if every server has failed with a
   * permanent error; `tlsFailure` then gives the reason.
   */
  async connected(options: RequestOptions = NO_OPTIONS): Promise<void> {
    checkOptions(options, REQUEST_OPTIONS);
    const waitOptions = {
      ...options,
      timeoutMs: options.timeoutMs ?? this.#options.connectTimeoutMs,
    };
    try {
      await withDeadline(this.runtime, waitOptions, async (ended) => {
        await this.#whenConnected(ended);
        await this.session.proved();
      });
    } catch (error) {
      // Servers close the session when authentication fails.
      if (isClientError(error, 'authFailed')) throw closedBecause(error);
      throw isClientError(error, 'operationTimeout') ? connectTimedOut(this.#lastProblem) : error;
    }
  }

  /**
   * Adds a credential to this connection and all later ones; subsequent requests use it. Resolves
   * when a server accepts it. If the server rejects it, the session and the client are closed.
   */
  addAuth(
    scheme: string,
    auth: string | Uint8Array,
    options: RequestOptions = NO_OPTIONS,
  ): Promise<void> {
    return this.send(() => {
      checkCredential({ scheme, auth });
      checkOptions(options, REQUEST_OPTIONS);
      const adding = this.session.addAuth(toAuthInfo({ scheme, auth }));
      // Awaiting the result is optional: later requests report the rejection too.
      adding.catch(() => undefined);
      const timeoutMs = options.timeoutMs ?? this.#options.requestTimeoutMs;
      const accepted = withDeadline(this.runtime, { ...options, timeoutMs }, () => adding);
      accepted.catch(() => undefined);
      return accepted;
    });
  }

  /**
   * Ends the session, which deletes its ephemeral znodes immediately. Earlier requests complete
   * first, unless no server responds within 2 seconds. Never rejects; the process can then exit.
   */
  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** @internal Sends the requests made so far and ends the session, while the process exits. */
  closeBeforeExit(): void {
    this.session.closeBeforeExit();
  }

  /**
   * @internal With a server in this process, the writes that `send` makes at once get their outcomes
   * even if the connection is lost. The session may have ended by then, so this is not for holds.
   */
  outlasting<Result>(send: () => Result): Result {
    return this.session.queue.acceptingLateReplies(send);
  }

  /** @internal For a new client with a longer timeout: it keeps in touch as often as `other`. */
  follow(other: this): void {
    this.session.follow(other.session);
  }

  /** @internal The session timeout, or the shorter one at whose pace this client keeps in touch. */
  get paceMs(): number {
    return this.session.paceMs;
  }

  /** Turns a synchronous throw, such as for bad arguments, into a rejection. */
  protected send<Result>(submit: () => Promise<Result>): Promise<Result> {
    try {
      return submit();
    } catch (error) {
      return Promise.reject(error);
    }
  }

  /**
   * Submits a request. Every operation goes through this method.
   *
   * @param known the options that the operation accepts
   */
  protected request<Query, Result>(
    subject: RequestSubject<Query, Result>,
    options: RequestOptions,
    known: Readonly<Record<string, OptionRule>> = REQUEST_OPTIONS,
  ): Promise<Result> {
    const result = new Promise<Result>((resolve, reject) => {
      checkOptions(options, known);
      const { signal, timeoutMs } = options;
      const limitMs = timeoutMs ?? this.#options.requestTimeoutMs;
      const deadlineMs = this.runtime.nowMs() + limitMs;
      const request = new Request(subject, deadlineMs, signal, resolve, reject);
      if (this.#closing === undefined) this.session.submit(request);
      else request.failWith('closed');
    });
    const isOpen = this.#closing === undefined && this.state !== 'closed';
    return isOpen ? result : result.catch(rethrowLater);
  }

  /** Called when a watch that is registered on the server has been cancelled locally. */
  protected abstract onCancelled(outside: string): void;

  async #close(): Promise<void> {
    const hasSession = this.state !== 'closed' && this.state !== 'connecting';
    if (hasSession) await this.#closeSession();
    this.session.finish();
  }

  #closeSession(): Promise<void> {
    const deadlineMs = this.runtime.nowMs() + CLOSE_MS_MAX;
    return submitOwn(this.session, closeSessionOperation, null, deadlineMs).catch(() => undefined);
  }

  #onState(state: ConnectionState, reason: Error | undefined): void {
    if (state === 'lost') this.#sessionNumber++;
    if (state === 'connected') this.#onConnected();
    else if (state === 'readOnly') this.#notify(state);
    else if (state !== 'connecting') this.#notify(state, reason);
    this.#notify('state', state);
  }

  #onConnected(): void {
    const { sessionId } = this;
    const isSame = sessionId === this.#sessionOfLastConnect;
    this.#sessionOfLastConnect = sessionId;
    this.#notify(isSame ? 'reconnected' : 'connected');
  }

  #notify<Name extends keyof ClientEvents>(name: Name, ...args: ClientEvents[Name]): void {
    for (const listener of this.rawListeners(name)) {
      callSafely(() => {
        (listener as (...args: ClientEvents[Name]) => void).apply(this, args);
      });
    }
  }

  #whenConnected(ended: AbortSignal): Promise<void> {
    return new Promise((resolve, reject) => {
      const end = (): void => {
        this.off('state', check);
        this.#connecting.delete(giveUp);
      };
      const check = (): void => {
        const isThere = this.state === 'connected' || this.state === 'readOnly';
        if (!isThere && this.state !== 'closed') return;
        end();
        if (isThere) resolve();
        else reject(closedBecause(this.session.closeReason));
      };
      const giveUp = (problem: ClientError): void => {
        end();
        reject(cannotConnect(problem));
      };
      this.on('state', check);
      this.#connecting.add(giveUp);
      ended.addEventListener('abort', end, { once: true });
      check();
    });
  }
}

function toAuthInfo({ scheme, auth }: Credential): AuthInfo {
  return { scheme, auth: typeof auth === 'string' ? Buffer.from(auth) : auth };
}

/** The error for a call that waits for a session on a closed client. */
function closedBecause(reason: Error | undefined): ClientError {
  return new ClientError('closed', { cause: reason, why: reason?.message });
}

/** @param last the error of the last attempt */
function connectTimedOut(last: Error | undefined): ClientError {
  const message = `timed out connecting${last === undefined ? '' : `: ${last.message}`}`;
  return new ClientError('cannotConnect', { message, cause: last });
}

/** The error for a permanent failure, where retrying cannot help. */
function cannotConnect(cause: ClientError): ClientError {
  const { message, tlsFailure } = cause;
  return new ClientError('cannotConnect', { message, tlsFailure, cause });
}
