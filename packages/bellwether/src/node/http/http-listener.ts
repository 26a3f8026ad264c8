import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import { type AddressInfo, createServer as createTcpServer, type Socket } from 'node:net';
import type { OutwardPort } from '@bellwether/cluster/internal';
import type { ListenConfig } from '../../common/addresses.ts';
import { type Logger, onReportFailed } from '../../common/log/logger.ts';
import { Refusal } from '../../common/refusal.ts';
import type { TlsListener } from '../../tls/tls-listener.ts';
import { openOutward, type PeerSettings } from '../outward-port.ts';
import { descriptorLimit, HTTP_DESCRIPTOR_SHARE } from '../resources/budgets.ts';
import { send, sendJson, TEXT } from './bodies.ts';
import { HttpConnections } from './http-connections.ts';
import { hasOtherOrigin, type HostRule, type NamedNode, refusalOfOrigin } from './origin-rule.ts';

export interface Exchange {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  readonly path: string;
  readonly query: URLSearchParams;
}

export interface Route {
  /** The Host headers that it answers; see origin-rule.ts. */
  readonly hosts: HostRule;
  /** The body may take longer than `requestMsMax`; the route enforces its own timeout. */
  readonly streamsBody?: boolean | undefined;
  /** May throw a Refusal. Any other error is logged, and answered with status 500. */
  serve(exchange: Exchange): void | Promise<void>;
}

export interface HttpLimits {
  readonly connectionsMax: number;
  /** Above this many connections, each is closed after its response. */
  readonly connectionsKeptMax?: number;
  readonly headerBytesMax: number;
  readonly requestMsMax: number;
  readonly idleMsMax: number;
}

export interface HttpOptions {
  readonly name: 'admin' | 'health' | 'metrics';
  readonly listen: ListenConfig;
  readonly settings: PeerSettings;
  readonly limits: HttpLimits;
  readonly log: Logger;
  readonly tls?: { readonly listener: TlsListener; readonly accept: 'tls' | 'both' } | undefined;
  /** The source of the node's own host names; undefined while the node starts. */
  readonly node: () => NamedNode | undefined;
  readonly routeOf: (exchange: Exchange) => Route;
  /** Whether a cross-origin request comes from the dashboard of another node of this cluster. */
  readonly isOwnPage?: ((request: IncomingMessage) => Promise<boolean>) | undefined;
  /** The format of the error responses. */
  readonly errors: 'text' | 'json';
}

const USES = { admin: 'the admin server', health: 'health probes', metrics: 'metrics' } as const;

/** An HTTP port of the node, with its limits, its TLS, and the Host and Origin rule. */
export class HttpListener {
  readonly #options: HttpOptions;
  readonly #http: Server;
  /** The listening socket: the HTTP server itself, unless TLS comes first. */
  readonly #port: Server | ReturnType<typeof createTcpServer>;
  readonly #connections: HttpConnections;
  #outward: OutwardPort | undefined;

