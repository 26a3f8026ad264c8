import { createSecureContext, type ConnectionOptions } from 'node:tls';
import { kindOf, trustingIntermediates } from '@bellwether/basics';
import { ClientError } from './errors.ts';
import { refuse } from './given.ts';
import { checkTlsNames } from './tls-names.ts';
import { TlsSessions } from './tls-sessions.ts';

/** TLS as `node:tls` takes it: `ca`, `cert`, `key`, `passphrase`, `servername`, ... */
export type TlsOptions = Omit<ConnectionOptions, 'host' | 'port' | 'socket' | 'path' | 'lookup'>;

/**
 * How a client speaks TLS: `true` with the public authorities, or with options. A function is asked for
 * them before each connection, so that a certificate can be renewed while the client lives. `false` is
 * plain TCP.
 */
export type TlsSource = boolean | TlsOptions | (() => TlsOptions | Promise<TlsOptions>);

/** Options whose keys and certificates are read, and the sessions that were opened with them. */
export interface ReadyTls {
  readonly options: TlsOptions;
  /** Whether the client can show one. */
  readonly certificate: 'present' | 'absent';
  /** Undefined with revocation lists, which a resumed session would not be checked against. */
  readonly sessions: TlsSessions | undefined;
  /** Servers that have answered: what they do later is not for reasons of TLS. */
  readonly answered: Set<string>;
}

/** The options of one client, read again only when they have changed. */
export class TlsSettings {
  readonly #source: Exclude<TlsSource, false>;
  #given: TlsOptions | undefined;
  #ready: ReadyTls | undefined;

  /** Throws `badArguments` for keys and certificates that are none, before anybody dials. */
  constructor(source: Exclude<TlsSource, false>) {
    this.#source = source;
    if (typeof source !== 'function') this.#read(source === true ? {} : source);
  }

  /** For the next connection. A function's mistakes reject, and the next connection asks it again. */
  next(): ReadyTls | Promise<ReadyTls> {
    const source = this.#source;
    return typeof source === 'function' ? this.#ask(source) : this.#ready!;
  }

  async #ask(source: () => TlsOptions | Promise<TlsOptions>): Promise<ReadyTls> {
    return this.#read(await source());
  }

  /** What was opened with a former certificate is not resumed with a new one. */
  #read(given: TlsOptions): ReadyTls {
    if (typeof given !== 'object' || given === null) {
      refuse(`tls is ${kindOf(given)}: it must be like { ca, cert, key }, or a function for that`);
    }
    if (this.#ready !== undefined && isSame(given, this.#given)) return this.#ready;
    const { cert, pfx, secureContext } = given;
    const certificate = (cert ?? pfx ?? secureContext) === undefined ? 'absent' : 'present';
    const options = withContext(given);
    const known = {
      sessions: given.crl === undefined ? new TlsSessions() : undefined,
      answered: new Set<string>(),
    };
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
      secureContext: tls.secureContext ?? createSecureContext(trustingIntermediates(tls)),
    };
  } catch (cause) {
    const message = `the options for TLS are refused: ${(cause as Error).message}`;
    throw new ClientError('badArguments', { message, cause });
  }
}

/** `node:tls` passes over what is no certificate, such as the name of a file. */
function checkAuthorities(ca: TlsOptions['ca']): void {
  for (const one of ca === undefined ? [] : [ca].flat()) {
    if (String(one).includes('-----BEGIN ')) continue;
    refuse('ca in tls has no certificate in PEM: give its text, not a path');
  }
}

/** By contents: whoever reads files anew has other buffers with the same in them. */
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
