/* The program's own connections between its replicas. They arrive as those of scripts do. */
import type { Socket } from 'node:net';
import { type CallOptions, onceAborted } from '@bellwether/basics';
import {
  type Address,
  ClusterError,
  type SecureSockets,
  withSteps,
} from '@bellwether/cluster/internal';
import type { ProcessLimits } from '../node/resources/budgets.ts';
import { DialTurns } from '../common/dial-turns.ts';
import type { AppSettings } from './options.ts';
import { SCRIPT_LIMITS } from './scripts/limits.ts';
import type { Refusal } from './scripts/protocol.ts';
import type { Accepted, Replicas } from './scripts/script/replicas.ts';

/** Accepts connections from other replicas, from `app.listen`. */
export interface StreamListener {
  /** The argument of `app.connect`. No other listener ever has it, even after a restart. */
  readonly address: string;
  /** Refuses further connections. The open ones stay. */
  close(): void;
}

interface StreamHost {
  readonly settings: AppSettings;
  /** The node's own, which keeps the old certificate until a renewed one is valid. */
  readonly security: () => SecureSockets | undefined;
  readonly processLimits: (() => ProcessLimits) | undefined;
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
  /** Each aborts one call of `connect`. */
  readonly #dials = new Set<AbortController>();
  readonly #turns = new DialTurns(SCRIPT_LIMITS.streamDialsMax);
  #dialler: Replicas | undefined;
  #knownMax: number | undefined;
  #listenerCount = 0;
  #isClosed = false;

  constructor(replicaId: string, host: StreamHost) {
    this.#replicaId = replicaId;
    this.#host = host;
  }

  get isUsable(): boolean {
    const { discovery, secret, tls } = this.#host.settings;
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
    if (this.accepted >= this.#max) {
      return { code: 'UNREACHABLE', message: `it has ${this.accepted} streams, its limit` };
    }
    return (socket) => onConnection(tracked(socket, this.#accepted));
  }

  async connect(address: string, options: CallOptions): Promise<Socket> {
    const { listener, host, port } = ADDRESS.exec(address)?.groups ?? {};
    if (listener === undefined || host === undefined || Number(port) > 65_535) {
      throw new ClusterError('BAD_OPTIONS', 'connect: the address must come from app.listen()');
    }
    const what = `connecting to ${host}:${port}`;
    this.#checkOpen();
    if (this.#opened.size + this.#dials.size >= this.#max) {
      const message = `${what}: this replica has opened ${this.#max} streams, its limit: close some`;
      throw new ClusterError('OVERLOADED', message);
    }
    const call = {
      what,
      afterwards: 'nothingHappens',
      timeoutMs: SCRIPT_LIMITS.connectMs,
    } as const;
    return await withSteps(call, options, async (signal) => {
      const dial = new AbortController();
      const stopListening = onceAborted(signal, () => dial.abort());
      this.#dials.add(dial);
      try {
        const to = { host, port: Number(port) };
        const outcome = await this.#dial(to, listener, dial.signal);
        if (dial.signal.aborted && 'socket' in outcome) outcome.socket.destroy();
        this.#checkOpen();
        if ('socket' in outcome) return tracked(outcome.socket, this.#opened);
        throw new ClusterError(outcome.code, `${what}: ${outcome.message}`);
      } finally {
        stopListening();
        this.#dials.delete(dial);
      }
    });
  }

  close(): void {
    this.#isClosed = true;
    this.#listeners.clear();
    for (const dial of this.#dials) dial.abort();
    for (const socket of [...this.#accepted, ...this.#opened]) socket.destroy();
  }

  /** Streams must leave descriptors for the log and the peers. */
  get #max(): number {
    if (this.#knownMax !== undefined) return this.#knownMax;
    const { descriptors = Infinity } = this.#host.processLimits?.() ?? {};
    const { streamsMax, descriptorShare } = SCRIPT_LIMITS;
    return (this.#knownMax = Math.min(streamsMax, Math.floor(descriptors * descriptorShare)));
  }

  #checkOpen(): void {
    if (this.#isClosed) throw new ClusterError('STOPPED', 'the application is closed');
  }

  async #dial(to: Address, listener: string, signal: AbortSignal): Promise<Accepted | Refusal> {
    const { Replicas } = await import('./scripts/script/replicas.ts');
    const { settings, security } = this.#host;
    const connectTimeoutMs = SCRIPT_LIMITS.connectMs;
    const dialler = (this.#dialler ??= new Replicas({ ...settings, connectTimeoutMs }, security()));
    const dial = () => dialler.dial(to, { service: 'stream', listener }, signal);
    const outcome = await this.#turns.run(`${to.host}:${to.port}`, signal, dial);
    return outcome ?? { code: 'UNREACHABLE', message: 'it was aborted' };
  }
}

function tracked(socket: Socket, sockets: Set<Socket>): Socket {
  sockets.add(socket);
  socket.setKeepAlive(true, SCRIPT_LIMITS.streamKeepAliveMs);
  return socket.once('close', () => sockets.delete(socket));
}