  constructor(options: HttpOptions) {
    const { limits, tls } = options;
    this.#options = options;
    this.#http = createServer(
      {
        maxHeaderSize: limits.headerBytesMax,
        // The body has a timeout per route: see `limitBody`.
        requestTimeout: 0,
        headersTimeout: limits.requestMsMax,
        keepAliveTimeout: limits.idleMsMax,
      },
      (request, response) => void this.#serve({ request, response, ...targetOf(request) }),
    );
    this.#port = tls === undefined ? this.#http : this.#tlsPort(tls);
    const descriptors = Math.ceil(descriptorLimit() * HTTP_DESCRIPTOR_SHARE);
    this.#connections = new HttpConnections(Math.min(limits.connectionsMax, descriptors));
    this.#port.on('connection', (socket: Socket) => this.#connections.add(socket));
  }

  /** Undefined unless it is listening. */
  get address(): AddressInfo | undefined {
    return (this.#port.address() as AddressInfo | null) ?? undefined;
  }

  /** @throws the system's error, such as EADDRINUSE */
  async listen(): Promise<AddressInfo> {
    const { name, listen, settings, log } = this.#options;
    this.#port.listen({ port: listen.port, host: listen.address });
    await once(this.#port, 'listening');
    this.#port.on('error', (error) => {
      log.event(`${name}PortFailed`, `${name} port failed`, { error });
    });
    this.#outward = openOutward(this.#port, {
      host: listen.address,
      use: USES[name],
      settings,
      log,
    });
    return this.#port.address() as AddressInfo;
  }

  /** Closes the port and all connections. */
  close(): Promise<void> {
    return new Promise((resolve) => {
      void this.#outward?.close();
      this.#port.close(() => resolve());
      this.#http.closeAllConnections();
      if (this.#port !== this.#http) this.#http.close();
    });
  }

  #tlsPort({ listener, accept }: NonNullable<HttpOptions['tls']>) {
    const { name, listen, log } = this.#options;
    const admit = (socket: Socket): void => {
      this.#http.emit('connection', socket);
      socket.resume();
    };
    // An HTTP server tracks its connections, for timeouts and for closing, only after this event.
    this.#http.emit('listening');
    return createTcpServer({ noDelay: true }, (socket) => {
      const { remoteAddress: address } = socket;
      const onRefused = (reason: string): void => {
        const fields = { address, port: listen.port, reason };
        log.event('operatorRefused', `${name} connection rejected`, fields);
      };
      listener.open(socket, accept, { onPlain: admit, onSecure: admit, onRefused });
    });
  }

  /** Never rejects. */
  async #serve(exchange: Exchange): Promise<void> {
    const { request, response } = exchange;
    const { limits, routeOf } = this.#options;
    this.#connections.onRequest(request.socket, response);
    if (this.#connections.size > (limits.connectionsKeptMax ?? Infinity)) {
      response.setHeader('Connection', 'close');
    }
    let isLimited = false;
    try {
      const route = routeOf(exchange);
      isLimited = route.streamsBody !== true;
      if (isLimited) limitBody(request, limits.requestMsMax);
      await this.#checkOrigin(exchange, route.hosts);
      await route.serve(exchange);
    } catch (error) {
      this.#fail(response, error);
    }
    // Discards the part of the body that the route has not read.
    request.resume();
    if (!isLimited) limitBody(request, limits.requestMsMax);
  }

  async #checkOrigin({ request, response }: Exchange, hosts: HostRule): Promise<void> {
    const { node, isOwnPage } = this.#options;
    const isFromOwnPage = hasOtherOrigin(request) && (await isOwnPage?.(request)) === true;
    const refusal = refusalOfOrigin(request, node(), { hosts, isFromOwnPage });
    if (refusal !== undefined) throw refusal;
    if (!isFromOwnPage) return;
    response.setHeader('Access-Control-Allow-Origin', request.headers.origin ?? '');
    response.setHeader('Vary', 'Origin');
  }

  #fail(response: ServerResponse, error: unknown): void {
    const { log, errors } = this.#options;
    const isRefusal = error instanceof Refusal;
    const text = isRefusal ? `${error.message}\n` : onReportFailed(log, error);
    if (response.headersSent) response.destroy();
    else if (!isRefusal) send(response, 500, TEXT, text);
    else if (errors === 'text') send(response, error.httpStatus, TEXT, text);
    else sendJson(response, error.httpStatus, { error: error.message });
  }
}

/** @throws Refusal unless the request has one of these methods */
export function checkMethod({ request, response }: Exchange, methods: readonly string[]): void {
  if (methods.includes(request.method ?? 'GET')) return;
  response.setHeader('Allow', methods.join(', '));
  throw new Refusal(405, `${request.method} is not allowed here: use ${methods.join(' or ')}`);
}

/** A route that answers 404 in plain text. */
export const notFound = (hosts: HostRule, hint: string): Route => ({
  hosts,
  serve: ({ response }) => send(response, 404, TEXT, `not found: ${hint}\n`),
});

/** Closes the connection if the rest of the request does not arrive in time. */
function limitBody(request: IncomingMessage, timeoutMs: number): void {
  if (request.complete || request.destroyed) return;
  // A request loses its `socket` when its reader gives up.
  const { socket } = request;
  const timer = setTimeout(() => void (request.complete || socket.destroy()), timeoutMs).unref();
  request.once('end', () => clearTimeout(timer));
}

export function targetOf({ url = '/' }: IncomingMessage): Pick<Exchange, 'path' | 'query'> {
  const at = url.indexOf('?');
  const path = at < 0 ? url : url.slice(0, at);
  return { path, query: new URLSearchParams(at < 0 ? '' : url.slice(at + 1)) };
}
