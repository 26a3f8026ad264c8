import type { Socket } from 'node:net';
import type { Logger } from '../../common/log/logger.ts';
import { FORWARD_LIMITS } from '../limits.ts';
import { connectLocally, isShortage, whyOutOfReach } from '../process/listening.ts';
import type { Gate } from '../process/program-socket.ts';
import type { ForwardedPort, PortKind } from '../settings.ts';
import { remoteSources } from './remote-clients.ts';
import { reset } from './splice.ts';
import { TcpSession } from './tcp-session.ts';

/** The port that a client has reached, as its replica knows it. */
export interface Destination {
  readonly port: number;
  readonly target: number;
  readonly kind: PortKind;
  /** The client is on another machine. */
  readonly isRemote?: boolean;
}

export const destinationOf = ({ listen, target, kind }: ForwardedPort): Destination => ({
  port: listen.port,
  target,
  kind,
});

/** The active replica's connections to one instance, for the clients of all replicas. */
export class ProgramPorts {
  readonly token: number;
  readonly #ports: readonly ForwardedPort[];
  readonly #log: Logger;
  readonly #gate: Gate | undefined;
  /** The HTTP connections, which a replica closes when their request has been answered. */
  readonly #finite = new Set<Socket>();
  /** Those that no drain waits for. */
  readonly #endless = new Set<Socket>();
  readonly #sessions = new Map<Socket, TcpSession>();
  #awaited: { readonly sockets: Set<Socket>; readonly onClosed: () => void } | undefined;
  #state: 'open' | 'settling' | 'closed' = 'open';
  #heard = { bytes: 0, atMs: 0 };
  #bytesOfClosed = 0;

  constructor(token: number, ports: readonly ForwardedPort[], log: Logger, gate?: Gate) {
    this.token = token;
    this.#ports = ports;
    this.#log = log;
    this.#gate = gate;
  }

  /** The number of connections that `drain` waits for. */
  get unfinished(): number {
    return this.#finite.size;
  }

  async connect(destination: Destination, signal: AbortSignal): Promise<Socket> {
    const { kind, target } = this.#find(destination);
    this.#checkOpen();
    const sources = destination.isRemote ? remoteSources() : undefined;
    const socket = await connectLocally(target, signal, sources).catch(async (cause: Error) => {
      const fault = sources && (await whyOutOfReach(target, signal, sources));
      const message = isShortage(cause)
        ? `this replica has run out of ports or open files for connections to port ${target}`
        : `the program ${fault ?? `does not accept connections on port ${target}`}`;
      // The checks report a first port that refuses everyone.
      const isNew = target !== this.#ports[0]!.target || fault !== undefined || isShortage(cause);
      if (this.#state !== 'closed' && isNew) this.#log.warn(message);
      throw new Error(message, { cause });
    });
    socket.gate = this.#gate;
    if (this.#state === 'closed') socket.destroy();
    this.#checkOpen();
    if (kind !== 'http') {
      this.#sessions.set(socket, new TcpSession(socket));
      return socket.once('close', () => this.#sessions.delete(socket));
    }
    this.#finite.add(socket);
    return socket.once('close', () => {
      this.#bytesOfClosed += socket.bytesRead;
      this.#endless.delete(socket);
      this.#onFinished(socket);
    });
  }

  markEndless(socket: Socket): void {
    if (!this.#finite.has(socket)) return;
    this.#endless.add(socket);
    this.#onFinished(socket);
  }

  /** For how long requests have been open without a byte from the program, as of the earlier calls. */
  silentMs(): number {
    const nowMs = performance.now();
    let bytes = this.#bytesOfClosed;
    for (const socket of [...this.#finite, ...this.#endless]) bytes += socket.bytesRead;
    if (bytes !== this.#heard.bytes || this.#finite.size === 0 || this.#heard.atMs === 0)
      this.#heard = { bytes, atMs: nowMs };
    return nowMs - this.#heard.atMs;
  }

  /** The program has answered a check. */
  onHeard(): void {
    this.#heard.atMs = performance.now();
  }

  /** Refuses further connections, and resolves when no HTTP request can be in flight. */
  drain(): Promise<void> {
    const overdue = this.#state === 'settling' ? [...this.#awaited!.sockets] : [];
    const text = `${overdue.length} requests have not ended in time, and are cut off`;
    if (overdue.length > 0) this.#log.event('requestsOpen', text);
    this.#awaited = undefined;
    for (const socket of overdue) this.markEndless(socket);
    this.#state = 'closed';
    return this.#untilFiniteClosed();
  }

  /** Accepts connections again, and resolves when those that have outlasted the drain have ended. */
  settle(): Promise<void> {
    this.#state = 'settling';
    return this.#untilFiniteClosed();
  }

  /** The program is being stopped. Many would wait for their clients until they are killed. */
  close(stopTimeoutMs: number): void {
    this.#state = 'closed';
    for (const session of this.#sessions.values()) session.onStopping(stopTimeoutMs);
    setTimeout(() => this.#reportSessions(), stopTimeoutMs * FORWARD_LIMITS.tcpLateShare).unref();
    const closeEndless = (): void => this.#endless.forEach((socket) => socket.destroy());
    setTimeout(closeEndless, FORWARD_LIMITS.endlessMs).unref();
  }

  /** Ends all connections, although the program lives on. A reset keeps a part from passing for the whole. */
  cut(): void {
    for (const socket of [...this.#finite, ...this.#endless, ...this.#sessions.keys()])
      reset(socket);
  }

  #reportSessions(): void {
    if (this.#sessions.size > 0)
      this.#log.event('clientsOpen', 'the program still has TCP clients, which are cut off');
  }

  /** A release may change the program's port, and replicas on one machine differ in the public one. */
  #find({ port, target, kind }: Destination): ForwardedPort {
    const ofKind = this.#ports.filter((it) => it.kind === kind);
    const ofPort = ofKind.filter(({ listen }) => listen.port === port);
    const found = (ofPort.length > 0 ? ofPort : ofKind).find((it) => it.target === target);
    if (found ?? ofPort[0]) return found ?? ofPort[0]!;
    throw new Error(`the active replica has no --port for ${port}:${target}/${kind}`);
  }

  #checkOpen(): void {
    if (this.#state === 'closed') throw new Error('the program is stopping');
  }

  #untilFiniteClosed(): Promise<void> {
    return new Promise((onClosed) => {
      this.#awaited = { sockets: new Set(this.#finite), onClosed };
      if (this.#finite.size === 0) onClosed();
    });
  }

  #onFinished(socket: Socket): void {
    this.#finite.delete(socket);
    if (this.#awaited?.sockets.delete(socket) && this.#awaited.sockets.size === 0)
      this.#awaited.onClosed();
  }
}
