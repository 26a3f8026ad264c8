import { once } from 'node:events';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import type { Identity } from '@bellwether/protocol';
import { type ListenConfig, plainAddress } from '../../common/addresses.ts';
import { assert } from '../../common/assert.ts';
import { certifiedIdentities } from '../../tls/certified.ts';
import { SERVER_LIMITS } from '../limits.ts';
import type { ReadGuarantee } from '../server-config.ts';
import type { ZookeeperServerOptions } from '../zookeeper-server-options.ts';
import type { ClientSocket } from './client-socket.ts';
import type { ServerStats } from './server-stats.ts';

const NOBODY: readonly Identity[] = [];

export interface ClientListenerParts {
  /** `door` judges those who come by TLS; it is there where the settings have TLS for clients. */
  readonly options: Pick<ZookeeperServerOptions, 'settings' | 'log' | 'tls'>;
  readonly stats: ServerStats;
  /** @param proved what its certificate says of it */
  readonly onConnection: (
    socket: ClientSocket,
    proved: readonly Identity[],
    reads: ReadGuarantee,
  ) => void;
}

/** Accepts clients on the ports that they have, in clear and by TLS, and counts them per address. */
export class ClientListener {
  readonly #options: ClientListenerParts['options'];
  readonly #stats: ServerStats;
  readonly #onConnection: ClientListenerParts['onConnection'];
  readonly #reads: ReadGuarantee;
  readonly #countByAddress = new Map<string, number>();
  readonly #servers: Server[] = [];
  #count = 0;
  /** Where clients are accepted by TLS alone; undefined: nowhere. */
  secureAddress: AddressInfo | undefined;

  constructor({ options, stats, onConnection }: ClientListenerParts) {
    this.#options = options;
    this.#stats = stats;
    this.#reads = options.settings.reads ?? 'sequential';
    this.#onConnection = onConnection;
  }

  /**
   * @returns where clients are accepted; in clear, if they are anywhere
   * @throws the system's error, e.g. EADDRINUSE
   */
  async listen(): Promise<AddressInfo> {
    try {
      return await this.#openAll();
    } catch (error) {
      // All or none: the next try must not find a port taken by this one.
      for (const server of this.#servers.splice(0)) server.close();
      throw error;
    }
  }

  async #openAll(): Promise<AddressInfo> {
    const { client, security } = this.#options.settings;
    const tls = security?.clients;
    let address: AddressInfo | undefined;
    if (client.port !== undefined) {
      const takes = tls?.otherPort ?? 'plain';
      address = await this.#open({ ...client, port: client.port }, takes);
    }
    this.secureAddress = tls?.listen && (await this.#open(tls.listen, 'tls'));
    const main = address ?? this.secureAddress;
    assert(main !== undefined, 'the settings have a port for clients');
    await this.#openLinearizable();
    return main;
  }

  /** It lets in nobody whom the main port would not. */
  async #openLinearizable(): Promise<void> {
    const { client, security, linearizablePort: port } = this.#options.settings;
    if (port === undefined) return;
    const tls = security?.clients;
    const isSecure = client.port === undefined;
    const address = isSecure ? tls?.listen?.address : client.address;
    const takes = isSecure ? 'tls' : (tls?.otherPort ?? 'plain');
    await this.#open({ address, port }, takes, 'linearizable');
  }

  async #open(
    { address, port }: ListenConfig,
    takes: 'plain' | 'tls' | 'both',
    reads = this.#reads,
  ): Promise<AddressInfo> {
    const onSocket =
      takes === 'plain'
        ? (socket: Socket): void => this.accept(socket, NOBODY, reads)
        : (socket: Socket): void => this.#judge(socket, takes, reads);
    const server = createServer({ noDelay: true }, onSocket);
    this.#servers.push(server);
    server.listen({ port, host: address, backlog: SERVER_LIMITS.listenBacklog });
    await once(server, 'listening');
    server.on('error', (error) =>
      this.#options.log.event('clientPortFailed', 'client port failed', { error }),
    );
    return server.address() as AddressInfo;
  }

  /** Accepts nobody any more. Resolves when the last connection is gone. */
  async close(): Promise<void> {
    await Promise.all(
      this.#servers.map((server) => new Promise((resolve) => server.close(resolve))),
    );
  }

  /** Somebody connected, in clear; or from within this node, which knows who it is. */
  accept(socket: ClientSocket, proved: readonly Identity[] = NOBODY, reads = this.#reads): void {
    if (this.#admit(socket)) this.#onConnection(socket, proved, reads);
  }

  /** Its place is counted before it has said a word. */
  #judge(socket: Socket, takes: 'tls' | 'both', reads: ReadGuarantee): void {
    const { tls } = this.#options;
    if (tls === undefined || !this.#admit(socket)) return;
    const decided = this.#countHandshake(socket);
    const address = plainAddress(socket.remoteAddress ?? 'unknown');
    tls.open(socket, takes, {
      onPlain: () => {
        decided();
        this.#onConnection(socket, NOBODY, reads);
        socket.resume();
      },
      onSecure: (secure, certificate) => {
        decided();
        this.#onConnection(secure, this.#provedBy(certificate), reads);
      },
      onRefused: (reason) => {
        this.#stats.handshakesFailed++;
        const text = 'Unsuccessful handshake with session 0x0';
        this.#options.log.event('handshakeFailed', text, { address, reason });
      },
    });
  }

  /** Call what is returned when it is known who it is; a client that goes before that is counted no more either. */
  #countHandshake(socket: Socket): () => void {
    const stats = this.#stats;
    let isPending = true;
    stats.handshakesPending++;
    const onDecided = (): void => {
      if (isPending) stats.handshakesPending--;
      isPending = false;
    };
    socket.once('close', onDecided);
    return onDecided;
  }

  /** Whoever shows a certificate is known by its subject from the beginning. */
  #provedBy(certificate: Buffer | undefined): readonly Identity[] {
    if (certificate === undefined) return NOBODY;
    return certifiedIdentities(certificate, this.#options.settings.security?.superSubject);
  }

  #admit(socket: ClientSocket): boolean {
    const address = socket.remoteAddress;
    // The client may be gone again already.
    if (address === undefined) {
      socket.destroy();
      return false;
    }
    if (this.#hasRoomFor(address)) {
      this.#add(address, 1);
      socket.on('close', () => this.#add(address, -1));
      return true;
    }
    this.#stats.connectionsRejected++;
    socket.on('error', () => undefined);
    socket.destroy();
    return false;
  }

  /** Where there is none, that is told in ZooKeeper's words: alerts search for them. */
  #hasRoomFor(address: string): boolean {
    const { settings, log } = this.#options;
    const { connectionsPerAddressMax, connectionsMax } = settings.limits;
    if (connectionsMax > 0 && this.#count >= connectionsMax) {
      const text = `Too many connections max allowed is ${connectionsMax}`;
      log.event('tooManyConnectionsInAll', text);
      return false;
    }
    const count = this.#countByAddress.get(address) ?? 0;
    if (connectionsPerAddressMax === 0 || count < connectionsPerAddressMax) return true;
    const plain = plainAddress(address);
    const text = `Too many connections from /${plain} - max is ${connectionsPerAddressMax}`;
    log.event('tooManyConnections', text, { address: plain });
    return false;
  }

  #add(address: string, change: number): void {
    this.#count += change;
    const count = (this.#countByAddress.get(address) ?? 0) + change;
    if (count === 0) this.#countByAddress.delete(address);
    else this.#countByAddress.set(address, count);
  }
}
