import { once } from 'node:events';
import { createServer, isIP, type Server, type Socket } from 'node:net';
import { isUnknownName, type Lookup, mayResolveLater } from '@bellwether/basics';
import type { InstallSnapshot, NodeId } from '@bellwether/raft';
import { ClusterError } from '../errors.ts';
import type { OnEvent } from '../log-note.ts';
import {
  readHello,
  readRefusal,
  writeAccept,
  writeRefusal,
  type Hello,
} from '../wire/handshake.ts';
import { FrameSocket } from './frame-socket.ts';
import type { OpenSockets } from './open-sockets.ts';
import { OutwardPort } from './outward-port.ts';
import { listenOnName } from './own-name.ts';
import type { PeerSecurity } from './peer-security.ts';
import { OFFER_DECLINED, takeSnapshot } from './snapshot-stream.ts';
import { callerAddress, remotePeerOf, type Self, type RemotePeer } from './remote-peer.ts';
import { LoggedOnce } from './logged-once.ts';
import type { ListenAddress, SnapshotSink } from './transport.ts';

const IGNORE_INPUT = { onFrame: () => undefined, onClose: () => undefined };

export interface Refusal {
  readonly reason: string;
  /** This node's history, if the caller holds a different one. */
  readonly history?: string | undefined;
}

export interface PeerPortOptions {
  readonly lookup: Lookup;
  readonly self: Self;
  readonly sockets: OpenSockets;
  readonly security: PeerSecurity;
  /** Checks a caller's hello. Returns undefined to accept it. */
  readonly refusalOf: (hello: Hello, remote: RemotePeer) => Refusal | undefined;
  /** True if this node has no cluster to report, and its own connection would displace this one. */
  readonly ignoresProbe: (from: NodeId) => boolean;
  /** Called for an accepted connection of messages. */
  readonly onPeer: (from: NodeId, socket: FrameSocket, remote: RemotePeer) => void;
  /** Called when a snapshot is offered. Returns undefined to refuse it. */
  readonly onSnapshot: (offer: InstallSnapshot) => SnapshotSink | undefined;
  readonly onEvent: OnEvent;
}

/** An incoming connection that has not completed the handshake. */
interface Caller {
  readonly socket: Socket;
  /** `a caller at 10.0.0.3` */
  readonly name: string;
  /** Lifts its handshake deadline. */
  readonly onIntroduced: () => void;
}

/** The listener for peers: accepts them, or sends the reason for a refusal. */
export class PeerPort {
  readonly #options: PeerPortOptions;
  readonly #server: Server;
  readonly #logged = new LoggedOnce();
  #outward: OutwardPort | undefined;
  #isClosed = false;

  constructor(options: PeerPortOptions) {
    this.#options = options;
    this.#server = createServer({ noDelay: true }, (socket) => this.#onAccepted(socket));
    // A failed accept, as after EMFILE, concerns only one caller.
    this.#server.on('error', () => undefined);
  }

