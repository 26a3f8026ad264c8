import type { X509Certificate } from 'node:crypto';
import { connect as connectPlain, type Socket, type TcpNetConnectOpts } from 'node:net';
import { connect, createSecureContext, type SecureContext, type TLSSocket } from 'node:tls';
import {
  describeDialFailure,
  certificateOf,
  describeHandshakeFailure,
  realTime,
  refusalOfCertificate,
  startMsOf,
  TLS_FIRST_BYTE,
  TlsAcceptor,
  type CertificateOwner,
  type Given,
  type KeyMaterial,
  type WireSecurity,
} from '@bellwether/basics';
import { assert } from '../assert.ts';
import { ClusterError } from '../errors.ts';
import { ExpiredPeers } from './expired-peers.ts';
import { checkMaterial, ownCertificate, peerContext } from './key-material.ts';
import { refusalAsPeer, type KnownHosts, type PeerRules } from './peer-identity.ts';
import type { PeerTls } from './peer-tls.ts';
import type { RemotePeer } from './remote-peer.ts';
import { readBytes } from './read-bytes.ts';
import {
  declineSecret,
  HAS_NO_SECRET,
  problemsInSecrets,
  SECRET_FIRST_BYTE,
  SharedSecrets,
} from './shared-secret.ts';
import { ByteWriter } from '../wire/bytes.ts';
import { writeFrame } from '../wire/frame.ts';
import { writeRefusal } from '../wire/handshake.ts';

/** At most one of the two may be given. Default: plaintext. */
export interface SecurityOptions {
  readonly tls?: PeerTls | undefined;
  /** Two nodes connect if their lists have a secret in common. */
  readonly secrets?: readonly string[] | undefined;
  /** With `secrets`: also accepts plaintext, and uses it for a peer that says that it has none. */
  readonly isMigrating?: boolean | undefined;
}

type Destination = TcpNetConnectOpts & { readonly host: string };

/** Callbacks for an outgoing connection. Exactly one is called. */
export interface OnCalling {
  /** The dialled node has a valid certificate or the secret, if this node requires that. */
  readonly onReady: (socket: Socket) => void;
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
  readonly expiredPeers: ExpiredPeers;
  readonly material: Given<KeyMaterial>;
}

/** The failure of an attempt after which the next one uses plaintext. */
export const FALLS_BACK =
  'it has no secret, so this node connects in plaintext while it is migrating';

const keyOf = ({ host, port }: Destination): string => `${host} ${port}`;

const isEarly = ({ rules }: InUse): boolean => startMsOf(rules.own) > realTime.wallMs();

/**
 * Optional TLS between this node and its peers, with certificates or a shared secret. Node.js is
 * configured to accept every certificate. They are verified here instead, before any data is read,
 * so that the other side can be sent the reason for a refusal.
 */
export class PeerSecurity {
  readonly #tls: PeerTls | undefined;
  readonly #secrets: readonly string[] | undefined;
  readonly #isMigrating: boolean;
  /** The ports that have no secret. Each is asked again once a plaintext connection has ended. */
  readonly #withoutSecret = new Set<string>();
  #latest: InUse | undefined;
  /** Used until the latest certificate is valid. */
  #interim: InUse | undefined;
  #shared: SharedSecrets | undefined;

  constructor({ tls, secrets, isMigrating = false }: SecurityOptions) {
    this.#isMigrating = isMigrating;
    this.#tls = tls;
    this.#secrets = secrets;
  }

