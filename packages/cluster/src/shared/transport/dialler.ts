import type { Socket } from 'node:net';
import { AddressBook, lookupIn, names, type Lookup } from '@bellwether/basics';
import { systemClock } from '../clock.ts';
import { ClusterError } from '../errors.ts';
import { LIMITS } from '../limits.ts';
import type { OnEvent } from '../log-note.ts';
import {
  readAnswer,
  readRefusal,
  readRefusedHistory,
  writeHello,
  type Hello,
} from '../wire/handshake.ts';
import { FrameSocket } from './frame-socket.ts';
import { refusesAsNonMember } from './non-member.ts';
import type { OpenSockets } from './open-sockets.ts';
import type { PeerLink } from './peer-link.ts';
import type { PeerSecurity } from './peer-security.ts';
import { remotePeerOf, type Self, type RemotePeer } from './remote-peer.ts';
import type { BootstrapWatch, PeerAddress } from './transport.ts';

const CLOSED = 'connection closed';
const ABANDONED = 'the cluster was moved or cloned, so this recorded address is not dialled';

/**
 * With this growth factor, the pause stays near a tenth of the time that the peer has been down.
 */
const SLOW_GROWTH = 1.1;
const SLOW_GROWTH_FROM_MS = 4 * LIMITS.reconnectMsMin;

/** A proxy in front of a closed port accepts the connection and then closes it: no code, or a reset. */
function isClosedPort(error: NodeJS.ErrnoException): boolean {
  const { code, message } = (error.cause ?? error) as NodeJS.ErrnoException;
  return ['ECONNREFUSED', 'ECONNRESET', 'EPIPE'].includes(code ?? '') || message === CLOSED;
}

/** Callbacks for one attempt to reach a peer. Exactly one is called. */
export interface OnOpened {
  /** The handshake is done. */
  readonly onReady: (socket: FrameSocket, remote: RemotePeer) => void;
  readonly onFailed: (error: Error) => void;
}

interface Purpose extends Partial<Pick<Hello, 'offer' | 'isProbe'>> {
  /** Default: the link's next address. */
  readonly address?: PeerAddress;
}

/** An ordinary connection of messages. */
const MESSAGES: Purpose = {};

export interface DiallerOptions {
  readonly self: Self;
  readonly sockets: OpenSockets;
  readonly security: PeerSecurity;
  /** Resolves names. Default: the process's address book. */
  readonly lookup: Lookup | undefined;
  readonly mayDial: (address: PeerAddress) => boolean;
  readonly bootstrap: BootstrapWatch | undefined;
  /** Returns true while this node still needs that peer. */
  readonly isCurrent: (link: PeerLink) => boolean;
  /** Called when an established connection is lost. */
  readonly onLost: (link: PeerLink, error: Error | undefined) => void;
  readonly onEvent: OnEvent;
}

/** Opens connections to peers: the long-lived ones, and those that carry a snapshot. */
export class Dialler {
  readonly #options: DiallerOptions;
  readonly #names: AddressBook;
  readonly #series = new WeakMap<PeerLink, symbol>();
  /** The peers that are being dialled out of turn until they connect. */
  readonly #absent = new WeakSet<PeerLink>();

  constructor(options: DiallerOptions) {
    this.#options = options;
    this.#names = options.lookup === undefined ? names : new AddressBook(options.lookup);
  }

  /**
   * Maintains a connection, with backoff between attempts. A further call starts over at once, and
   * ends the earlier series of attempts.
   */
  dial(link: PeerLink): void {
    const series = Symbol('series');
    this.#series.set(link, series);
    this.#attempt(link, series, LIMITS.reconnectMsMin);
  }