  /**
   * Waits for a host name as `listenOnName` does. Rejects with LISTEN_FAILED if the address is in
   * use or not local.
   */
  async listen({ host, port, ifUnresolved = 'fail' }: ListenAddress): Promise<void> {
    try {
      await listenOnName(() => this.#bind(host, port), {
        host,
        ifUnresolved,
        onWaiting: (text) => this.#options.onEvent(text, { event: 'waitingForName' }),
        isCancelled: () => this.#isClosed,
      });
    } catch (cause) {
      const text = `cannot listen for peers on ${host ?? '*'}:${port}: ${(cause as Error).message}`;
      throw new ClusterError('LISTEN_FAILED', text, { cause });
    }
  }

  async #bind(host: string | undefined, port: number): Promise<void> {
    const address = host !== undefined && isIP(host) === 0 ? await this.#addressOf(host) : host;
    if (this.#isClosed) return;
    // Exclusive: the workers of `node:cluster` would otherwise share one port.
    await once(this.#server.listen({ port, host: address, exclusive: true }), 'listening');
    const { lookup, onEvent } = this.#options;
    this.#outward = new OutwardPort({ server: this.#server, host, use: 'peers', lookup, onEvent });
  }

  /** Resolves this node's name as its peers do. */
  async #addressOf(host: string): Promise<string> {
    try {
      const [address = host] = await this.#options.lookup(host);
      return address;
    } catch (error) {
      // With custom DNS servers, the hosts file may still have the name.
      if (isUnknownName(error) && !mayResolveLater(error)) return host;
      throw error;
    }
  }

  /** Lets these hosts reach the port, once it is listening. */
  openTo(hosts: readonly string[]): void {
    this.#outward?.setPeers(hosts);
  }

  close(): void {
    this.#isClosed = true;
    void this.#outward?.close();
    this.#server.close();
  }

  #onAccepted(accepted: Socket): void {
    if (this.#isClosed) return void accepted.destroy();
    const onIntroduced = this.#options.sockets.addIncoming(accepted);
    const name = `a caller at ${callerAddress(accepted)}`;
    this.#options.security.accept(accepted, {
      onReady: (socket) => this.#readHandshake({ socket, name, onIntroduced }),
      onRefused: (reason) => this.#logOnce(name, `refused ${name}: ${reason}`),
    });
  }

  /** The connection has passed the TLS checks. Reads its hello. */
  #readHandshake(caller: Caller): void {
    const { socket, name } = caller;
    const frames = new FrameSocket(socket, {
      onFrame: (body) => {
        const remote = remotePeerOf(socket, {});
        const why = remote.certificate === undefined ? undefined : readRefusal(body);
        if (why !== undefined) return this.#logOnce(name, `${name} refuses this node: ${why}`);
        const greeting = readHello(body, this.#options.self.protocol);
        if (greeting.kind === 'hello') this.#onHello(frames, greeting.hello, caller);
        else this.#refuse(frames, 'node of another build', greeting);
      },
      onClose: (error) => {
        if (!(error instanceof ClusterError)) return;
        this.#options.onEvent(`a peer: ${error.message}`, { event: 'peerMisunderstood' });
      },
    });
  }

  #onHello(frames: FrameSocket, hello: Hello, { socket, name, onIntroduced }: Caller): void {
    const remote = remotePeerOf(socket, hello);
    const refusal = this.#options.refusalOf(hello, remote);
    if (refusal !== undefined) return this.#refuse(frames, `node ${hello.from}`, refusal);
    if (hello.isProbe === true && this.#options.ignoresProbe(hello.from)) return frames.destroy();
    onIntroduced();
    frames.onIntroduced();
    this.#logged.forget(name);
    if (hello.offer !== undefined) return this.#onOffer(frames, hello.offer);
    this.#accept(frames);
    this.#logged.forget(`node ${hello.from}`);
    const { from: peer } = hello;
    this.#options.onEvent(`accepted node ${peer}`, { event: 'peerConnected', peer });
    this.#options.onPeer(peer, frames, remote);
  }

  #accept(socket: FrameSocket): void {
    const { protocol, run, histories } = this.#options.self;
    socket.write((writer) => writeAccept(writer, protocol, { run, history: histories?.claim() }));
  }

  /** The connection keeps its handshake deadline, and further input is ignored. */
  #refuse(socket: FrameSocket, name: string, { reason, history }: Refusal): void {
    socket.handler = IGNORE_INPUT;
    socket.write((writer) => writeRefusal(writer, reason, history));
    socket.end();
    this.#logOnce(name, `refused ${name}: ${reason}`);
  }

  #logOnce(name: string, text: string): void {
    if (this.#logged.isNew(name, text)) this.#options.onEvent(text, { event: 'peerRefused' });
  }

  #onOffer(socket: FrameSocket, offer: InstallSnapshot): void {
    const sink = this.#options.onSnapshot(offer);
    if (sink === undefined) {
      socket.write((writer) => writeRefusal(writer, OFFER_DECLINED));
      return socket.end();
    }
    this.#accept(socket);
    const text = `receiving snapshot ${offer.snapshot.index} from node ${offer.from}`;
    this.#options.onEvent(text, { event: 'snapshotMoved', peer: offer.from });
    takeSnapshot(socket, sink, (reason) => {
      const failure = `snapshot from node ${offer.from} failed: ${reason}`;
      this.#options.onEvent(failure, { event: 'snapshotFailed', peer: offer.from });
    });
  }
}
