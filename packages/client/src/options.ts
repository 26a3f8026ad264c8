import {
  CALL_OPTIONS,
  type CallOptions,
  kindOf,
  withDefaults,
  type KnownOptions,
} from '@bellwether/basics';
import { checkOptions, throwBadArguments } from './arguments.ts';
import {
  CONNECT_TIMEOUT_MS_DEFAULT,
  FAILOVER_TIMEOUT_MS_DEFAULT,
  REPLY_BYTES_MAX_DEFAULT,
  REQUESTS_MAX_DEFAULT,
  REQUEST_BYTES_MAX_DEFAULT,
  REQUEST_TIMEOUT_MS_DEFAULT,
  SERVER_TICK_MS_DEFAULT,
  SESSION_TIMEOUT_MS_DEFAULT,
  SESSION_TIMEOUT_MS_MAX,
  WATCHES_MAX_DEFAULT,
} from './limits.ts';
import type { Runtime } from './runtime.ts';
import type { TlsSource } from './tls-options.ts';

/** A credential that authenticates the client. */
export interface Credential {
  /** `digest`, or another scheme that the servers support. */
  readonly scheme: string;
  /** For the `digest` scheme: `user:password`. */
  readonly auth: string | Uint8Array;
}

/** Name and password for SASL DIGEST-MD5. */
export interface SaslCredential {
  readonly username: string;
  readonly password: string;
}

/** Client options. All are optional; see `CLIENT_DEFAULTS`. */
export interface ClientOptions {
  /** The requested session timeout; servers apply their own bounds. Default: 10,000 ms. */
  readonly sessionTimeoutMs?: number;
  /**
   * The servers' `tickTime`. It only matters for sessions shorter than two ticks, which ZooKeeper
   * grants if its `minSessionTimeout` was lowered. There, a session must be longer than one tick to
   * hold anything. Default: 2,000 ms, as in ZooKeeper.
   */
  readonly tickMs?: number;
  /**
   * Timeout for requests that do not set their own, including the wait for a connection. `Infinity`
   * disables it. Default: 30,000 ms.
   */
  readonly requestTimeoutMs?: number;
  /** Timeout for `Client.connect`. `Infinity` disables it. Default: 30,000 ms. */
  readonly connectTimeoutMs?: number;
  /**
   * Time within which the client replaces a server that has stopped responding, if another server
   * is serving. Raise it for servers that pause for half a second or more; `Infinity` leaves only
   * the check that the session timeout sets. Default: 1,000 ms.
   *
   * After 150 ms of silence the client pings. After 450 ms it holds back new requests, and asks the
   * other servers with `srvr`. After 700 ms it moves, unless its own server answers on a second
   * connection. An idle client with watches and several servers pings every 350 ms; a thousand of
   * them cost the servers a tenth of a core. These times scale with the option, and grow for a
   * server that is over 80 ms away.
   */
  readonly failoverTimeoutMs?: number;
  /** Allows connecting to a server without a quorum, which serves only reads. Default: false. */
  readonly readOnly?: boolean;
  /** Credentials to send on each connection, before any request. */
  readonly auth?: readonly Credential[];
  /** Credentials for SASL DIGEST-MD5 authentication, which precedes everything else. */
  readonly sasl?: SaslCredential;
  /**
   * Enables TLS: `true`, `node:tls` options (`ca`, `cert`, `key`, ...), or a function that returns
   * the options for each connection. Default: plain TCP.
   */
  readonly tls?: TlsSource;
  /** Maximum pending requests; more are rejected with `tooMany`. Default: 100,000. */
  readonly requestsMax?: number;
  /** Maximum active watches; more are rejected with `tooMany`. Default: 1,000,000. */
  readonly watchesMax?: number;
  /**
   * Maximum request size in bytes, excluding the length prefix; larger requests are rejected with
   * `tooLarge`. Set it to the servers' `jute.maxbuffer`. Default: 1,048,575, as on the servers.
   */
  readonly requestBytesMax?: number;
  /** Maximum reply size in bytes. Default: 1 GiB. */
  readonly replyBytesMax?: number;
  /** Replaces sockets, timers and randomness, for tests and simulations. Default: Node.js's. */
  readonly runtime?: Runtime;
}

