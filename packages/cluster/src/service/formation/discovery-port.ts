import { once } from 'node:events';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { realTime, type Given, type KeyMaterial } from '@bellwether/basics';
import type { NodeId } from '@bellwether/raft';
import { readBytes } from '../../shared/transport/read-bytes.ts';
import { SecureSocketError, type SecureSockets } from '../../shared/transport/secure-socket.ts';
import {
  addressText,
  isSameAddress,
  parseAnnouncement,
  type Address,
  type Announcement,
  type ProbeResult,
} from './announcement.ts';
import { isLoopback } from '../../shared/transport/interfaces.ts';
import { LoggedOnce } from '../../shared/transport/logged-once.ts';
import { FORMATION_LIMITS } from './limits.ts';
import type { LocalApplication } from './local-application.ts';
import type { ScriptHost } from './scripts.ts';
import { explainLocalRefusal } from './vacancy.ts';

const NEWLINE = 0x0a;
/** Asks a 'local' replica for its application, without a handshake. No handshake begins with it. */
const WHICH_APPLICATION = 0x3f;
/** No replica has this name, so a formation ignores an announcement that does. */
const NO_NAME = '(none)';

/** A script's first line is a probe too, so that an earlier release answers it, without `script`. */
type Line = Announcement & { readonly script?: unknown };

/**
 * Sends and answers probes. Each is one connection that carries one line in each direction. The
 * connection of a script stays open after those lines.
 */
export class DiscoveryPort {
  /** Answers a probe. Until it is set, probes are dropped. */
  onProbe: ((request: Announcement) => Announcement) | undefined;
  readonly #security: SecureSockets;
  readonly #application: LocalApplication | undefined;
  readonly #scripts: ScriptHost | undefined;
  readonly #onDenied: ((text: string) => void) | undefined;
  readonly #denials = new LoggedOnce();
  readonly #sockets = new Set<Socket>();
  readonly #handshakes = new Set<AbortController>();
  #server: Server | undefined;

  /**
   * @param application if given, the replicas of other applications appear under another name
   * @param onDenied receives each distinct reason for which a probe was denied, as a sentence
   */
  constructor(
    security: SecureSockets,
    application?: LocalApplication,
    scripts?: ScriptHost,
    onDenied?: (text: string) => void,
  ) {
    this.#onDenied = onDenied;
    this.#scripts = scripts;
    this.#application = application;
    this.#security = security;
  }

