import type { ServerResponse } from 'node:http';
import type { Socket } from 'node:net';

/** Identifies a connection both before and after its TLS handshake. */
const keyOf = (socket: Socket): string =>
  `${socket.localAddress} ${socket.remoteAddress} ${socket.remotePort}`;

/** Limits the connections of an HTTP port, such that idle ones cannot lock a probe out. */
export class HttpConnections {
  /** Oldest first. */
  readonly #all = new Map<string, { readonly socket: Socket; requests: number }>();
  readonly #sizeMax: number;

  constructor(sizeMax: number) {
    this.#sizeMax = sizeMax;
  }

  get size(): number {
    return this.#all.size;
  }

  /** At the limit, closes the oldest connection without a request, which may be the new one. */
  add(socket: Socket): void {
    const key = keyOf(socket);
    this.#all.set(key, { socket, requests: 0 });
    socket.once('close', () => this.#all.get(key)?.socket === socket && this.#all.delete(key));
    for (const [oldest, connection] of this.#all) {
      if (this.#all.size <= this.#sizeMax) return;
      if (connection.requests > 0) continue;
      this.#all.delete(oldest);
      connection.socket.destroy();
    }
  }

  onRequest(socket: Socket, response: ServerResponse): void {
    const connection = this.#all.get(keyOf(socket));
    if (connection === undefined) return;
    connection.requests += 1;
    response.once('close', () => (connection.requests -= 1));
  }
}
