import {
  createServer,
  type IncomingMessage,
  type RequestListener,
  type Server,
  ServerResponse,
} from 'node:http';
import { type BlockList, Socket } from 'node:net';
import type { Logger } from '../../common/log/logger.ts';
import { FORWARD_LIMITS } from '../limits.ts';
import type { ForwardedPort } from '../settings.ts';
import { Exchange } from './exchange.ts';
import { endToEnd, hasBody, headOf, isFramed, requestHeaders, standingOf } from './headers.ts';
import { destinationOf } from './program-ports.ts';
import { isRemote } from './remote-clients.ts';
import type { Router } from './router.ts';

export interface PortParts {
  readonly router: Router;
  readonly trustedProxies: BlockList;
  readonly log: Logger;
  readonly isClosing: () => boolean;
  /** Called when a client's connection has become a WebSocket or an event stream. */
  readonly onEndless: (client: Socket) => void;
}

const HEADERS_MS_MAX = 60_000;

export function createHttpPort(port: ForwardedPort, parts: PortParts): Server {
  const { router, trustedProxies, log, isClosing, onEndless } = parts;
  const hints = new Set<string>();
  const hint = (text: string): void => void (hints.has(text) || (hints.add(text), log.warn(text)));
  const forward = (request: IncomingMessage, response: ServerResponse, upgrading?: Socket) => {
    if (!isFramed(request)) return void response.writeHead(400, { Connection: 'close' }).end();
    if (hasBody(request)) closeInOrder(request, response);
    const standing = standingOf(request, trustedProxies);
    const headers = requestHeaders(request, standing);
    if (upgrading) headers.push('Connection', 'Upgrade', 'Upgrade', request.headers.upgrade!);
    const { 'x-forwarded-for': chain, 'x-forwarded-proto': scheme } = request.headers;
    if (standing === 'stranger' && (chain ?? scheme) !== undefined)
      hint("a client's X-Forwarded- fields are dropped: name your proxy in --trust-proxy");
    const destination = { ...destinationOf(port), isRemote: isRemote(request.socket) };
    const exchange = { router, destination, headers, upgrading, isClosing, onEndless };
    router.send(new Exchange(request, response, exchange));
  };
  const onRequest = oneAtATime(forward);
  const server = createServer(
    {
      maxHeaderSize: FORWARD_LIMITS.headerBytesMax,
      keepAliveTimeout: FORWARD_LIMITS.keepAliveMs,
      headersTimeout: HEADERS_MS_MAX,
      // The program decides how long an upload may take, and which requests it accepts.
      requestTimeout: 0,
      requireHostHeader: false,
      // Browsers send and accept control characters in a field's value. Framing stays strict.
      httpValidation: 'relaxed',
      keepAlive: true,
      keepAliveInitialDelay: FORWARD_LIMITS.keepAliveMs,
      // Node.js 26 parses the body of an upgrade, so such a request could not be read again below.
      shouldUpgradeCallback: (request) => !hasBody(request),
    },
    onRequest,
  );
  // The program answers an Expect, so that it can refuse an upload before that is sent.
  server.on('checkContinue', onRequest).on('checkExpectation', onRequest);
  // Node.js would drop the fields beyond a count. Their size is limited.
  server.maxHeadersCount = 0;
  // Otherwise Node.js drops a request whose client has closed only its own direction.
  Object.assign(server, { httpAllowHalfOpen: true });
  server.on('upgrade', (request: IncomingMessage, socket: Socket, head: Buffer) => {
    // Node.js cannot hand over a connection on which an earlier response is still being sent.
    if (Reflect.get(socket, '_httpMessage')) return void socket.destroy();
    if (head.length > 0) socket.unshift(head);
    // Inside HTTP/2, a client could state any address. A request with a body gets here only on a
    // Node.js without `shouldUpgradeCallback`.
    if (/h2/i.test(request.headers.upgrade!) || hasBody(request)) {
      socket.unshift(withoutUpgrade(request));
      return void server.emit('connection', socket);
    }
    socket.on('error', () => undefined);
    forward(request, lastResponse(request, socket), socket);
  });
  server.on('clientError', (error: NodeJS.ErrnoException, socket: Socket) => {
    const flag = `--port ${port.listen.port}:${port.target}/tcp`;
    const fault = FAULTS[error.code!];
    if (NOT_HTTP.includes(error.code!) && socket.bytesWritten === 0)
      hint(`a client does not speak HTTP/1.1: for TLS, gRPC or another protocol, use ${flag}`);
    else if (fault) hint(`a request was refused, because ${fault}: to forward it, use ${flag}`);
    refuse(socket, error.code, fault);
  });
  return server;
}

function refuse(socket: Socket, code: string | undefined, fault: string | undefined): void {
  const status = code === 'HPE_HEADER_OVERFLOW' ? '431 Too Large' : '400 Bad Request';
  const body = `bellwether: ${fault ?? 'the request is not valid HTTP/1.1'}\n`;
  if (socket.writable && socket.bytesWritten === 0 && code?.startsWith('HPE_'))
    socket.write(`HTTP/1.1 ${status}\r\nConnection: close\r\n\r\n${body}`);
  socket.destroy();
}

/** Node.js reads all requests that a client pipelines, and would forward them side by side. */
function oneAtATime(forward: RequestListener): RequestListener {
  const queued = new WeakMap<Socket, number>();
  return (request, response) => {
    if (response.socket) return forward(request, response);
    const { socket } = request;
    const count = (change: number) => queued.set(socket, (queued.get(socket) ?? 0) + change);
    if (count(1).get(socket)! > FORWARD_LIMITS.pipelinedMax) return void socket.destroy();
    response.once('socket', () => {
      count(-1);
      forward(request, response);
    });
  };
}

/** For a request with a body. A close with unread input is a reset, which may discard the response. */
function closeInOrder(request: IncomingMessage, response: ServerResponse): void {
  const { socket } = request;
  const close = (): void => Socket.prototype.destroySoon.call(socket);
  // Node.js drops a request that arrives with the end of an upgrade's body. This gets it sent again.
  if (request.headers.upgrade !== undefined) response.shouldKeepAlive = false;
  // Node.js calls this after a response with `Connection: close`.
  socket.destroySoon = () => {
    if (request.complete) return close();
    request.once('end', close);
    socket.setTimeout(FORWARD_LIMITS.keepAliveMs).end();
  };
}

const NOT_HTTP = ['HPE_INVALID_METHOD', 'HPE_INVALID_CONSTANT', 'HPE_PAUSED_H2_UPGRADE'];

/** Requests that Node.js cannot parse, although the program might. */
const FAULTS: Readonly<Record<string, string>> = {
  HPE_INVALID_URL: 'the URL has a character that must be percent-encoded',
  HPE_INVALID_VERSION: 'the request line does not end with an HTTP version and CRLF',
  HPE_INVALID_HEADER_TOKEN: 'a header field is malformed',
  HPE_HEADER_OVERFLOW: 'the header is too large',
};

/** A server may ignore an upgrade, but Node.js has stopped parsing. So it gets the request again. */
function withoutUpgrade(request: IncomingMessage): Buffer {
  const { method, url, httpVersion } = request;
  const fields = endToEnd(request, () => false);
  return headOf(`${method} ${url} HTTP/${httpVersion}`, fields);
}

/** For a program that declines an upgrade. */
function lastResponse(request: IncomingMessage, socket: Socket): ServerResponse {
  const response = new ServerResponse(request);
  response.shouldKeepAlive = false;
  response.assignSocket(socket);
  socket.on('drain', () => response.emit('drain'));
  return response.once('finish', () => socket.resume().destroySoon());
}
