import { createServer, type Socket } from 'node:net';
import { JuteReader } from '@bellwether/protocol';
import { closeServer, listenOnFreePort, LOOPBACK } from './ports.ts';

/** In a connect request: after the frame length, protocol version, last zxid and timeout. */
const SESSION_ID_OFFSET = 20;
const SESSION_ID_END = SESSION_ID_OFFSET + 8;

/**
 * A test node's port for clients. It stays bound while the node is down, so that the connect
 * string stays valid, and it refuses the sessions that are cut off.
 */
export class ClientPort {
  port = 0;
  /** Takes a connection; undefined while the node is down. */
  accept: ((socket: Socket) => void) | undefined;
  readonly #cutOff: ReadonlySet<number>;
  readonly #sockets = new Set<Socket>();
  readonly #server = createServer({ noDelay: true }, (socket) => this.#onSocket(socket));

  /** @param cutOff the IDs of the sessions to refuse */
  constructor(cutOff: ReadonlySet<number>) {
    this.#cutOff = cutOff;
  }

  get address(): string {
    return `${LOOPBACK}:${this.port}`;
  }

  async open(): Promise<void> {
    this.port = await listenOnFreePort(this.#server);
  }

  close(): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    return closeServer(this.#server);
  }

  #onSocket(socket: Socket): void {
    this.#sockets.add(socket);
    socket.on('close', () => this.#sockets.delete(socket));
    socket.on('error', () => socket.destroy());
    if (this.accept === undefined) return void socket.destroy();
    let received = Buffer.alloc(0);
    const onData = (chunk: Buffer): void => {
      received = Buffer.concat([received, chunk]);
      // A frame length starts with a zero byte, and a four-letter word does not.
      const isFrame = received[0] === 0;
      if (isFrame && received.length < SESSION_ID_END) return;
      const sessionId = isFrame ? new JuteReader(received, SESSION_ID_OFFSET).readLong() : 0;
      if (this.accept === undefined || this.#cutOff.has(sessionId)) return void socket.destroy();
      socket.off('data', onData).pause().unshift(received);
      this.accept(socket);
      socket.resume();
    };
    socket.on('data', onData);
  }
}