  /**
   * Call this before any connection.
   *
   * @throws ClusterError BAD_OPTIONS if the certificates or secrets are unusable
   */
  load(): void {
    if (this.#secrets !== undefined) {
      const problems = [...problemsInSecrets(this.#secrets)];
      if (this.#tls !== undefined) problems.push('secret and tls are alternatives: give only one');
      if (problems.length > 0) throw new ClusterError('BAD_OPTIONS', problems.join('; '));
      this.#shared = new SharedSecrets(this.#secrets);
    } else if (this.#tls !== undefined) {
      checkMaterial(this.#tls.material, this.#tls.ciphers);
      this.use(this.#tls.material);
    }
  }

  /**
   * Uses this material for new connections: its CAs and lists at once, its certificate once valid.
   *
   * @param material must have passed `checkMaterial`; a long revocation list is parsed once here
   */
  use(material: Given<KeyMaterial>): void {
    const before = this.#inUse?.material;
    this.#latest = this.#build(material);
    this.#interim =
      before && isEarly(this.#latest)
        ? this.#build({ ...material, key: before.key, cert: before.cert })
        : undefined;
  }

  get #inUse(): InUse | undefined {
    return this.#interim && this.#latest && isEarly(this.#latest) ? this.#interim : this.#latest;
  }

  #build(material: Given<KeyMaterial>): InUse {
    const options = peerContext(material, this.#tls?.ciphers);
    const context = createSecureContext(options);
    const judgedHere = { requestCert: true, rejectUnauthorized: false };
    const acceptor = new TlsAcceptor({ ...options, ...judgedHere });
    const { checkNames, peerNames } = this.#tls ?? {};
    const own = ownCertificate(material);
    const rules = { own, checkNames, peerNames };
    const copy = { ...material };
    return { context, acceptor, material: copy, rules, expiredPeers: new ExpiredPeers(own, copy) };
  }

  /**
   * Dials a peer. The callbacks are called later.
   *
   * @returns the underlying socket; destroying it ends the attempt, or the connection
   */
  connect(to: Destination, then: OnCalling): Socket {
    if (this.#tls !== undefined && this.#tls.call !== 'plain') return this.#connectTls(to, then);
    const socket = connectPlain(to);
    let failure: Error | undefined;
    const onClose = (): void => then.onFailed(failure ?? new Error('connection closed'));
    const onReady = (ready: Socket): void => {
      socket.off('close', onClose);
      then.onReady(ready);
    };
    const onRefused = (reason: string): void => {
      const fallsBack = this.#isMigrating && reason === HAS_NO_SECRET;
      if (fallsBack) this.#withoutSecret.add(keyOf(to));
      failure ??= new ClusterError('PEER_PROTOCOL', fallsBack ? FALLS_BACK : reason);
      socket.destroy();
    };
    const isPlain = this.#secrets === undefined || this.#withoutSecret.has(keyOf(to));
    if (isPlain) socket.once('close', () => this.#withoutSecret.delete(keyOf(to)));
    socket.on('error', (error) => (failure ??= error)).once('close', onClose);
    socket.once('connect', () => {
      if (isPlain) onReady(socket);
      else this.#sharedSecrets.call(socket, { onReady, onRefused });
    });
    return socket;
  }

  /** Verifies that the peer's certificate covers `host`. */
  #connectTls(to: Destination, then: OnCalling): TLSSocket {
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
        return then.onReady(socket);
      }
      failure = new ClusterError('PEER_PROTOCOL', `this node refuses it: ${refusal}`);
      rejectConnection(socket, refusal);
    });
    return socket;
  }

  /** Detects the protocol of an incoming connection, and checks that this is allowed. */
  accept(socket: Socket, then: OnCalled): void {
    // A caller that hangs up without sending anything is not reported.
    socket.on('error', () => undefined);
    // A plaintext peer starts with the length of a short frame, whose first byte is 0.
    readBytes(socket, 1, (first) => {
      socket.unshift(first);
      if (first[0] === SECRET_FIRST_BYTE) this.#acceptSecret(socket, then);
      else this.#acceptAs(first[0] === TLS_FIRST_BYTE ? 'tls' : 'plain', socket, then);
    });
  }

  #acceptSecret(socket: Socket, then: OnCalled): void {
    if (this.#secrets !== undefined) return this.#sharedSecrets.accept(socket, then);
    declineSecret(socket);
    then.onRefused('the caller uses a secret, but this node has none');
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
        const refusal = this.#refusalOfChain(secure, certificateOf(secure), 'the caller');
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
    if (this.#secrets !== undefined) {
      if (this.#isMigrating && security === 'plain') return undefined;
      const used = security === 'tls' ? 'certificates' : 'no secret';
      return `the caller uses ${used}, but this node requires the cluster's secret`;
    }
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
    const untrusted = this.#refusalOfChain(socket, certificate, 'the called node');
    if (untrusted !== undefined || certificate === undefined) return untrusted;
    const hosts = { claimed: [host], members: [host] };
    return refusalAsPeer(certificate, 'the called node', hosts, this.#rules);
  }

  #refusalOfChain(
    socket: TLSSocket,
    certificate: X509Certificate | undefined,
    who: CertificateOwner,
  ): string | undefined {
    const refusal = refusalOfCertificate(socket, certificate, who);
    if (certificate === undefined || String(socket.authorizationError) !== 'CERT_HAS_EXPIRED')
      return refusal;
    assert(this.#inUse !== undefined, 'a TLS connection needs certificates');
    const { expiredPeers } = this.#inUse;
    if (expiredPeers.accepts(certificate)) return undefined;
    const advice = expiredPeers.adviceFor(certificate);
    return advice === undefined ? refusal : `${refusal}, ${advice}`;
  }

  get #sharedSecrets(): SharedSecrets {
    assert(this.#shared !== undefined, 'secrets are loaded before any connection');
    return this.#shared;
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
export function rejectConnection(socket: Socket, reason: string): void {
  const writer = new ByteWriter();
  writeFrame(writer, (body) => writeRefusal(body, reason));
  socket.on('error', () => undefined);
  socket.resume();
  socket.end(writer.view());
}
