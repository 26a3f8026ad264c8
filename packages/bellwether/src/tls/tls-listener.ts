import { constants, type X509Certificate } from 'node:crypto';
import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import {
  certificateOf,
  contextOptions,
  datedCertificate,
  type DatedCertificate,
  describeHandshakeFailure,
  type KeyMaterial,
  detectTls,
  noCertificate,
  overdueMs,
  refusalOfCertificate,
  TlsAcceptor,
} from '@bellwether/basics';
import { plainAddress } from '../common/addresses.ts';
import type { TlsConfig } from './security-config.ts';

/**
 * The outcomes of an incoming connection. At most one is called; none if the client disconnects.
 */
export interface ConnectionHandlers {
  readonly onPlain: (socket: Socket) => void;
  /** @param certificate the DER bytes of the client's certificate, if it presented one */
  readonly onSecure: (socket: TLSSocket, certificate: Buffer | undefined) => void;
  /** The connection was rejected; the reason includes the remedy. */
  readonly onRefused: (reason: string) => void;
}

/** A handshake takes milliseconds; a slower client only occupies a connection. */
const HANDSHAKE_MS_MAX = 10_000;

/** OpenSSL's error when a required certificate is missing. */
const NO_CERTIFICATE = 'ERR_SSL_PEER_DID_NOT_RETURN_A_CERTIFICATE';
const BARE_KEPT = 1_000;

/** The lenient acceptor lets us log a reason. The strict one sends a TLS alert to the client. */
interface Acceptors {
  readonly lenient: TlsAcceptor;
  readonly strict: TlsAcceptor;
}

/**
 * Accepts TLS or plaintext connections, as the port allows, and verifies client certificates.
 *
 * Node.js is configured to accept every certificate, so that the reason for a rejection can be
 * logged. It then omits the alert that tells a client to present one, so a client that returns
 * without a certificate gets the strict acceptor.
 */
export class TlsListener {
  readonly overdueClients = new OverdueClients();
  readonly #config: TlsConfig;
  #acceptors: Acceptors;
  /** Addresses of clients that presented no certificate. */
  readonly #bare = new Set<string>();

  constructor(config: TlsConfig, material: KeyMaterial) {
    this.#config = config;
    this.#acceptors = this.#acceptorsFor(material);
  }

  /** Applies to new connections only. */
  renew(material: KeyMaterial): void {
    this.#acceptors = this.#acceptorsFor(material);
  }

  /** @param accept the protocols that the port allows; the first byte shows which one is used */
  open(socket: Socket, accept: 'tls' | 'both', handlers: ConnectionHandlers): void {
    const deadline = setTimeout(() => socket.destroy(), HANDSHAKE_MS_MAX);
    socket.once('close', () => clearTimeout(deadline));
    // A caller that hangs up without sending anything is not reported.
    socket.on('error', () => undefined);
    const withDeadline = {
      ...handlers,
      onSecure: (secure: TLSSocket, certificate: Buffer | undefined): void => {
        clearTimeout(deadline);
        handlers.onSecure(secure, certificate);
      },
    };
    detectTls(socket, (speech) => {
      if (speech === 'tls') return this.#shakeHands(socket, withDeadline);
      clearTimeout(deadline);
      if (accept === 'both') handlers.onPlain(socket);
      else refuse(socket, 'the client uses plaintext, but this port accepts only TLS', handlers);
    });
  }

  #shakeHands(socket: Socket, handlers: ConnectionHandlers): void {
    const { remoteAddress: address = '' } = socket;
    const { lenient, strict } = this.#acceptors;
    const acceptor = this.#bare.delete(address) ? strict : lenient;
    acceptor.accept(socket, {
      onSecure: (secure) => {
        const certificate = certificateOf(secure);
        const refusal = this.#refusalOf(secure, certificate);
        if (refusal !== undefined && certificate === undefined) this.#remember(address);
        if (refusal !== undefined) return refuse(secure, refusal, handlers);
        if (certificate) this.overdueClients.onConnected(certificate, plainAddress(address));
        handlers.onSecure(secure, certificate?.raw);
      },
      onFailed: (error) => {
        const isBare = (error as NodeJS.ErrnoException).code === NO_CERTIFICATE;
        if (isBare) this.#remember(address);
        const reason = isBare ? noCertificate('the client') : describeHandshakeFailure(error);
        if (reason !== undefined) handlers.onRefused(reason);
      },
    });
  }

  /** As in Java, an untrusted certificate is rejected even if certificates are optional. */
  #refusalOf(socket: TLSSocket, certificate: ReturnType<typeof certificateOf>): string | undefined {
    const { callers } = this.#config;
    if (callers === 'none' || (callers === 'want' && certificate === undefined)) return undefined;
    return refusalOfCertificate(socket, certificate, 'the client');
  }

  #remember(address: string): void {
    if (this.#bare.size >= BARE_KEPT) this.#bare.clear();
    this.#bare.add(address);
  }

  #acceptorsFor(material: KeyMaterial): Acceptors {
    const { callers, ciphers } = this.#config;
    const options = {
      ...contextOptions(material),
      ciphers,
      minVersion: 'TLSv1.2',
      maxVersion: 'TLSv1.3',
      requestCert: callers !== 'none',
      // A resumed session skips the verification of the client's certificate, which may have expired.
      secureOptions: callers === 'none' ? 0 : constants.SSL_OP_NO_TICKET,
    } as const;
    return {
      lenient: new TlsAcceptor({ ...options, rejectUnauthorized: false }),
      strict: new TlsAcceptor({ ...options, rejectUnauthorized: callers === 'need' }),
    };
  }
}

function refuse(socket: Socket, reason: string, { onRefused }: ConnectionHandlers): void {
  socket.on('error', () => undefined);
  socket.resume();
  socket.end();
  onRefused(reason);
}

/** Each subject becomes a metric series. */
const SUBJECTS_MAX = 100;

/**
 * The certificates with which clients have connected although their renewal was overdue. A subject
 * is forgotten when it connects with a renewed certificate, or when that certificate has expired:
 * the client may be gone, and the log reports a refused handshake.
 */
class OverdueClients {
  readonly #bySubject = new Map<string, DatedCertificate>();

  get certificates(): readonly DatedCertificate[] {
    const nowMs = Date.now();
    for (const [subject, { endMs }] of this.#bySubject) {
      if (endMs <= nowMs) this.#bySubject.delete(subject);
    }
    return [...this.#bySubject.values()];
  }

  onConnected(certificate: X509Certificate, address: string): void {
    const dated = datedCertificate('client', certificate, address);
    this.#bySubject.delete(dated.subject);
    if (overdueMs(dated) > Date.now() || this.#bySubject.size >= SUBJECTS_MAX) return;
    this.#bySubject.set(dated.subject, dated);
  }
}