  /** @throws the system's error, such as EADDRINUSE */
  async listen({ host, port }: Address): Promise<void> {
    const server = createServer({ noDelay: true }, (socket) =>
      this.#accept(socket, { host, port }),
    );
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
      if (error.failure === 'denied') {
        const result = await this.#explainDenial({ host, port }, request);
        const where = addressText({ host, port });
        if (result === 'denied' && this.#denials.isNew(where, error.message))
          this.#onDenied?.(`cannot connect to the replica at ${where}: ${error.message}`);
        return result;
      }
      if (error.failure === 'failed') return 'silent';
      const isLocal = host === request.host || isLoopback(host);
      return isLocal ? explainLocalRefusal({ host, port }) : 'refused';
    }
    socket.write(this.#lineOf(request));
    const answer = await readAnnouncement(socket);
    socket.destroy();
    if (answer === undefined) return 'silent';
    return this.#application?.excludes(answer, () => request) ? nameless(answer) : answer;
  }

  /** The id of the replica at an address, which ignores the probe because of its name. */
  async idAt(address: Address): Promise<NodeId | undefined> {
    const result = await this.probe(address, blankAnnouncement(address, NO_NAME));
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

  #lineOf(announcement: Line): string {
    return lineOf({ ...announcement, confinedTo: this.#application?.confinedTo });
  }

  /** Another application on this machine may well have another secret. */
  async #explainDenial(address: Address, request: Announcement): Promise<ProbeResult> {
    // The answer is not authenticated, so it must not make a member look replaced.
    const isPeer = request.peers.some((peer) => isSameAddress(peer, address));
    if (this.#application === undefined || isPeer) return 'denied';
    const socket = this.#track(connect(address)).on('error', () => undefined);
    socket.write(Uint8Array.of(WHICH_APPLICATION));
    const answer = await readAnnouncement(socket);
    socket.destroy();
    const isForeign = answer && this.#application.excludesDenying({ ...answer, ...address });
    return isForeign ? blankAnnouncement(address, NO_NAME) : 'denied';
  }

  #accept(raw: Socket, address: Address): void {
    const application = this.#application;
    this.#track(raw);
    if (application === undefined || !isLoopback(address.host)) return void this.#answer(raw);
    const timer = realTime.setTimeout(() => raw.destroy(), FORMATION_LIMITS.probeTimeoutMs);
    raw.on('error', () => undefined).once('close', () => realTime.clearTimeout(timer));
    readBytes(raw, 1, (first) => {
      if (first[0] === WHICH_APPLICATION) {
        const answer = { ...blankAnnouncement(address, NO_NAME), ...application.publicFields };
        return void raw.end(lineOf(answer)).resume();
      }
      realTime.clearTimeout(timer);
      raw.unshift(first);
      void this.#answer(raw);
    });
  }

  #answerTo(request: Announcement): Announcement | undefined {
    const { onProbe } = this;
    if (onProbe === undefined) return undefined;
    const announce = (): Announcement => onProbe(nameless(request));
    return this.#application?.excludes(request, announce) ? announce() : onProbe(request);
  }

  async #answer(raw: Socket): Promise<void> {
    // The caller reports a failed handshake.
    const socket = await this.#secure((signal) => this.#security.accept(raw, { signal })).catch(
      () => undefined,
    );
    if (socket === undefined) return;
    const request = await readAnnouncement(socket);
    const answer = request && this.#answerTo(request);
    if (answer === undefined) return void socket.destroy();
    if (request?.script === undefined || this.#scripts === undefined) {
      return void socket.end(this.#lineOf(answer), () => socket.destroy());
    }
    this.#server!.maxConnections = FORMATION_LIMITS.connectionsMax + this.#scripts.connectionsMax();
    this.#scripts.accept(request.script, socket, (script) => {
      socket.write(this.#lineOf({ ...answer, script }));
    });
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

/** Exchanges the first lines with a replica, and leaves the socket paused. */
export function greetAsScript(socket: Socket, script: object): Promise<Line | undefined> {
  const line: Line = { ...blankAnnouncement({ host: NO_NAME, port: 0 }, NO_NAME), script };
  socket.write(lineOf(line));
  return readAnnouncement(socket);
}

const lineOf = (line: Line): string => `${JSON.stringify(line)}\n`;

const nameless = (announcement: Announcement): Announcement => ({ ...announcement, name: NO_NAME });

function blankAnnouncement(address: Address, name: string): Announcement {
  const flags = { isRunning: false, isLeaving: false, isClosing: false };
  return { ...address, ...flags, name, id: 1, peers: [], appliedIndex: 0 };
}

/** Resolves to undefined if the line is malformed, too long or late. */
function readAnnouncement(socket: Socket): Promise<Line | undefined> {
  return new Promise((resolve) => {
    const chunks: Buffer[] = [];
    let bytes = 0;
    const end = (announcement?: Announcement): void => {
      realTime.clearTimeout(timer);
      socket.pause().off('data', onData);
      resolve(announcement);
    };
    const onData = (chunk: Buffer): void => {
      const length = chunk.indexOf(NEWLINE) + 1 || chunk.length;
      chunks.push(chunk.subarray(0, length));
      bytes += length;
      if (bytes > FORMATION_LIMITS.announcementBytesMax) end();
      else if (chunk.includes(NEWLINE)) end(parseAnnouncement(Buffer.concat(chunks).toString()));
      if (length < chunk.length) socket.unshift(chunk.subarray(length));
    };
    const timer = realTime.setTimeout(() => end(), FORMATION_LIMITS.probeTimeoutMs);
    socket.once('close', () => end());
    socket.on('data', onData).resume();
  });
}
