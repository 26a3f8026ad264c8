import { Agent, type ClientRequest, type ClientRequestArgs } from 'node:http';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { onceAborted } from '@bellwether/basics';
import { DialTurns } from '../../common/dial-turns.ts';
import { FORWARD_LIMITS } from '../limits.ts';
import type { IdleConnections } from './idle-connections.ts';
import type { Destination, ProgramPorts } from './program-ports.ts';
import { reset } from './splice.ts';
import type { TunnelStream } from './tunnel.ts';
import { type Network, TunnelPool } from './tunnel-pool.ts';
import type { OpenRequest } from './tunnel-server.ts';

/** How a replica reaches the ports of an instance. */
export interface Path {
  connect(destination: Destination, signal: AbortSignal): Promise<Duplex>;
  markEndless(connection: Duplex): void;
  close(): void;
}

export const localPath = (ports: ProgramPorts): Path => ({
  connect: (destination, signal) => ports.connect(destination, signal),
  markEndless: (connection) => ports.markEndless(connection as Socket),
  close: () => undefined,
});

export function remotePath(
  origin: Pick<OpenRequest, 'token' | 'from'>,
  address: string,
  network: Network,
): Path {
  const pool = new TunnelPool(address, network);
  pool.prepare();
  return {
    connect: (destination, signal) => pool.open({ ...origin, ...destination }, signal),
    markEndless: (connection) => (connection as TunnelStream).markEndless(),
    close: () => pool.close(),
  };
}

/** One replica's connections to one instance of the program. */
export class Route {
  /**
   * A request names its `destination`, and has not reached the program until it has a socket. The
   * program may close an idle connection just as a request leaves. So `reusing` is only for requests
   * that may be repeated.
   */
  readonly agents: Readonly<Record<'reusing' | 'fresh', Agent>>;
  readonly #path: Path;
  readonly #closed = new AbortController();
  readonly #moved = new AbortController();
  readonly #connections = new Set<Duplex>();
  readonly #endless = new WeakSet<Duplex>();
  /** All waiting requests arrive together, and would overflow the program's backlog. */
  readonly #turns = new DialTurns(FORWARD_LIMITS.dialsMax);

  constructor(path: Path, idle: IdleConnections) {
    this.#path = path;
    this.agents = {
      reusing: new RouteAgent(
        this,
        (it) => !this.isClosed && !this.#endless.has(it) && idle.keep(it),
      ),
      fresh: new RouteAgent(this, () => false),
    };
  }

  get isClosed(): boolean {
    return this.#closed.signal.aborted;
  }

  /** Aborts when the safe requests that still have no answer should go to the successor. */
  get moved(): AbortSignal {
    return this.#moved.signal;
  }

  /** If this rejects, nothing has reached the program. */
  async connect(destination: Destination): Promise<Duplex> {
    const connection = await this.#turns.run(`${destination.target}`, this.#closed.signal, () =>
      this.#dial(destination),
    );
    if (connection === undefined || this.isClosed) {
      connection?.destroy();
      throw new Error('the program is stopping');
    }
    this.#connections.add(connection);
    return connection.once('close', () => this.#connections.delete(connection));
  }

  /** No drain waits for this connection any more, so it must not carry another request. */
  markEndless(connection: Duplex): void {
    this.#endless.add(connection);
    this.#path.markEndless(connection);
  }

  /** Takes no more requests, and closes each HTTP connection when its request has been answered. */
  close(): void {
    if (this.isClosed) return;
    this.#closed.abort();
    this.#path.close();
    for (const idle of Object.values(this.agents.reusing.freeSockets).flat()) idle?.destroy();
  }

  onMoved(): void {
    this.#moved.abort();
  }

  /** Resets the remaining connections, whose far end may never close them. */
  abort(): void {
    this.close();
    for (const connection of this.#connections) reset(connection);
  }

  async #dial(destination: Destination): Promise<Duplex> {
    const cancel = new AbortController();
    const timer = setTimeout(() => cancel.abort(), FORWARD_LIMITS.dialMsMax);
    const stopListening = onceAborted(this.#closed.signal, () => cancel.abort());
    try {
      return await this.#path.connect(destination, cancel.signal);
    } finally {
      clearTimeout(timer);
      stopListening();
    }
  }
}

type RouteOptions = ClientRequestArgs & { readonly destination: Destination };
type OnConnection = (error: Error | null, connection: Duplex) => void;

class RouteAgent extends Agent {
  readonly #route: Route;
  readonly #mayReuse: (connection: Duplex) => boolean;

  constructor(route: Route, mayReuse: (connection: Duplex) => boolean) {
    super({ keepAlive: true, maxFreeSockets: FORWARD_LIMITS.clientsMax });
    this.#route = route;
    this.#mayReuse = mayReuse;
  }

  /** The key of a pool. The program has seen each connection come from loopback, or not. */
  override getName({ destination }: RouteOptions): string {
    return `${destination.target} ${destination.isRemote}`;
  }

  override createConnection(options: RouteOptions, onConnection?: OnConnection): undefined {
    this.#route.connect(options.destination).then(
      // Node.js names no encoding when it sends a header with Expect ahead of the body.
      (connection) => onConnection!(null, connection.setDefaultEncoding('latin1')),
      (error: Error) => onConnection!(error, undefined as never),
    );
  }

  override keepSocketAlive(connection: Duplex): boolean {
    return connection.writable && this.#mayReuse(connection);
  }

  override reuseSocket(connection: Duplex, request: ClientRequest): void {
    // The base class removes a listener of its own, and expects a `net.Socket`.
    super.reuseSocket(Object.assign(connection, { ref: () => connection }), request);
  }
}
