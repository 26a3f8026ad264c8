import {
  type ClientRequest,
  type IncomingMessage,
  type InformationEvent,
  request as sendRequest,
  type ServerResponse,
  STATUS_CODES,
} from 'node:http';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { onceAborted } from '@bellwether/basics';
import { FORWARD_LIMITS } from '../limits.ts';
import {
  expectsContinue,
  hasBody,
  headOf,
  lengthOf,
  passTrailers,
  responseHeaders,
} from './headers.ts';
import type { Destination } from './program-ports.ts';
import type { Route } from './route.ts';
import type { Router, Traveller } from './router.ts';
import { reset, splice } from './splice.ts';

/** RFC 9110, section 9.2.1. */
const SAFE_METHODS = new Set(['GET', 'HEAD', 'OPTIONS', 'TRACE']);
const ENDLESS_TYPES = /^(text\/event-stream|multipart\/x-mixed-replace)/i;

/** Browsers accept responses that are not strictly HTTP. They leave in the strict form. */
const PARSING = { insecureHTTPParser: true, maxHeaderSize: FORWARD_LIMITS.headerBytesMax };
/** Writing it sends the header. `flushHeaders` would encode its bytes as UTF-8 a second time. */
const NOTHING = Buffer.alloc(0);

export interface ExchangeParts {
  readonly router: Router;
  readonly destination: Destination;
  readonly headers: readonly string[];
  /** The client's connection, if it has asked for another protocol. */
  readonly upgrading?: Duplex | undefined;
  /** True once the port is closing, so that the client should not send another request. */
  readonly isClosing: () => boolean;
  readonly onEndless: (client: Socket) => void;
}

/** Forwards one HTTP request and its response. The body stays with the client until it can leave. */
export class Exchange implements Traveller {
  readonly #request: IncomingMessage;
  readonly #response: ServerResponse;
  readonly #parts: ExchangeParts;
  /** Events of any other attempt are ignored. */
  #attempt: ClientRequest | undefined;
  #stopListening: (() => void) | undefined;
  #hasBeenSent = false;
  /** Without those that a planned move has withdrawn. */
  #sends = 0;
  #hasClientEnded = false;
  /** The client holds its body back until it gets 100 Continue. */
  #awaitsContinue: boolean;

