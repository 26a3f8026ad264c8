import { once } from 'node:events';
import { Server as HttpServer, type ServerResponse } from 'node:http';
import { Server, type Socket } from 'node:net';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { sleep } from '@bellwether/basics';
import type { ListenConfig } from '../../common/addresses.ts';
import type { Logger } from '../../common/log/logger.ts';
import { UserError } from '../../common/user-error.ts';
import type { RunSettings } from '../settings.ts';
import { ConnectionBudget } from './connection-budget.ts';
import { createHttpPort } from './http-port.ts';
import { noteOwnAddress } from './remote-clients.ts';
import type { Router } from './router.ts';
import { createTcpPort } from './tcp-port.ts';

const BACKLOG = 4_096;
const CLOSE_POLL_MS = 10;
/** A busy client sends its next request this soon after a response, and is then told to close. */
const QUIET_MS = 250;
/** Hardly any client connects during a turn of the event loop that is this short. */
const SHORT_TURN_MS = 0.5;
const BACKLOG_MS_MAX = 1_000;

/** The ports on which this replica accepts clients. */
export class PublicPorts {
  readonly budget: ConnectionBudget;
  readonly #servers: readonly { readonly server: Server; readonly listen: ListenConfig }[];
  /** Each with true if `close` waits for it. */
  readonly #clients = new Map<Socket, boolean>();
  readonly #log: Logger;
  #accepted = 0;
  #isClosing = false;

  constructor({ ports, trustedProxies }: RunSettings, router: Router, log: Logger) {
    const onEndless = (client: Socket) =>
      this.#clients.has(client) && this.#clients.set(client, false);
    const parts = { router, trustedProxies, log, onEndless, isClosing: () => this.#isClosing };
    this.#log = log;
    this.budget = new ConnectionBudget(log);
    this.#servers = ports.map((port) => {
      const server =
        port.kind === 'http'
          ? createHttpPort(port, parts)
          : createTcpPort(port, router, this.budget);
      server.on('connection', (client: Socket) => this.#onClient(client));
      return { server, listen: port.listen };
    });
  }

  get clients(): number {
    return this.#clients.size;
  }

  /** @throws UserError */
  async listen(): Promise<void> {
    for (const { server, listen } of this.#servers)
      await listenOn(server, listen, '--port', this.#log);
  }

  /** Accepts no more clients, and resolves when all requests and TCP connections have ended. */
  async close(timeoutMs: number, signal: AbortSignal): Promise<void> {
    await this.#acceptBacklog(signal);
    this.#isClosing = true;
    const startMs = performance.now();
    let busyMs = startMs;
    for (const { server } of this.#servers) {
      // That of an HTTP server would also close the idle connections, into which requests are running.
      Server.prototype.close.call(server);
      server.on('request', () => (busyMs = performance.now()));
    }
    let responses = this.#responses();
    while (this.#hasRequests() && performance.now() - startMs < timeoutMs && !signal.aborted) {
      await sleep(CLOSE_POLL_MS);
      const nowMs = performance.now();
      // A connection counts as idle until its request has been read.
      await nextTurn();
      // Node.js also takes a connection for idle while the end of its response waits to be sent.
      const earlier = responses;
      responses = this.#responses();
      if ([...earlier, ...responses].some((it) => it.writableEnded)) busyMs = nowMs;
      if (nowMs - busyMs < QUIET_MS) continue;
      for (const { server } of this.#servers)
        if (server instanceof HttpServer) server.closeIdleConnections();
    }
  }

  /**
   * A port that closes resets the connections in its backlog, with their requests. Each turn accepts
   * only one, and the turns after a move are long, because all waiting requests leave together.
   */
  async #acceptBacklog(signal: AbortSignal): Promise<void> {
    const endMs = performance.now() + BACKLOG_MS_MAX;
    // This turn may be past its poll for connections.
    await nextTurn();
    for (let isEmpty = false; !isEmpty && performance.now() < endMs && !signal.aborted;) {
      const [accepted, startMs] = [this.#accepted, performance.now()];
      await nextTurn();
      isEmpty = this.#accepted === accepted && performance.now() - startMs < SHORT_TURN_MS;
    }
  }

  /** Those that have not been sent in full. */
  #responses(): ServerResponse[] {
    return [...this.#clients.keys()].flatMap(
      (client) => (Reflect.get(client, '_httpMessage') as ServerResponse | null) ?? [],
    );
  }

  #hasRequests(): boolean {
    return [...this.#clients.values()].includes(true);
  }

  #onClient(client: Socket): void {
    this.#accepted += 1;
    noteOwnAddress(client);
    if (client.destroyed || this.#clients.has(client) || !this.budget.admit(client)) return;
    this.#clients.set(client, true);
    client.once('close', () => this.#clients.delete(client));
  }
}

/** @throws UserError */
export async function listenOn(
  server: Server,
  listen: ListenConfig,
  flag: string,
  log: Logger,
): Promise<void> {
  try {
    server.listen({ host: listen.address, port: listen.port, backlog: BACKLOG, exclusive: true });
    await once(server, 'listening');
    server.on('error', (error) => log.warn('cannot accept a client', { error }));
  } catch (error) {
    const { code = '', message } = error as NodeJS.ErrnoException;
    const reasons: Readonly<Record<string, string>> = {
      EADDRINUSE: 'another process listens there, which "ss -ltnp" names',
      EACCES: 'a port below 1024 needs root or CAP_NET_BIND_SERVICE',
      EADDRNOTAVAIL: `this machine does not have the address ${listen.address}`,
    };
    throw new UserError(
      `${flag}: cannot listen on port ${listen.port}: ${reasons[code] ?? message}`,
    );
  }
}
