import { createServer, isIP, type Server, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { isUnknownName, type Lookup } from '@bellwether/basics';
import type { InstallSnapshot, NodeId } from '@bellwether/raft';
import { ClusterError } from '../errors.ts';
import { LIMITS } from '../limits.ts';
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
import type { PeerSecurity } from './peer-security.ts';
import { takeSnapshot } from './snapshot-stream.ts';
import { callerAddress, speakerOf, type Self, type Speaker } from './speaker.ts';
import { Told } from './told.ts';
import type { ListenAddress, SnapshotSink } from './transport.ts';

const DEAF = { onFrame: () => undefined, onClose: () => undefined };

const LOOKUP_PAUSE_MS = 200;
/** The codes of name servers that fail or don't answer. */
const OUTAGES = ['EAI_AGAIN', 'ESERVFAIL', 'ETIMEOUT', 'ECONNREFUSED'];

export interface Refusal {
  readonly reason: string;
  /** This node's, if the caller holds another. */
  readonly history?: string | undefined;
}

export interface PeerPortOptions {
  readonly lookup: Lookup;
  readonly self: Self;
  readonly sockets: OpenSockets;
  readonly security: PeerSecurity;
  /** Why whoever introduces itself is not let in; undefined: it is. */
  readonly refusalOf: (hello: Hello, speaker: Speaker) => Refusal | undefined;
  /** It was let in, and messages follow. */
  readonly onPeer: (from: NodeId, socket: FrameSocket, speaker: Speaker) => void;
  /** A snapshot is offered; undefined refuses. */
  readonly onSnapshot: (offer: InstallSnapshot) => SnapshotSink | undefined;
  readonly onEvent: OnEvent;
}

/** Somebody who calls, and has not introduced itself. */
interface Stranger {
  readonly socket: Socket;
  /** `a caller at 10.0.0.3` */
  readonly name: string;
  /** Ends what limits it. */
  readonly onIntroduced: () => void;
}

/** Where a node is called by its peers: lets them in, or says why not. */
export class PeerPort {
  readonly #options: PeerPortOptions;
  readonly #server: Server;
  readonly #told = new Told();
  #isClosed = false;

  constructor(options: PeerPortOptions) {
    this.#options = options;
    this.#server = createServer({ noDelay: true }, (socket) => this.#onAccepted(socket));
  }

  /** Rejects with LISTEN_FAILED when the port is taken or not ours. */
  async listen({ host, port }: ListenAddress): Promise<void> {
    try {
      const address = host === undefined ? {} : { host: await this.#addressOf(host) };
      if (this.#isClosed) return;
      await new Promise<void>((resolve, reject) => {
        // Exclusive: the workers of `node:cluster` would otherwise share one port.
        this.#server.once('error', reject).listen({ port, ...address, exclusive: true }, resolve);
      });
    } catch (cause) {
      const message = `cannot listen for peers on ${host ?? '*'}:${port}: ${(cause as Error).message}`;
      throw new ClusterError('LISTEN_FAILED', message, { cause });
    }
  }

  /** Asks the name servers that peers ask. A start waits out a short outage of theirs. */
  async #addressOf(host: string): Promise<string> {
    if (isIP(host) !== 0) return host;
    const untilMs = performance.now() + LIMITS.ownLookupMsMax;
    for (let attempt = 1; ; attempt += 1) {
      try {
        const [address = host] = await this.#options.lookup(host);
        return address;
      } catch (error) {
        // With other name servers chosen, the hosts file may still have the name.
        if (isUnknownName(error)) return host;
        const { code = '' } = error as NodeJS.ErrnoException;
        if (!OUTAGES.includes(code) || performance.now() > untilMs || this.#isClosed) throw error;
        const text = `waiting for the name servers to resolve ${host} (${code})`;
        if (attempt === 2) this.#options.onEvent(text, { event: 'waitingForName' });
        await sleep(LOOKUP_PAUSE_MS);
      }
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#server.close();
  }

  #onAccepted(accepted: Socket): void {
    if (this.#isClosed) return void accepted.destroy();
    const onIntroduced = this.#options.sockets.addStranger(accepted);
    const name = `a caller at ${callerAddress(accepted)}`;
    this.#options.security.accept(accepted, {
      onReady: (socket) => this.#hear({ socket, name, onIntroduced }),
      onRefused: (reason) => this.#tellOnce(name, `refused ${name}: ${reason}`),
    });
  }

  /** It may speak; its hello is next. */
  #hear(stranger: Stranger): void {
    const { socket, name } = stranger;
    const frames = new FrameSocket(socket, {
      onFrame: (body) => {
        const speaker = speakerOf(socket, {});
        const why = speaker.certificate === undefined ? undefined : readRefusal(body);
        if (why !== undefined) return this.#tellOnce(name, `${name} refuses this node: ${why}`);
        const greeting = readHello(body, this.#options.self.protocol);
        if (greeting.kind === 'hello') this.#onHello(frames, greeting.hello, stranger);
        else this.#refuse(frames, 'node of another build', greeting);
      },
      onClose: (error) => {
        if (!(error instanceof ClusterError)) return;
        this.#options.onEvent(`a peer: ${error.message}`, { event: 'peerMisunderstood' });
      },
    });
  }

  #onHello(frames: FrameSocket, hello: Hello, { socket, name, onIntroduced }: Stranger): void {
    const speaker = speakerOf(socket, hello);
    const refusal = this.#options.refusalOf(hello, speaker);
    if (refusal !== undefined) return this.#refuse(frames, `node ${hello.from}`, refusal);
    onIntroduced();
    frames.onIntroduced();
    this.#told.forget(name);
    if (hello.offer !== undefined) return this.#onOffer(frames, hello.offer);
    this.#accept(frames);
    this.#told.forget(`node ${hello.from}`);
    const { from: peer } = hello;
    this.#options.onEvent(`accepted node ${peer}`, { event: 'peerConnected', peer });
    this.#options.onPeer(peer, frames, speaker);
  }

  #accept(socket: FrameSocket): void {
    const { protocol, run, histories } = this.#options.self;
    socket.write((writer) => writeAccept(writer, protocol, { run, history: histories?.claim() }));
  }

  /** It stays a stranger until it has hung up, and is not heard any more. */
  #refuse(socket: FrameSocket, name: string, { reason, history }: Refusal): void {
    socket.handler = DEAF;
    socket.write((writer) => writeRefusal(writer, reason, history));
    socket.end();
    this.#tellOnce(name, `refused ${name}: ${reason}`);
  }

  #tellOnce(name: string, text: string): void {
    if (this.#told.isNew(name, text)) this.#options.onEvent(text, { event: 'peerRefused' });
  }

  #onOffer(socket: FrameSocket, offer: InstallSnapshot): void {
    const sink = this.#options.onSnapshot(offer);
    if (sink === undefined) {
      socket.write((writer) =>
        writeRefusal(writer, 'the snapshot is not needed, or there is no room for it'),
      );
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
