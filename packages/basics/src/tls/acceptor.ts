import type { Socket } from 'node:net';
import { createServer, type Server, type TLSSocket, type TlsOptions } from 'node:tls';

/** Callbacks for a handshake. One is called, or none if the remote side hangs up. */
export interface OnHandshake {
  readonly onSecure: (socket: TLSSocket) => void;
  readonly onFailed: (error: Error) => void;
}

/**
 * Upgrades accepted connections to TLS, using a `tls.Server` that does not listen. That server
 * returns new socket objects, which are matched to the originals by their two endpoints.
 */
export class TlsAcceptor {
  readonly #server: Server;
  readonly #pending = new Map<string, OnHandshake>();

  constructor(options: TlsOptions) {
    this.#server = createServer(options, (socket) => {
      const then = this.#take(socket);
      // The connection has just been reset.
      if (then === undefined) socket.destroy();
      else then.onSecure(socket);
    });
    if (options.allowPartialTrustChain === true) allowPartialTrustChain(this.#server);
    this.#server.on('tlsClientError', (error, socket) => this.#take(socket)?.onFailed(error));
  }

  /** @param socket must not have been read from */
  accept(socket: Socket, then: OnHandshake): void {
    const ends = endsOf(socket);
    this.#pending.set(ends, then);
    socket.once('close', () => {
      if (this.#pending.get(ends) === then) this.#pending.delete(ends);
    });
    this.#server.emit('connection', socket);
  }

  #take(socket: Socket): OnHandshake | undefined {
    const ends = endsOf(socket);
    const then = this.#pending.get(ends);
    this.#pending.delete(ends);
    return then;
  }
}

/** The undocumented field in which a `tls.Server` keeps its secure context. */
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