/** Default values of `ClientOptions`. */
export const CLIENT_DEFAULTS: Defaults = {
  sessionTimeoutMs: SESSION_TIMEOUT_MS_DEFAULT,
  tickMs: SERVER_TICK_MS_DEFAULT,
  requestTimeoutMs: REQUEST_TIMEOUT_MS_DEFAULT,
  connectTimeoutMs: CONNECT_TIMEOUT_MS_DEFAULT,
  failoverTimeoutMs: FAILOVER_TIMEOUT_MS_DEFAULT,
  readOnly: false,
  auth: [],
  requestsMax: REQUESTS_MAX_DEFAULT,
  watchesMax: WATCHES_MAX_DEFAULT,
  requestBytesMax: REQUEST_BYTES_MAX_DEFAULT,
  replyBytesMax: REPLY_BYTES_MAX_DEFAULT,
};
type Defaults = Required<Omit<ClientOptions, 'sasl' | 'tls' | 'runtime'>>;

/** Options with the defaults applied. */
export type ResolvedOptions = Omit<ClientOptions, keyof Defaults> & Defaults;

/** Options that every request accepts. */
export interface RequestOptions extends CallOptions {}
export const REQUEST_OPTIONS: KnownOptions<RequestOptions> = CALL_OPTIONS;

/** Options of `Client.connect`. */
export type ConnectOptions = ClientOptions & Pick<RequestOptions, 'signal'>;

const CLIENT_OPTIONS: KnownOptions<ClientOptions> = {
  sessionTimeoutMs: 'positive',
  tickMs: 'positive',
  requestTimeoutMs: 'positive',
  connectTimeoutMs: 'positive',
  failoverTimeoutMs: 'positive',
  readOnly: 'flag',
  auth: true,
  sasl: true,
  tls: true,
  requestsMax: 'positive',
  watchesMax: 'positive',
  requestBytesMax: 'positive',
  replyBytesMax: 'positive',
  runtime: true,
};
export const CONNECT_OPTIONS: KnownOptions<ConnectOptions> = {
  ...CLIENT_OPTIONS,
  signal: 'signal',
};

/** Applies the defaults. Throws `badArguments` for unknown options and invalid values. */
export function resolveOptions(options: ClientOptions): ResolvedOptions {
  checkOptions(options, CLIENT_OPTIONS);
  const settled = withDefaults(CLIENT_DEFAULTS, options);
  checkCredentials(settled);
  const sessionTimeoutMs = Math.min(settled.sessionTimeoutMs, SESSION_TIMEOUT_MS_MAX);
  return { ...settled, sessionTimeoutMs };
}

/** The error messages never include a secret. */
function checkCredentials({ auth, sasl }: ResolvedOptions): void {
  if (!Array.isArray(auth)) {
    throwBadArguments(
      `auth is ${kindOf(auth)}, not a list: [{ scheme: 'digest', auth: 'user:password' }]`,
    );
  }
  for (const credential of auth) checkCredential(credential);
  if (sasl === undefined) return;
  checkOptions(sasl, { username: true, password: true } satisfies KnownOptions<SaslCredential>);
  if (typeof sasl.username === 'string' && typeof sasl.password === 'string') return;
  throwBadArguments('sasl must be { username, password }, both strings');
}

/** Throws `badArguments` unless the credential has a valid `scheme` and `auth`. */
export function checkCredential(credential: Credential): void {
  checkOptions(credential, { scheme: true, auth: true } satisfies KnownOptions<Credential>);
  const { scheme, auth } = credential;
  const isProof = typeof auth === 'string' || ArrayBuffer.isView(auth);
  if (typeof scheme === 'string' && isProof) return;
  throwBadArguments("a credential must be like { scheme: 'digest', auth: 'user:password' }");
}
