import { once } from 'node:events';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import type { OutwardPort } from '@bellwether/cluster/internal';
import type { Identity } from '@bellwether/protocol';
import { type ListenConfig, plainAddress } from '../../common/addresses.ts';
import { assert } from '../../common/assert.ts';
import { openOutward } from '../../node/outward-port.ts';
import type { ClaimSlot, ClientSlots } from '../../node/resources/client-slots.ts';
import { certifiedIdentities } from '../../tls/certified.ts';
import { SERVER_LIMITS } from '../limits.ts';
import type { ReadGuarantee } from '../server-config.ts';
import type { ZookeeperServerOptions } from '../zookeeper-server-options.ts';
import type { ClientSocket } from './client-socket.ts';
import { ConnectionLimits, type ConnectionLimitsParts } from './connection-limits.ts';
import type { ServerStats } from './server-stats.ts';

const NONE: readonly Identity[] = [];
const USE_SUFFIXES = { plain: '', tls: ' with TLS', both: ' with or without TLS' } as const;

export interface ClientListenerParts extends ConnectionLimitsParts {
  /** `tls` is present if the settings have TLS for clients. */
  readonly options: Pick<ZookeeperServerOptions, 'settings' | 'log' | 'nowMs' | 'tls'>;
  /** @param proved the identities from the client's certificate */
  readonly onConnection: (
    socket: ClientSocket,
    proved: readonly Identity[],
    reads: ReadGuarantee,
    claimSlot?: ClaimSlot,
  ) => void;
}

/** Accepts clients on the plaintext and TLS ports. */
export class ClientListener {
  readonly #options: ClientListenerParts['options'];
  readonly #stats: ServerStats;
  readonly #onConnection: ClientListenerParts['onConnection'];
  readonly #slots: ClientSlots;
  readonly #reads: ReadGuarantee;
  readonly #limits: ConnectionLimits;
  readonly #servers: Server[] = [];
  readonly #outward: OutwardPort[] = [];
  /** The TLS-only port, if there is one. */
  secureAddress: AddressInfo | undefined;

  constructor({ options, stats, resources, onConnection }: ClientListenerParts) {
    this.#slots = resources.slots;
    this.#limits = new ConnectionLimits({ options, stats, resources });
    this.#options = options;
    this.#stats = stats;
    this.#reads = options.settings.reads ?? 'sequential';
    this.#onConnection = onConnection;
  }

  /**
   * @returns the main client address: the plaintext one, if there is one
   * @throws the system's error, such as EADDRINUSE
   */
  async listen(): Promise<AddressInfo> {
    try {
      return await this.#openAll();
    } catch (error) {
      // All or none, so that a retry does not find a port held by this attempt.
      for (const port of this.#outward.splice(0)) void port.close();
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

  /** It has the same TLS requirements as the main port. */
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
        ? (socket: Socket): void => this.#acceptPlain(socket, reads)
        : (socket: Socket): void => this.#handshake(socket, takes, reads);
    const server = createServer({ noDelay: true }, onSocket);
    this.#servers.push(server);
    server.listen({ port, host: address, backlog: SERVER_LIMITS.listenBacklog });
    await once(server, 'listening');
    this.#slots.addPort(server);
    server.on('error', (error) =>
      this.#options.log.event('clientPortFailed', 'client port failed', { error }),
    );
    const { settings, log } = this.#options;
    const use = `${reads === this.#reads ? '' : 'linearizable '}clients${USE_SUFFIXES[takes]}`;
    this.#outward.push(openOutward(server, { host: address, use, settings, log }));
    return server.address() as AddressInfo;
  }

  /** Stops accepting. Resolves when the last connection has closed. */
  async close(): Promise<void> {
    await Promise.all([
      ...this.#outward.map((port) => port.close()),
      ...this.#servers.map((server) => new Promise((resolve) => server.close(resolve))),
    ]);
  }

  /** Accepts a connection that did not come through a port. */
  accept(socket: ClientSocket, proved: readonly Identity[] = NONE): void {
    if (this.#limits.admitLocal(socket)) this.#onConnection(socket, proved, this.#reads);
  }

  #acceptPlain(socket: Socket, reads: ReadGuarantee): void {
    const claimSlot = this.#limits.admit(socket);
    if (claimSlot !== undefined) this.#onConnection(socket, NONE, reads, claimSlot);
  }

  /** The connection counts against the limits from before its handshake. */
  #handshake(socket: Socket, takes: 'tls' | 'both', reads: ReadGuarantee): void {
    const { tls } = this.#options;
    const claimSlot = this.#limits.admit(socket);
    if (tls === undefined || claimSlot === undefined) return;
    const decided = this.#countHandshake(socket);
    const address = plainAddress(socket.remoteAddress ?? 'unknown');
    tls.open(socket, takes, {
      onPlain: () => {
        decided();
        this.#onConnection(socket, NONE, reads, claimSlot);
        socket.resume();
      },
      onSecure: (secure, certificate) => {
        decided();
        this.#onConnection(secure, this.#provedBy(certificate), reads, claimSlot);
      },
      onRefused: (reason) => {
        this.#stats.handshakesFailed++;
        const text = 'Unsuccessful handshake with session 0x0';
        this.#options.log.event('handshakeFailed', text, { address, reason });
      },
    });
  }

  /** Call the returned function when the handshake ends. A disconnect also ends the count. */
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

  /** A client's certificate authenticates it by its subject. */
  #provedBy(certificate: Buffer | undefined): readonly Identity[] {
    if (certificate === undefined) return NONE;
    return certifiedIdentities(certificate, this.#options.settings.security?.superSubject);
  }
}
