import type { Socket } from 'node:net';
import { createServer, type Server, type TLSSocket, type TlsOptions } from 'node:tls';

/** How a handshake ended: one of them is called, or nothing when the caller hung up. */
export interface OnHandshake {
  readonly onSecure: (socket: TLSSocket) => void;
  readonly onFailed: (error: Error) => void;
}

/**
 * Makes connections that were accepted secure, with a `tls.Server` that listens nowhere. That one
 * hands over sockets of its own, so whose they are is told by the two ends of the connection.
 */
export class TlsAcceptor {
  readonly #server: Server;
  readonly #underWay = new Map<string, OnHandshake>();

  constructor(options: TlsOptions) {
    this.#server = createServer(options, (socket) => {
      const then = this.#take(socket);
      // It was reset in this very moment.
      if (then === undefined) socket.destroy();
      else then.onSecure(socket);
    });
    if (options.allowPartialTrustChain === true) allowPartialTrustChain(this.#server);
    this.#server.on('tlsClientError', (error, socket) => this.#take(socket)?.onFailed(error));
  }

  /** @param socket from which nothing has been taken */
  accept(socket: Socket, then: OnHandshake): void {
    const ends = endsOf(socket);
    this.#underWay.set(ends, then);
    socket.once('close', () => {
      if (this.#underWay.get(ends) === then) this.#underWay.delete(ends);
    });
    this.#server.emit('connection', socket);
  }

  #take(socket: Socket): OnHandshake | undefined {
    const ends = endsOf(socket);
    const then = this.#underWay.get(ends);
    this.#underWay.delete(ends);
    return then;
  }
}

/** Where a `tls.Server` keeps its secure context; Node.js does not document it. */
interface ServerInternals {
  readonly _sharedCreds?: { readonly context?: { setAllowPartialTrustChain?(): void } };
}

/**
 * `tls.createServer` ignores the option of this name, and accepts no ready-made context. Should
 * these internals change, the server trusts less, never more: only chains that end in a root.
 */
function allowPartialTrustChain(server: Server): void {
  (server as ServerInternals)._sharedCreds?.context?.setAllowPartialTrustChain?.();
}

const endsOf = ({ localAddress, localPort, remoteAddress, remotePort }: Socket): string =>
  `${localAddress} ${localPort} ${remoteAddress} ${remotePort}`;
