import type { Socket, TcpNetConnectOpts } from 'node:net';
import { connect, createSecureContext, type SecureContext, type TLSSocket } from 'node:tls';
import {
  describeDialFailure,
  certificateOf,
  describeHandshakeFailure,
  detectTls,
  refusalOfCertificate,
  TlsAcceptor,
  type Given,
  type KeyMaterial,
  type WireSecurity,
} from '@bellwether/basics';
import { assert } from '../assert.ts';
import { ClusterError } from '../errors.ts';
import { ownCertificate, peerContext } from './key-material.ts';
import { refusalAsPeer, type KnownHosts, type PeerRules } from './peer-identity.ts';
import type { PeerTls } from './peer-tls.ts';
import type { RemotePeer } from './remote-peer.ts';
import { ByteWriter } from '../wire/bytes.ts';
import { writeFrame } from '../wire/frame.ts';
import { writeRefusal } from '../wire/handshake.ts';

/** Callbacks for an outgoing connection. Exactly one is called. */
export interface OnCalling {
  /** The dialled node's certificate is valid. */
  readonly onReady: () => void;
  readonly onFailed: (error: Error) => void;
}

/** Callbacks for an incoming connection. One is called, or none if the caller hangs up. */
export interface OnCalled {
  /** The connection is accepted. */
  readonly onReady: (socket: Socket) => void;
  /** The connection is refused. The caller was sent the reason, if it can understand it. */
  readonly onRefused: (reason: string) => void;
}

/** The objects built from one set of certificates. */
interface InUse {
  readonly context: SecureContext;
  readonly acceptor: TlsAcceptor;
  readonly rules: PeerRules;
}

/**
 * Optional TLS between this node and its peers. Node.js is configured to accept every certificate.
 * They are verified here instead, before any data is read, so that the other side can be sent the
 * reason for a refusal.
 */
export class PeerSecurity {
  readonly #tls: PeerTls | undefined;
  #inUse: InUse | undefined;

  /** @param tls undefined for plaintext. Otherwise call `use` first. */
  constructor(tls: PeerTls | undefined) {
    this.#tls = tls;
  }

  /** The protocol of outgoing connections. */
  get calls(): 'tls' | 'plain' {
    return this.#tls === undefined ? 'plain' : (this.#tls.call ?? 'tls');
  }

  /**
   * Uses this material for new connections.
   *
   * @param material must have passed `checkMaterial`; a long revocation list is parsed once here
   */
  use(material: Given<KeyMaterial>): void {
    const options = peerContext(material, this.#tls?.ciphers);
    const context = createSecureContext(options);
    const judgedHere = { requestCert: true, rejectUnauthorized: false };
    const acceptor = new TlsAcceptor({ ...options, ...judgedHere });
    const { checkNames, peerNames } = this.#tls ?? {};
    const own = ownCertificate(material);
    this.#inUse = { context, acceptor, rules: { own, checkNames, peerNames } };
  }

  /** Dials a peer over TLS, and verifies that its certificate covers `host`. */
  connect(to: TcpNetConnectOpts & { readonly host: string }, then: OnCalling): TLSSocket {
    assert(this.#inUse !== undefined, 'certificates are loaded before dialling');
    const secureContext = this.#inUse.context;
    const judgedHere = { rejectUnauthorized: false, checkServerIdentity: () => undefined };
    const socket = connect({ ...to, secureContext, ...judgedHere });
    let failure: Error | undefined;
    const onClose = (): void => then.onFailed(failure ?? new Error('connection closed'));
    socket.on('error', (error) => (failure ??= withExplanation(error)));
    socket.once('close', onClose);
    socket.once('secureConnect', () => {
      const refusal = this.#refusalOfCalled(socket, to.host);
      if (refusal === undefined) {
        socket.off('close', onClose);
        return then.onReady();
      }
      failure = new ClusterError('PEER_PROTOCOL', `this node refuses it: ${refusal}`);
      rejectConnection(socket, refusal);
    });
    return socket;
  }

  /** Detects whether an incoming connection uses TLS, and checks that this is allowed. */
  accept(socket: Socket, then: OnCalled): void {
    // A caller that hangs up without sending anything is not reported.
    socket.on('error', () => undefined);
    // A plaintext peer starts with the length of a short frame, whose first byte is 0.
    detectTls(socket, (security) => this.#acceptAs(security, socket, then));
  }

  #acceptAs(security: WireSecurity, socket: Socket, then: OnCalled): void {
    const refusal = this.#refusalOfProtocol(security);
    if (refusal === undefined && security === 'tls') return this.#acceptTls(socket, then);
    if (refusal !== undefined) return refuse(socket, refusal, then);
    then.onReady(socket);
    socket.resume();
  }

  #acceptTls(socket: Socket, then: OnCalled): void {
    assert(this.#inUse !== undefined, 'certificates are loaded before listening');
    this.#inUse.acceptor.accept(socket, {
      onSecure: (secure) => {
        const certificate = certificateOf(secure);
        const refusal = refusalOfCertificate(secure, certificate, 'the caller');
        if (refusal === undefined) then.onReady(secure);
        else refuse(secure, refusal, then);
      },
      onFailed: (error) => {
        const why = describeHandshakeFailure(error);
        if (why !== undefined) then.onRefused(why);
      },
    });
  }

  #refusalOfProtocol(security: WireSecurity): string | undefined {
    const accepted = this.#tls === undefined ? 'plain' : (this.#tls.accept ?? 'tls');
    if (accepted === 'both' || accepted === security) return undefined;
    return security === 'tls'
      ? 'the caller uses TLS, but this node accepts only plaintext: make it accept both first'
      : 'the caller uses plaintext, but this node accepts only TLS: enable TLS on the caller';
  }

  /** Explains why a caller with a trusted certificate is not the node that it claims to be. */
  refusalOfCaller({ certificate }: RemotePeer, hosts: KnownHosts): string | undefined {
    return certificate && refusalAsPeer(certificate, 'the caller', hosts, this.#rules);
  }

  #refusalOfCalled(socket: TLSSocket, host: string): string | undefined {
    const certificate = certificateOf(socket);
    const untrusted = refusalOfCertificate(socket, certificate, 'the called node');
    if (untrusted !== undefined || certificate === undefined) return untrusted;
    const hosts = { claimed: [host], members: [host] };
    return refusalAsPeer(certificate, 'the called node', hosts, this.#rules);
  }

  get #rules(): PeerRules {
    assert(this.#inUse !== undefined, 'a TLS connection needs certificates');
    return this.#inUse.rules;
  }
}

function refuse(socket: Socket, reason: string, { onRefused }: OnCalled): void {
  rejectConnection(socket, reason);
  onRefused(reason);
}

function withExplanation(error: Error): Error {
  const explanation = describeDialFailure(error);
  return explanation === undefined
    ? error
    : new ClusterError('PEER_PROTOCOL', explanation, { cause: error });
}

/** Sends the reason for a refusal and closes, discarding all input. */
function rejectConnection(socket: Socket, reason: string): void {
  const writer = new ByteWriter();
  writeFrame(writer, (body) => writeRefusal(body, reason));
  socket.on('error', () => undefined);
  socket.resume();
  socket.end(writer.view());
}
