import { constants } from 'node:crypto';
import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import {
  certificateOf,
  contextOptions,
  handshakeMistake,
  type KeyMaterial,
  listenForSpeech,
  noCertificate,
  refusalOfCertificate,
  TlsAcceptor,
} from '@bellwether/basics';
import { plainAddress } from '../common/addresses.ts';
import { OverdueClients } from './overdue-clients.ts';
import type { TlsConfig } from './security-config.ts';

/** What becomes of somebody who connects: one of them, or nothing when it hangs up. */
export interface OnVisitor {
  readonly onPlain: (socket: Socket) => void;
  /** @param subject the DER bytes of the certificate that it has shown; undefined: none */
  readonly onSecure: (socket: TLSSocket, certificate: Buffer | undefined) => void;
  /** It is turned away; the reason says what to change. */
  readonly onRefused: (reason: string) => void;
}

/** A handshake takes some milliseconds; a slower caller only keeps the place. */
const HANDSHAKE_MS_MAX = 10_000;

/** What OpenSSL says when a certificate is needed and none is shown. */
const NO_CERTIFICATE = 'ERR_SSL_PEER_DID_NOT_RETURN_A_CERTIFICATE';
const BARE_KEPT = 1_000;

/** Two ways of refusing: one that knows why, and one that tells the client where it shows no certificate. */
interface Acceptors {
  readonly lenient: TlsAcceptor;
  readonly strict: TlsAcceptor;
}

/**
 * Lets those in who speak as a port wants it, by TLS or in clear, and judges the certificates that they show.
 * Node.js is told to let every certificate pass, so that the reason of a refusal is known in words. Then it does
 * not send the alert by which clients learn that they need one; whoever comes back without one gets that.
 */
export class TlsListener {
  readonly overdueClients = new OverdueClients();
  readonly #config: TlsConfig;
  #acceptors: Acceptors;
  /** Addresses whose clients showed no certificate. */
  readonly #bare = new Set<string>();

  constructor(config: TlsConfig, material: KeyMaterial) {
    this.#config = config;
    this.#acceptors = this.#acceptorsFor(material);
  }

  /** For those who come from now on. */
  renew(material: KeyMaterial): void {
    this.#acceptors = this.#acceptorsFor(material);
  }

  /** @param accept what the port takes; told by the first byte */
  open(socket: Socket, accept: 'tls' | 'both', visitor: OnVisitor): void {
    const deadline = setTimeout(() => socket.destroy(), HANDSHAKE_MS_MAX);
    socket.once('close', () => clearTimeout(deadline));
    // A caller that hangs up without sending anything is not reported.
    socket.on('error', () => undefined);
    const letIn = {
      ...visitor,
      onSecure: (secure: TLSSocket, certificate: Buffer | undefined): void => {
        clearTimeout(deadline);
        visitor.onSecure(secure, certificate);
      },
    };
    listenForSpeech(socket, (speech) => {
      if (speech === 'tls') return this.#shakeHands(socket, letIn);
      clearTimeout(deadline);
      if (accept === 'both') visitor.onPlain(socket);
      else refuse(socket, 'it speaks in clear, and this port takes TLS only', visitor);
    });
  }

  #shakeHands(socket: Socket, visitor: OnVisitor): void {
    const { remoteAddress: address = '' } = socket;
    const { lenient, strict } = this.#acceptors;
    const acceptor = this.#bare.delete(address) ? strict : lenient;
    acceptor.accept(socket, {
      onSecure: (secure) => {
        const certificate = certificateOf(secure);
        const refusal = this.#refusalOf(secure, certificate);
        if (refusal !== undefined && certificate === undefined) this.#remember(address);
        if (refusal !== undefined) return refuse(secure, refusal, visitor);
        if (certificate) this.overdueClients.onConnected(certificate, plainAddress(address));
        visitor.onSecure(secure, certificate?.raw);
      },
      onFailed: (error) => {
        const isBare = (error as NodeJS.ErrnoException).code === NO_CERTIFICATE;
        if (isBare) this.#remember(address);
        const reason = isBare ? noCertificate('the client') : handshakeMistake(error);
        if (reason !== undefined) visitor.onRefused(reason);
      },
    });
  }

  /** A certificate that is not trusted is refused where none is needed too, as in Java. */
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

function refuse(socket: Socket, reason: string, { onRefused }: OnVisitor): void {
  socket.on('error', () => undefined);
  socket.resume();
  socket.end();
  onRefused(reason);
}
