import type { Socket } from 'node:net';
import type { Logger } from '../../common/log/logger.ts';
import { FORWARD_LIMITS } from '../limits.ts';
import { connectLocally } from '../process/listening.ts';
import type { ForwardedPort } from '../settings.ts';

/** The active replica's connections to one instance, for the clients of all replicas. */
export class ProgramPorts {
  readonly token: number;
  readonly #ports: readonly ForwardedPort[];
  readonly #connectionsMax: number;
  readonly #log: Logger;
  readonly #all = new Set<Socket>();
  /** The HTTP connections, which a replica closes when their request has been answered. */
  readonly #finite = new Set<Socket>();
  readonly #endless = new Set<Socket>();
  #onDrained: (() => void) | undefined;
  #isOpen = true;

  constructor(token: number, ports: readonly ForwardedPort[], connectionsMax: number, log: Logger) {
    this.token = token;
    this.#ports = ports;
    this.#connectionsMax = connectionsMax;
    this.#log = log;
  }

  /** @param port the program's own. Only those of `--port` can be reached from other replicas. */
  async connect(port: number, signal: AbortSignal): Promise<Socket> {
    const kind = this.#ports.find(({ target }) => target === port)?.kind;
    if (kind === undefined) throw new Error(`the active replica does not forward to port ${port}`);
    if (this.#all.size >= this.#connectionsMax)
      throw new Error(`the program has ${this.#all.size} connections, the active replica's limit`);
    this.#checkOpen();
    const socket = await connectLocally(port, signal).catch((error: NodeJS.ErrnoException) => {
      const message = `the program does not accept connections on port ${port}`;
      if (this.#isOpen && port !== this.#ports[0]!.target) this.#log.warn(message);
      throw new Error(`${message} (${error.code ?? error.message})`);
    });
    if (!this.#isOpen) socket.destroy();
    this.#checkOpen();
    this.#all.add(socket);
    if (kind === 'http') this.#finite.add(socket);
    return socket.once('close', () => {
      this.#all.delete(socket);
      this.#endless.delete(socket);
      this.#onFinished(socket);
    });
  }

  markEndless(socket: Socket): void {
    if (!this.#finite.has(socket)) return;
    this.#endless.add(socket);
    this.#onFinished(socket);
  }

  /** Refuses further connections, and resolves when no HTTP request can be in flight. */
  drain(): Promise<void> {
    this.#isOpen = false;
    if (this.#finite.size === 0) return Promise.resolve();
    return new Promise((resolve) => (this.#onDrained = resolve));
  }

  /** The number of connections that `drain` waits for. */
  get unfinished(): number {
    return this.#finite.size;
  }

  /** The program is being stopped. Many would wait for their WebSockets until they are killed. */
  close(): void {
    this.#isOpen = false;
    const closeEndless = (): void => this.#endless.forEach((socket) => socket.destroy());
    setTimeout(closeEndless, FORWARD_LIMITS.endlessMs).unref();
  }

  #checkOpen(): void {
    if (!this.#isOpen) throw new Error('the program is stopping');
  }

  #onFinished(socket: Socket): void {
    if (this.#finite.delete(socket) && this.#finite.size === 0) this.#onDrained?.();
  }
}
