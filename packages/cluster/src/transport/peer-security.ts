import type { Socket, TcpNetConnectOpts } from 'node:net';
import { connect, createSecureContext, type SecureContext, type TLSSocket } from 'node:tls';
import {
  callMistake,
  certificateOf,
  handshakeMistake,
  listenForSpeech,
  refusalOfCertificate,
  TlsAcceptor,
  type Given,
  type KeyMaterial,
  type Speech,
} from '@bellwether/basics';
import { assert } from '../assert.ts';
import { ClusterError } from '../errors.ts';
import { ownCertificate, peerContext } from './key-material.ts';
import { refusalAsPeer, type KnownHosts, type PeerRules } from './peer-identity.ts';
import type { PeerTls } from './peer-tls.ts';
import type { Speaker } from './speaker.ts';
import { turnAway } from './turn-away.ts';

/** What becomes of a call of this node: one of them. */
export interface OnCalling {
  /** The called node is the right one, and may be heard. */
  readonly onReady: () => void;
  readonly onFailed: (error: Error) => void;
}

/** What becomes of somebody who calls: one of them, or nothing when it hangs up. */
export interface OnCalled {
  /** It may be heard. */
  readonly onReady: (socket: Socket) => void;
  /** It may not, and was told so if it can understand that. */
  readonly onRefused: (reason: string) => void;
}

/** What is made from one set of certificates. */
interface InUse {
  readonly context: SecureContext;
  readonly acceptor: TlsAcceptor;
  readonly rules: PeerRules;
}

/**
 * TLS between this node and its peers, where it is set up. Node.js is told to let every certificate pass:
 * they are judged here, before anything is heard of what the other side says, so that it can be told in
 * words why it is refused.
 */
export class PeerSecurity {
  readonly #tls: PeerTls | undefined;
  #inUse: InUse | undefined;

  /** @param tls undefined: all is said in clear. Else `use` comes before everything. */
  constructor(tls: PeerTls | undefined) {
    this.#tls = tls;
  }

  /** How peers are called. */
  get calls(): 'tls' | 'plain' {
    return this.#tls === undefined ? 'plain' : (this.#tls.call ?? 'tls');
  }

  /**
   * Uses these from now on; connections that stand keep what they have.
   *
   * @param material that `checkMaterial` has nothing against: a long revocation list is read once here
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

  /** Calls a peer by TLS, and makes sure that it is the one at `host`. */
  connect(to: TcpNetConnectOpts & { readonly host: string }, then: OnCalling): TLSSocket {
    assert(this.#inUse !== undefined, 'there are certificates before anybody is called');
    const secureContext = this.#inUse.context;
    const judgedHere = { rejectUnauthorized: false, checkServerIdentity: () => undefined };
    const socket = connect({ ...to, secureContext, ...judgedHere });
    let failure: Error | undefined;
    const onClose = (): void => then.onFailed(failure ?? new Error('connection closed'));
    socket.on('error', (error) => (failure ??= withWords(error)));
    socket.once('close', onClose);
    socket.once('secureConnect', () => {
      const refusal = this.#refusalOfCalled(socket, to.host);
      if (refusal === undefined) {
        socket.off('close', onClose);
        return then.onReady();
      }
      failure = new ClusterError('PEER_PROTOCOL', `this node refuses it: ${refusal}`);
      turnAway(socket, refusal);
    });
    return socket;
  }

  /** Somebody calls: finds out how it speaks, and whether it may. */
  accept(socket: Socket, then: OnCalled): void {
    // A caller that hangs up without sending anything is not reported.
    socket.on('error', () => undefined);
    // A peer in clear begins with the length of a short frame: with 0.
    listenForSpeech(socket, (speech) => this.#acceptAs(speech, socket, then));
  }

  #acceptAs(speech: Speech, socket: Socket, then: OnCalled): void {
    const refusal = this.#refusalOfSpeech(speech);
    if (refusal === undefined && speech === 'tls') return this.#acceptTls(socket, then);
    if (refusal !== undefined) return refuse(socket, refusal, then);
    then.onReady(socket);
    socket.resume();
  }

  #acceptTls(socket: Socket, then: OnCalled): void {
    assert(this.#inUse !== undefined, 'there are certificates before anybody calls');
    this.#inUse.acceptor.accept(socket, {
      onSecure: (secure) => {
        const certificate = certificateOf(secure);
        const refusal = refusalOfCertificate(secure, certificate, 'the caller');
        if (refusal === undefined) then.onReady(secure);
        else refuse(secure, refusal, then);
      },
      onFailed: (error) => {
        const why = handshakeMistake(error);
        if (why !== undefined) then.onRefused(why);
      },
    });
  }

  #refusalOfSpeech(speech: Speech): string | undefined {
    const accepted = this.#tls === undefined ? 'plain' : (this.#tls.accept ?? 'tls');
    if (accepted === 'both' || accepted === speech) return undefined;
    return speech === 'tls'
      ? 'the caller speaks TLS, and this node takes calls in clear only: let it accept both first'
      : 'the caller speaks in clear, and this node takes calls by TLS only: let the caller use TLS';
  }

  /** Why a caller whose certificate is trusted is not the node that it claims to be. */
  refusalOfCaller({ certificate }: Speaker, hosts: KnownHosts): string | undefined {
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
  turnAway(socket, reason);
  onRefused(reason);
}

function withWords(error: Error): Error {
  const words = callMistake(error);
  return words === undefined ? error : new ClusterError('PEER_PROTOCOL', words, { cause: error });
}