  #attempt(link: PeerLink, series: symbol, pauseMs: number): void {
    const isWanted = (): boolean =>
      this.#options.isCurrent(link) && this.#series.get(link) === series;
    if (!isWanted()) return;
    // The peer has dialled this node. Dialling resumes when that connection is lost.
    if (link.isConnected) {
      link.isDialled = false;
      return;
    }
    const retry = (thisPauseMs: number, growth = 2): void => {
      const nextPauseMs = Math.min(thisPauseMs * growth, LIMITS.reconnectMsMax);
      const again = (): void => this.#attempt(link, series, nextPauseMs);
      setTimeout(again, thisPauseMs * (0.5 + Math.random() / 2));
    };
    this.open(link, MESSAGES, {
      onReady: (socket, remote) => {
        if (!isWanted()) return socket.destroy();
        this.#onConnected(link);
        link.attach(socket, remote, (error) => {
          this.#options.onLost(link, error);
          retry(LIMITS.reconnectMsMin);
        });
      },
      onFailed: (error) => {
        if (!isWanted()) return;
        // A restart normally ends before the backoff reaches its maximum.
        this.#onFailed(link, error, pauseMs < LIMITS.reconnectMsMax ? 'briefly' : 'lastingly');
        // Its host answers, so it may be restarting, and it cannot serve until it is dialled.
        retry(pauseMs, isClosedPort(error) && pauseMs >= SLOW_GROWTH_FROM_MS ? SLOW_GROWTH : 2);
      },
    });
  }

  /**
   * Dials a peer that should dial this node but does not, probably because it does not know it yet.
   */
  dialOnce(link: PeerLink): void {
    this.#dialOutOfTurn(link, MESSAGES, (error) => this.#onFailed(link, error, 'lastingly'));
  }

  /**
   * Keeps dialling such a peer while it is away. If it has lost its disk and lists no other node, it
   * waits only one election timeout for a call before it starts a cluster of its own.
   */
  dialAbsent(link: PeerLink): void {
    if (link.isConnected || this.#absent.has(link)) return;
    this.#absent.add(link);
    const end = (): void => void this.#absent.delete(link);
    const attempt = (count: number): void => {
      if (!this.#options.isCurrent(link) || link.isConnected) return end();
      const onFailed = (error: Error): void => {
        this.#onFailed(link, error, count < LIMITS.absentDialsQuiet ? 'briefly' : 'lastingly');
        setTimeout(attempt, LIMITS.reconnectMsMax, count + 1).unref();
      };
      this.#dialOutOfTurn(link, MESSAGES, onFailed, end);
    };
    setTimeout(attempt, LIMITS.reconnectMsMax, 0).unref();
  }

  /** Keeps dialling such a peer while this node may bootstrap: it may have a cluster without it. */
  dialBeforeBootstrap(link: PeerLink): void {
    const { bootstrap, isCurrent } = this.#options;
    if (bootstrap?.mayBootstrap !== true || !isCurrent(link) || link.isConnected) return;
    this.#dialOutOfTurn(link, { isProbe: true }, (error) => {
      this.#onFailed(link, error, 'briefly');
      setTimeout(() => this.dialBeforeBootstrap(link), LIMITS.newPeerDialMs).unref();
    });
  }

  #dialOutOfTurn(
    link: PeerLink,
    purpose: Purpose,
    onFailed: OnOpened['onFailed'],
    onAnswered?: () => void,
  ): void {
    this.open(link, purpose, {
      onReady: (socket, remote) => {
        onAnswered?.();
        if (!this.#options.isCurrent(link) || link.isConnected) return socket.destroy();
        this.#onConnected(link);
        link.attach(socket, remote, (error) => this.#options.onLost(link, error));
      },
      onFailed,
    });
  }

  open(link: PeerLink, { offer, isProbe, address: given }: Purpose, then: OnOpened): void {
    const { self, sockets, security, mayDial } = this.#options;
    if (!link.addresses.some(mayDial))
      return void setImmediate(then.onFailed, new Error(ABANDONED));
    while (!mayDial(link.address)) link.nextAddress();
    const address = given ?? link.address;
    const { host, port } = address;
    const to = { host, port, noDelay: true, lookup: lookupIn(this.#names, link.rounds) };
    const { id: from, clusterId, protocol, run } = self;
    const history = self.histories?.claim(link.id);
    const hello: Hello = { protocol, run, history, clusterId, from, to: link.id, offer, isProbe };
    const onReady: OnOpened['onReady'] = (socket, remote) => {
      link.onAnswered(address, remote.run);
      then.onReady(socket, remote);
    };
    const dialled = security.connect(to, {
      onReady: (socket) => this.#introduce(socket, hello, onIntroduced, { ...then, onReady }),
      onFailed: then.onFailed,
    });
    const onIntroduced = sockets.addOutgoing(dialled, host);
  }

  #introduce(socket: Socket, hello: Hello, onIntroduced: () => void, then: OnOpened): void {
    const { protocol, histories } = this.#options.self;
    const frames = new FrameSocket(socket, {
      onFrame: (body) => {
        const foreign = readRefusedHistory(body);
        if (foreign !== undefined) histories?.refusalOf(hello.to, foreign);
        if (refusesAsNonMember(readRefusal(body), hello.from)) {
          this.#options.bootstrap?.onExcluded(hello.to);
        }
        const answer = readAnswer(body, protocol);
        const refusal = histories?.refusalOf(hello.to, answer.history);
        if (refusal !== undefined) throw new ClusterError('PEER_PROTOCOL', refusal);
        onIntroduced();
        frames.onIntroduced();
        then.onReady(frames, remotePeerOf(socket, answer));
      },
      onClose: (error) => then.onFailed(error ?? new Error(CLOSED)),
    });
    frames.write((writer) => writeHello(writer, hello));
  }

  #onConnected({ id: peer }: PeerLink): void {
    this.#options.onEvent(`connected to node ${peer}`, { event: 'peerConnected', peer });
  }

  /** Logs a peer's refusal once, and an unreachable peer on every attempt. */
  #onFailed(link: PeerLink, error: Error, away: 'briefly' | 'lastingly'): void {
    // A peer that was removed meanwhile has no address.
    const tried = link.isGuest ? undefined : link.address;
    link.nextAddress();
    const { id: peer } = link;
    const name = `node ${peer}`;
    const isRefused = error instanceof ClusterError && !link.isConnected && !isClosedPort(error);
    link.refusal = isRefused ? error.message : undefined;
    if (isRefused) link.refusedMs = systemClock.nowMs();
    if (error instanceof ClusterError) {
      const text = `${name}: ${error.message}`;
      if (!link.failures.isNew(name, text)) return;
      return this.#options.onEvent(text, { event: 'peerRefused', peer });
    }
    if (tried === undefined || away === 'briefly' || !this.#options.isCurrent(link)) return;
    // The peer has dialled this node from an address that is not known here.
    if (link.isConnected) return;
    const address = `${tried.host}:${tried.port}`;
    const reason = error.message;
    const text = `${name} can't be reached at ${address}: ${reason}`;
    this.#options.onEvent(text, { event: 'peerUnreachable', peer, address, reason });
  }
}
