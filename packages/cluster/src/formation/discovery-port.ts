import { once } from 'node:events';
import { createServer, type Server, type Socket } from 'node:net';
import { realTime, type Given, type KeyMaterial } from '@bellwether/basics';
import type { NodeId } from '@bellwether/raft';
import { SecureSocketError, type SecureSockets } from '../transport/secure-socket.ts';
import {
  parseAnnouncement,
  type Address,
  type Announcement,
  type ProbeResult,
} from './announcement.ts';
import { FORMATION_LIMITS } from './limits.ts';

const NEWLINE = 0x0a;

/** Sends and answers probes. Each is one connection that carries one line in each direction. */
export class DiscoveryPort {
  /** Answers a probe. Until it is set, probes are dropped. */
  onProbe: ((request: Announcement) => Announcement) | undefined;
  readonly #security: SecureSockets;
  readonly #sockets = new Set<Socket>();
  readonly #handshakes = new Set<AbortController>();
  #server: Server | undefined;

  constructor(security: SecureSockets) {
    this.#security = security;
  }

  /** @throws the system's error, such as EADDRINUSE */
  async listen({ host, port }: Address): Promise<void> {
    const server = createServer({ noDelay: true }, (socket) => void this.#answer(socket));
    server.maxConnections = FORMATION_LIMITS.connectionsMax;
    // Exclusive, because the workers of `node:cluster` would otherwise share one port.
    server.listen({ host, port, exclusive: true });
    await once(server, 'listening');
    // A failed accept concerns one probe, which its sender repeats.
    server.on('error', () => undefined);
    this.#server = server;
  }

  async probe({ host, port }: Address, request: Announcement): Promise<ProbeResult> {
    let socket: Socket;
    try {
      socket = await this.#secure((signal) => this.#security.connect(host, port, { signal }));
    } catch (error) {
      if (!(error instanceof SecureSocketError)) throw error;
      return error.failure === 'failed' ? 'silent' : error.failure;
    }
    socket.write(`${JSON.stringify(request)}\n`);
    const answer = await readAnnouncement(socket);
    socket.destroy();
    return answer ?? 'silent';
  }

  /** The id of the replica at an address, which ignores the probe because of its name. */
  async idAt(address: Address): Promise<NodeId | undefined> {
    const flags = { isRunning: false, isLeaving: false, isClosing: false };
    const request = { ...address, ...flags, name: '(none)', id: 1, peers: [], appliedIndex: 0 };
    const result = await this.probe(address, request);
    return typeof result === 'string' ? undefined : result.id;
  }

  renewCertificates(material: Given<KeyMaterial>): void {
    this.#security.renewCertificates(material);
  }

  close(): void {
    this.onProbe = undefined;
    this.#server?.close();
    for (const handshake of this.#handshakes) handshake.abort();
    for (const socket of this.#sockets) socket.destroy();
  }

  async #answer(raw: Socket): Promise<void> {
    this.#track(raw);
    // The caller reports a failed handshake.
    const socket = await this.#secure((signal) => this.#security.accept(raw, { signal })).catch(
      () => undefined,
    );
    if (socket === undefined) return;
    const request = await readAnnouncement(socket);
    const answer = request && this.onProbe?.(request);
    if (answer === undefined) socket.destroy();
    else socket.end(`${JSON.stringify(answer)}\n`, () => socket.destroy());
  }

  async #secure(begin: (signal: AbortSignal) => Promise<Socket>): Promise<Socket> {
    const handshake = new AbortController();
    this.#handshakes.add(handshake);
    try {
      return this.#track(await begin(handshake.signal));
    } finally {
      this.#handshakes.delete(handshake);
    }
  }

  #track(socket: Socket): Socket {
    this.#sockets.add(socket);
    return socket.once('close', () => this.#sockets.delete(socket));
  }
}

/** Resolves to undefined if the line is malformed, too long or late. */
function readAnnouncement(socket: Socket): Promise<Announcement | undefined> {
  return new Promise((resolve) => {
    const chunks: Buffer[] = [];
    let bytes = 0;
    const end = (announcement?: Announcement): void => {
      realTime.clearTimeout(timer);
      socket.off('data', onData);
      resolve(announcement);
    };
    const onData = (chunk: Buffer): void => {
      chunks.push(chunk);
      bytes += chunk.length;
      if (bytes > FORMATION_LIMITS.announcementBytesMax) end();
      else if (chunk.includes(NEWLINE)) end(parseAnnouncement(Buffer.concat(chunks).toString()));
    };
    const timer = realTime.setTimeout(() => end(), FORMATION_LIMITS.probeTimeoutMs);
    socket.once('close', () => end());
    socket.on('data', onData).resume();
  });
}
