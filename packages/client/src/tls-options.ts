import { createSecureContext, type ConnectionOptions } from 'node:tls';
import { closest, kindOf, withNodeRules } from '@bellwether/basics';
import { ClientError } from './errors.ts';
import { throwBadArguments } from './arguments.ts';
import { TlsSessions } from './tls-sessions.ts';

/**
 * Options of `node:tls`: `ca`, `cert`, `key`, `passphrase`, `servername`, ...
 *
 * `ca` may be an intermediate CA, unless `crl` is set, which needs a list of each CA in the
 * server's chain. The certificates in `cert` may be in any order. A TLS session is resumed while
 * the options are unchanged and nothing in it has expired; Bellwether allows that only on ports
 * that request no client certificate.
 */
export type TlsOptions = Omit<ConnectionOptions, 'host' | 'port' | 'socket' | 'path' | 'lookup'>;

/**
 * A client's TLS setting. `true` trusts the public CAs, an object gives options, and `false` means
 * plain TCP. A function is called before each connection, so that certificates can be renewed while
 * the client runs.
 */
export type TlsSource = boolean | TlsOptions | (() => TlsOptions | Promise<TlsOptions>);

/** TLS options with parsed keys and certificates, and the sessions established with them. */
export interface ReadyTls {
  readonly options: TlsOptions;
  /** Indicates whether a client certificate is configured. */
  readonly certificate: 'present' | 'absent';
  readonly sessions: TlsSessions;
  /** Servers that have replied, whose later failures are therefore not caused by TLS. */
  readonly answered: Set<string>;
}

/** One client's TLS options, parsed again only when they change. */
export class TlsSettings {
  readonly #source: Exclude<TlsSource, false>;
  #given: TlsOptions | undefined;
  #ready: ReadyTls | undefined;

  /** Throws `badArguments` for invalid keys or certificates, before any connection is attempted. */
  constructor(source: Exclude<TlsSource, false>) {
    this.#source = source;
    if (typeof source !== 'function') this.#read(source === true ? {} : source);
  }

  /** Returns the options for the next connection. Rejects if the source function fails. */
  next(): ReadyTls | Promise<ReadyTls> {
    const source = this.#source;
    return typeof source === 'function' ? this.#ask(source) : this.#ready!;
  }

  async #ask(source: () => TlsOptions | Promise<TlsOptions>): Promise<ReadyTls> {
    return this.#read(await source());
  }

  /** New options get a new session cache, so sessions of an old certificate are not resumed. */
  #read(given: TlsOptions): ReadyTls {
    if (typeof given !== 'object' || given === null) {
      throwBadArguments(`tls is ${kindOf(given)}: expected { ca, cert, key } or a function`);
    }
    if (this.#ready !== undefined && isSame(given, this.#given)) return this.#ready;
    const { cert, pfx, secureContext } = given;
    const certificate = (cert ?? pfx ?? secureContext) === undefined ? 'absent' : 'present';
    const options = withContext(given);
    const known = { sessions: new TlsSessions(given), answered: new Set<string>() };
    const ready = { options, certificate, ...known } as const;
    this.#given = { ...given };
    this.#ready = ready;
    return ready;
  }
}

function withContext(tls: TlsOptions): TlsOptions {
  checkTlsNames(tls);
  checkAuthorities(tls.ca);
  try {
    return {
      ...tls,
      secureContext: tls.secureContext ?? createSecureContext(withNodeRules(tls)),
    };
  } catch (cause) {
    const message = `invalid TLS options: ${(cause as Error).message}`;
    throw new ClientError('badArguments', { message, cause });
  }
}

/** `node:tls` silently ignores a `ca` that is not a certificate, such as a file name. */
function checkAuthorities(ca: TlsOptions['ca']): void {
  for (const one of ca === undefined ? [] : [ca].flat()) {
    if (String(one).includes('-----BEGIN ')) continue;
    throwBadArguments('tls.ca is not a PEM certificate: pass its contents, not a path');
  }
}

/** Compares by content, because re-reading a file yields a new buffer with the same bytes. */
function isSame(one: unknown, other: unknown): boolean {
  if (Object.is(one, other)) return true;
  if (one instanceof Uint8Array) return other instanceof Uint8Array && !Buffer.compare(one, other);
  if (!isPlain(one) || !isPlain(other)) return false;
  const names = Object.keys(one);
  return (
    names.length === Object.keys(other).length &&
    names.every((name) => name in other && isSame(one[name], other[name]))
  );
}

function isPlain(value: unknown): value is Readonly<Record<string, unknown>> {
  if (typeof value !== 'object' || value === null) return false;
  return Array.isArray(value) || Object.getPrototypeOf(value) === Object.prototype;
}

/** The options of `tls.connect`, including those that it passes to its context and socket. */
const NAMES: readonly string[] = `
  ca cert key passphrase pfx crl servername checkServerIdentity rejectUnauthorized secureContext
  ciphers minVersion maxVersion secureProtocol secureOptions sigalgs ecdhCurve dhparam minDHSize
  honorCipherOrder allowPartialTrustChain clientCertEngine privateKeyEngine privateKeyIdentifier
  session sessionIdContext sessionTimeout ticketKeys pskCallback requestCert requestOCSP enableTrace
  ALPNProtocols ALPNCallback SNICallback certificateCompression host port path socket lookup family
  hints timeout signal localAddress localPort keepAlive keepAliveInitialDelay noDelay allowHalfOpen
  highWaterMark onread blockList autoSelectFamily autoSelectFamilyAttemptTimeout
`
  .trim()
  .split(/\s+/);

/** `node:tls` ignores unknown options: a typo such as `CA` would make it trust the public CAs. */
function checkTlsNames(given: object): void {
  const name = Object.keys(given).find((each) => !NAMES.includes(each));
  if (name === undefined) return;
  const meant = closest(name, NAMES);
  const hint = meant === undefined ? 'see the node:tls options' : `did you mean "${meant}"?`;
  throwBadArguments(`unknown option "${name}" in tls: ${hint}`);
}