  constructor(request: IncomingMessage, response: ServerResponse, parts: ExchangeParts) {
    this.#request = request;
    this.#response = response;
    this.#parts = parts;
    this.#awaitsContinue = expectsContinue(request);
    response.sendDate = false;
    const { socket } = request;
    if (socket.readableEnded) queueMicrotask(this.#onClientEnd);
    else if (parts.upgrading === undefined) socket.once('end', this.#onClientEnd);
    response.once('close', () => {
      socket.off('end', this.#onClientEnd);
      parts.router.forget(this);
      if (!response.writableFinished || !request.complete) this.#cancel();
    });
  }

  onRoute(route: Route): void {
    const { router, destination, headers } = this.#parts;
    const { method, url: path, socket: client } = this.#request;
    const mayReuse = this.#isSafe && this.#sends === 0;
    if (!mayReuse) router.idle.closeThoseOf(client);
    const agent = route.agents[mayReuse ? 'reusing' : 'fresh'];
    const options = { ...PARSING, agent, destination, port: destination.target };
    let attempt: ClientRequest;
    try {
      attempt = sendRequest({ ...options, method, path, headers });
    } catch (error) {
      return this.#answer(400, `the request cannot be forwarded: ${(error as Error).message}`);
    }
    let isSent = false;
    let answer: IncomingMessage | undefined;
    this.#attempt = attempt;
    attempt.maxHeadersCount = 0;
    attempt.once('socket', (connection) => {
      if (this.#attempt !== attempt) return;
      if (mayReuse) router.idle.onUsed(connection, client);
      isSent = true;
      this.#onSent(attempt, route);
    });
    attempt.on('information', (hints) => this.#onInformation(hints));
    attempt.once('response', (it) => this.#onResponse((answer = it), route));
    attempt.on('error', (error: NodeJS.ErrnoException) => {
      // Node.js would take a reset for the end of a response without a length.
      if (answer?.complete === false) answer.destroy(error);
      if (this.#attempt !== attempt || this.#response.headersSent) return;
      this.#cancel();
      if (isSent) this.#onLost(error);
      else if (this.#hasClientEnded) this.#response.destroy();
      else router.wait(this, error.message);
    });
    attempt.once('upgrade', (it, socket, head) => this.#onUpgrade(it, socket, head, route));
  }

  onRefused(reason: string): void {
    this.#cancel();
    this.#answer(this.#hasBeenSent ? 502 : 503, reason);
  }

  get #isSafe(): boolean {
    return SAFE_METHODS.has(this.#request.method!) && !hasBody(this.#request);
  }

  /**
   * The client has either left, or waits with one direction closed. The program decides which, as it
   * would alone. But a request that has had to wait must not be executed after its client gave up.
   */
  readonly #onClientEnd = (): void => {
    const attempt = this.#attempt;
    this.#hasClientEnded = true;
    if (attempt === undefined || this.#parts.router.isHolding(this)) this.#response.destroy();
    else if (attempt.writableFinished) attempt.socket?.end();
    else attempt.once('finish', () => attempt.socket?.end());
  };

  #onSent(attempt: ClientRequest, route: Route): void {
    this.#parts.router.forget(this);
    this.#hasBeenSent = true;
    this.#sends += 1;
    if (hasBody(this.#request)) {
      // The program may answer before the body comes.
      if (this.#request.readableLength === 0) attempt.write(NOTHING);
      this.#request.once('end', () => passTrailers(this.#request, attempt));
      if (this.#awaitsContinue) this.#request.once('data', () => this.#continue());
      this.#request.pipe(attempt);
      // Then the rest is read and dropped, so that the client gets to read the answer.
      attempt.once('close', () => this.#request.unpipe(attempt).resume());
    } else attempt.end();
    if (!this.#isSafe) return;
    // A long poll would otherwise hold up a planned move, and with it all other requests.
    this.#stopListening = onceAborted(route.moved, () => {
      this.#cancel();
      this.#sends -= 1;
      this.#parts.router.counts.repeated += 1;
      this.#parts.router.send(this);
    });
  }

  #onLost({ code, message }: NodeJS.ErrnoException): void {
    const { router } = this.#parts;
    const isMalformed = code?.startsWith('HPE_') === true;
    if (this.#hasClientEnded) return void this.#response.destroy();
    if (this.#isSafe && !isMalformed && this.#sends < FORWARD_LIMITS.sendsMax) {
      router.counts.repeated += 1;
      return router.wait(this, 'the program has closed the connection');
    }
    router.counts.failed += 1;
    const lost = 'the connection to the program was lost; it may have executed the request';
    this.#answer(502, isMalformed ? `the program's response is not HTTP: ${message}` : lost);
  }

  /**
   * Also call it for a client that has stopped waiting, and sends its body. Node.js would otherwise
   * close the connection right after the response, and the reset could discard that.
   */
  #continue(): void {
    if (this.#awaitsContinue && !this.#response.headersSent) this.#response.writeContinue();
    this.#awaitsContinue = false;
  }

  /** Such as 103 Early Hints. */
  #onInformation({ statusCode, statusMessage, rawHeaders }: InformationEvent): void {
    if (statusCode === 100) return this.#continue();
    if (this.#request.httpVersion !== '1.1') return;
    this.#response.socket?.write(headOf(`HTTP/1.1 ${statusCode} ${statusMessage}`, rawHeaders));
  }

  #onResponse(answer: IncomingMessage, route: Route): void {
    const response = this.#response;
    this.#stopListening?.();
    const hasLength = lengthOf(answer) !== undefined;
    const isEndless = !hasLength && ENDLESS_TYPES.test(answer.headers['content-type'] ?? '');
    if (isEndless) this.#markEndless(answer.socket, route);
    const { target } = this.#parts.destination;
    const fields = responseHeaders(answer, this.#request.headers.host, target);
    if (this.#parts.isClosing()) response.shouldKeepAlive = false;
    try {
      response.writeHead(answer.statusCode!, answer.statusMessage, fields);
    } catch (error) {
      this.#cancel();
      return this.#answer(502, `the program's response is not valid: ${(error as Error).message}`);
    }
    if (!hasLength) response.write(NOTHING);
    answer.once('error', () => {
      // The client of an event stream connects again by itself.
      if (isEndless) return void response.end();
      if (response.destroyed) return;
      this.#parts.router.counts.failed += 1;
      if (response.socket) reset(response.socket);
      response.destroy();
    });
    answer.once('end', () => passTrailers(answer, response));
    answer.pipe(response);
  }

  #onUpgrade(answer: IncomingMessage, program: Duplex, head: Buffer, route: Route): void {
    const client = this.#parts.upgrading;
    this.#stopListening?.();
    this.#attempt = undefined;
    if (client === undefined) {
      program.destroy();
      return this.#answer(502, 'the program has switched protocols without being asked');
    }
    this.#markEndless(program, route);
    client.write(headOf(`HTTP/1.1 101 ${answer.statusMessage}`, answer.rawHeaders));
    if (head.length > 0) client.write(head);
    splice(client, program);
  }

  #markEndless(program: Duplex, route: Route): void {
    route.markEndless(program);
    this.#parts.onEndless(this.#request.socket);
  }

  #cancel(): void {
    const attempt = this.#attempt;
    this.#attempt = undefined;
    this.#stopListening?.();
    attempt?.destroy();
  }

  /** 503 says that the request has not reached the program. */
  #answer(status: number, reason: string): void {
    const response = this.#response;
    this.#parts.router.forget(this);
    if (response.headersSent) return void response.destroy();
    if (this.#parts.isClosing()) response.shouldKeepAlive = false;
    if (this.#request.readableLength > 0) this.#continue();
    const body = `bellwether: ${reason}\n`;
    response.writeHead(status, STATUS_CODES[status], {
      'Content-Type': 'text/plain; charset=utf-8',
      'Content-Length': Buffer.byteLength(body),
      'Cache-Control': 'no-store',
      ...(status === 503 && { 'Retry-After': '1' }),
    });
    response.end(body);
  }
}
