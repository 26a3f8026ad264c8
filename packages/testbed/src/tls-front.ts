import { once } from 'node:events';
import { connect, type AddressInfo, type Socket } from 'node:net';
import { createServer, type Server, type TLSSocket, type TlsOptions } from 'node:tls';

/** The details of a client's TLS handshake. */
interface Seen {
  /** The server name that the client requested (SNI). */
  readonly name: string | false;
  /** The common name in the client's certificate, if it presented one. */
  readonly client: string | undefined;
  readonly isResumed: boolean;
}

/** A TLS-terminating proxy in front of a local server. */
export class TlsFront {
  /** All connections that completed the handshake, oldest first. */
  readonly seen: Seen[] = [];
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();

  private constructor(server: Server) {
    this.#server = server;
  }

  static async start(serverPort: number, options: TlsOptions): Promise<TlsFront> {
    const server = createServer(options);
    const front = new TlsFront(server);
    server.on('secureConnection', (socket) => front.#join(socket, serverPort));
    server.on('connection', (socket: Socket) => front.#keep(socket));
    server.listen(0, '127.0.0.1');
    await once(server, 'listening');
    return front;
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  /** New connections are answered with this certificate. */
  renew(options: TlsOptions): void {
    this.#server.setSecureContext(options);
  }

  /** Ends all connections. */
  cut(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  async stop(): Promise<void> {
    const closed = once(this.#server, 'close');
    this.#server.close();
    this.cut();
    await closed;
  }

  #join(client: TLSSocket, serverPort: number): void {
    const { servername: name = false } = client as { readonly servername?: string | false };
    const shown = client.getPeerX509Certificate()?.subject.replace('CN=', '');
    this.seen.push({ name, client: shown, isResumed: client.isSessionReused() });
    const server = connect(serverPort, '127.0.0.1');
    this.#keep(server);
    client.pipe(server).pipe(client);
    client.on('error', () => server.destroy());
    client.on('close', () => server.destroy());
    server.on('close', () => client.destroySoon());
  }

  #keep(socket: Socket): void {
    this.#sockets.add(socket);
    socket.on('error', () => undefined);
    socket.on('close', () => this.#sockets.delete(socket));
  }
}
