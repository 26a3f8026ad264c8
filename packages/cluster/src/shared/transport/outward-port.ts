import { once } from 'node:events';
import { type AddressInfo, createServer, type Server } from 'node:net';
import { type Lookup, lookUpAddresses, realTime } from '@bellwether/basics';
import { LIMITS } from '../limits.ts';
import {
  addressesForOthers,
  isLoopback,
  isMachineName,
  preferredAmong,
  remoteAmong,
  sourceAddressAmong,
} from './interfaces.ts';
import { bracketed } from './remote-peer.ts';

export interface OutwardPortOptions {
  /** It is listening, and also receives the connections to the further addresses. */
  readonly server: Server;
  /** As configured; undefined means all interfaces. */
  readonly host: string | undefined;
  /** For the log: `peers`, `metrics`. */
  readonly use: string;
  readonly lookup?: Lookup;
  readonly onEvent: (text: string, note: { event: 'portOpened' | 'portUnavailable' }) => void;
}

/**
 * The addresses of a listening port. A machine's own name may mean another address there than it
 * does elsewhere, as with Debian's `127.0.1.1`. A port on such a name also listens on the address
 * that the other machines reach, but only once a peer is on another machine. Logs every address.
 */
export class OutwardPort {
  readonly #options: OutwardPortOptions;
  readonly #bound: AddressInfo;
  readonly #further = new Map<string, Server>();
  /** The peers' hosts that are being examined, or that can reach this port. */
  readonly #examined = new Set<string>();
  readonly #unavailable = new Set<string>();
  #peers: readonly string[] = [];
  #own: Promise<readonly string[]> | undefined;
  #retry: NodeJS.Timeout | undefined;
  #isClosed = false;

  constructor(options: OutwardPortOptions) {
    this.#options = options;
    this.#bound = options.server.address() as AddressInfo;
    this.#logOpened(this.#bound.address);
  }

  /** Opens the port to these hosts, in the background. Replaces the previous list. */
  setPeers(hosts: readonly string[]): void {
    const { host } = this.#options;
    this.#peers = hosts;
    if (host === undefined || !isMachineName(host) || this.#isClosed) return;
    for (const peer of hosts) {
      if (peer === host || this.#examined.has(peer)) continue;
      this.#examined.add(peer);
      this.#openTo(peer, host).catch(() => this.#retryLater(peer));
    }
  }

  /** Closes the further addresses, but not `server`. Resolves when their connections have ended. */
  async close(): Promise<void> {
    this.#isClosed = true;
    realTime.clearTimeout(this.#retry);
    const servers = [...this.#further.values()];
    await Promise.all(servers.map((server) => new Promise((resolve) => server.close(resolve))));
  }

  /** Rejects if a name has no address yet, the peer has no route, or the address is in use. */
  async #openTo(peer: string, host: string): Promise<void> {
    const { lookup = lookUpAddresses } = this.#options;
    const found = await (this.#own ??= lookup(host));
    if (found.length === 1 && !isLoopback(this.#bound.address)) return;
    const remote = preferredAmong(await remoteAmong(await lookup(peer)));
    if (remote.length === 0) return;
    const source = await sourceAddressAmong(remote);
    if (source === undefined) throw new Error(`no route to ${peer}`);
    const foreign = await remoteAmong(found);
    for (const address of addressesForOthers(found, foreign, source)) {
      if (!foreign.includes(address)) await this.#listenOn(address);
    }
  }

  async #listenOn(host: string): Promise<void> {
    const { server, use, onEvent } = this.#options;
    const { address, port } = this.#bound;
    if (this.#isClosed || host === address || this.#further.has(host)) return;
    const further = createServer({ noDelay: true }, (socket) => server.emit('connection', socket));
    // A failed accept, as after EMFILE, concerns only one caller.
    further.on('error', () => undefined);
    this.#further.set(host, further);
    try {
      await once(further.listen({ host, port, exclusive: true }), 'listening');
      this.#logOpened(host);
    } catch (error) {
      this.#further.delete(host);
      const text = `cannot listen on ${bracketed(host)}:${port} for ${use}: ${(error as Error).message}`;
      if (!this.#unavailable.has(host)) onEvent(text, { event: 'portUnavailable' });
      this.#unavailable.add(host);
      throw error;
    }
  }

  #retryLater(peer: string): void {
    this.#examined.delete(peer);
    this.#own = undefined;
    if (this.#isClosed) return;
    const retry = (): void => {
      this.#retry = undefined;
      this.setPeers(this.#peers);
    };
    this.#retry ??= realTime.setTimeout(retry, LIMITS.outwardRetryMs).unref();
  }

  #logOpened(host: string): void {
    const { use, onEvent } = this.#options;
    const text = `listening on ${bracketed(host)}:${this.#bound.port} for ${use}`;
    onEvent(text, { event: 'portOpened' });
  }
}
