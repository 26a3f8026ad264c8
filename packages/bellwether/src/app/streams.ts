/* The program's own connections between its replicas. They arrive as those of scripts do. */
import type { Socket } from 'node:net';
import type { CallOptions } from '@bellwether/basics';
import { type Address, ClusterError, withSteps } from '@bellwether/cluster/internal';
import type { AppSettings } from './options.ts';
import { SCRIPT_LIMITS } from './scripts/limits.ts';
import type { Refusal } from './scripts/protocol.ts';
import type { Replicas } from './scripts/script/replicas.ts';

/** Accepts connections from other replicas, from `app.listen`. */
export interface StreamListener {
  /** The argument of `app.connect`. No other listener ever has it, even after a restart. */
  readonly address: string;
  /** Refuses further connections. The open ones stay. */
  close(): void;
}

interface StreamHost {
  /** With the latest certificates. */
  readonly settings: () => AppSettings;
  /** Of this replica's discovery port. */
  readonly address: () => Address | undefined;
}

type OnConnection = (socket: Socket) => void;

const ADDRESS = /^(?<listener>[\w.-]+)@(?<host>.+):(?<port>\d{1,5})$/;

export class Streams {
  readonly #replicaId: string;
  readonly #host: StreamHost;
  readonly #listeners = new Map<string, OnConnection>();
  readonly #accepted = new Set<Socket>();
  readonly #opened = new Set<Socket>();
  #dialler: { readonly settings: AppSettings; readonly replicas: Replicas } | undefined;
  #listenerCount = 0;
  #isClosed = false;

  constructor(replicaId: string, host: StreamHost) {
    this.#replicaId = replicaId;
    this.#host = host;
  }

  get isUsable(): boolean {
    const { discovery, secret, tls } = this.#host.settings();
    return discovery !== undefined && (secret ?? tls) !== undefined;
  }

  /** The number of open connections from other replicas. */
  get accepted(): number {
    return this.#accepted.size;
  }

  listen(onConnection: OnConnection): StreamListener {
    this.#checkOpen();
    const id = `${this.#replicaId}.${(this.#listenerCount += 1)}`;
    const { host, port } = this.#host.address()!;
    this.#listeners.set(id, onConnection);
    return { address: `${id}@${host}:${port}`, close: () => void this.#listeners.delete(id) };
  }

  /** Returns the function that takes the connection, or why there is none. */
  admit(listener: string): OnConnection | Refusal {
    const onConnection = this.#listeners.get(listener);
    if (onConnection === undefined) {
      return { code: 'UNREACHABLE', message: 'that listener has closed' };
    }
    if (this.accepted >= SCRIPT_LIMITS.streamsMax) {
      return { code: 'UNREACHABLE', message: `it has ${this.accepted} streams, its limit` };
    }
    return (socket) => onConnection(tracked(socket, this.#accepted));
  }

  async connect(address: string, options: CallOptions): Promise<Socket> {
    const { listener, host, port } = ADDRESS.exec(String(address))?.groups ?? {};
    if (listener === undefined || host === undefined || Number(port) > 65_535) {
      throw new ClusterError('BAD_OPTIONS', 'connect: the address must come from app.listen()');
    }
    const call = { what: `connecting to ${host}:${port}`, afterwards: 'nothingHappens' } as const;
    this.#checkOpen();
    return await withSteps(call, options, async (signal) => {
      const replicas = await this.#replicas();
      const service = { service: 'stream', listener } as const;
      const outcome = await replicas.dial({ host, port: Number(port) }, service, signal);
      if (!('socket' in outcome)) {
        throw new ClusterError(outcome.code, `${call.what}: ${outcome.message}`);
      }
      if (this.#isClosed || signal.aborted) outcome.socket.destroy();
      this.#checkOpen();
      return tracked(outcome.socket, this.#opened);
    });
  }

  close(): void {
    this.#isClosed = true;
    this.#listeners.clear();
    for (const socket of [...this.#accepted, ...this.#opened]) socket.destroy();
  }

  #checkOpen(): void {
    if (this.#isClosed) throw new ClusterError('STOPPED', 'the application is closed');
  }

  async #replicas(): Promise<Replicas> {
    const { Replicas } = await import('./scripts/script/replicas.ts');
    const settings = this.#host.settings();
    if (this.#dialler?.settings !== settings) {
      const replicas = new Replicas({ ...settings, connectTimeoutMs: SCRIPT_LIMITS.connectMs });
      this.#dialler = { settings, replicas };
    }
    return this.#dialler.replicas;
  }
}

function tracked(socket: Socket, sockets: Set<Socket>): Socket {
  sockets.add(socket);
  return socket.once('close', () => sockets.delete(socket));
}
