import { ErrorCode, ProtocolError, type JuteReader, type ReplyHeader } from '@bellwether/protocol';
import { ClientError, type ClientErrorCode } from '../errors.ts';
import { OUTGOING_BYTES_MAX } from '../limits.ts';
import type { Chroot } from '../paths.ts';
import type { Runtime } from '../runtime.ts';
import { Deque } from './deque.ts';
import type { Output } from './output.ts';
import type { ClosedBy } from './connection.ts';
import type { SessionRequest } from './request.ts';
import { RequestSizes } from './request-sizes.ts';
import { cleared } from './timer.ts';

const XID_MAX = 0x7fff_ffff;

/** The options of a queue. */
export interface RequestQueueOptions {
  readonly runtime: Runtime;
  readonly chroot: Chroot;
  readonly requestsMax: number;
  readonly requestBytesMax: number;
  /** A quorum has executed a write that was sent then. */
  readonly onWriteAnswered?: (sentMs: number) => void;
}

/**
 * All requests of a session: those in flight, in the order in which they were sent, which is the
 * order of their replies, and those that wait for a connection. One timer watches over all
 * deadlines: it looks through them when the earliest is due.
 */
export class RequestQueue {
  readonly sizes: RequestSizes;
  readonly #options: RequestQueueOptions;
  readonly #inFlight = new Deque<SessionRequest>();
  readonly #waiting = new Deque<SessionRequest>();
  /** Undefined while there is no connection to send on. */
  #output: Output | undefined;
  #xid = 0;
  #timer: unknown;
  #timerMs = Number.POSITIVE_INFINITY;

  constructor(options: RequestQueueOptions) {
    this.#options = options;
    this.sizes = new RequestSizes(options.requestBytesMax);
  }

  /** Waiting and in flight. */
  get length(): number {
    return this.#inFlight.length + this.#waiting.length;
  }

  get inFlightCount(): number {
    return this.#inFlight.length;
  }

  /** Sends the request, or keeps it until there is a connection. A full queue refuses it. */
  submit(request: SessionRequest): void {
    if (this.length >= this.#options.requestsMax || this.#isOutputFull()) {
      return request.failWith('tooMany');
    }
    if (request.deadlineMs < this.#timerMs) this.#setTimer(request.deadlineMs);
    if (this.#output === undefined) this.#waiting.push(request);
    else this.#send(request, this.#output);
  }

  /** Sends what has waited. */
  onConnected(output: Output): void {
    this.#output = output;
    for (const request of this.#waiting.drain()) {
      if (!request.isSettled) this.#send(request, output);
    }
  }

  /** Requests wait until `onConnected`; those in flight are still answered. */
  pause(): void {
    this.#output = undefined;
  }

  /** Requests in flight are lost: reads are sent again, and writes are indeterminate. */
  onDisconnected(by: ClosedBy): void {
    this.#output = undefined;
    const waiting = this.#waiting.drain();
    const inFlight = this.#inFlight.drain();
    const suspectBytes = by === 'server' ? this.#suspectBytes(inFlight) : Number.POSITIVE_INFINITY;
    for (const request of inFlight) {
      if (request.bytes >= suspectBytes) this.#onSuspect(request);
      else if (!request.isRead) request.failWith('connectionLoss');
      else if (!request.isSettled) this.#waiting.push(request);
    }
    for (const request of waiting) this.#waiting.push(request);
  }

  /** The reader is behind the header. Throws for a reply that is not the next one's. */
  onReply({ xid, error }: ReplyHeader, reader: JuteReader): void {
    const request = this.#inFlight.peek();
    if (request?.xid !== xid) {
      const message = `reply ${xid} where ${request?.xid ?? 'none'} was to come`;
      throw new ClientError('protocolViolation', { message });
    }
    this.#inFlight.shift();
    this.sizes.onAnswered(request.bytes);
    if (error === ErrorCode.ok && !request.isRead) {
      this.#options.onWriteAnswered?.(request.sentMs);
    }
    request.answer(error, reader, this.#options.chroot);
  }

  /** Nothing is left afterwards. */
  failAll(code: ClientErrorCode, cause?: unknown): void {
    for (const request of this.#inFlight.drain()) request.failWith(code, cause);
    for (const request of this.#waiting.drain()) request.failWith(code, cause);
    this.#clearTimer();
  }

  /** Whether a request that leaves a watch on this path is under way. */
  isWatching(path: string): boolean {
    for (const queue of [this.#inFlight, this.#waiting]) {
      for (const request of queue) if (request.watchedPath === path) return true;
    }
    return false;
  }

  #suspectBytes(inFlight: readonly SessionRequest[]): number {
    const longestBytes = inFlight.reduce((most, { bytes }) => Math.max(most, bytes), 0);
    return this.sizes.onClosedByServer(longestBytes, this.#options.runtime.nowMs());
  }

  /** Its length may be why the server closed the connection, and would be again. */
  #onSuspect(request: SessionRequest): void {
    const isSure = this.sizes.isSure(this.#options.runtime.nowMs());
    if (request.isRead && !isSure) {
      if (!request.isSettled) this.#waiting.push(request);
      return;
    }
    const why =
      `the server disconnected after this request of ${request.bytes} bytes, the longest so far: ` +
      'its jute.maxbuffer is probably less';
    request.failWith('tooLarge', undefined, why);
  }

  #isOutputFull(): boolean {
    return this.#output !== undefined && this.#output.pendingBytes > OUTGOING_BYTES_MAX;
  }

  #send(request: SessionRequest, output: Output): void {
    this.#xid = this.#xid === XID_MAX ? 1 : this.#xid + 1;
    request.xid = this.#xid;
    const { writer } = output;
    const start = writer.beginFrame();
    try {
      request.encode(writer);
    } catch (error) {
      output.takeBack(start);
      if (!(error instanceof ProtocolError)) return request.fail(error as Error);
      return request.failWith('tooLarge', error, error.message);
    }
    const bytes = writer.endFrame(start);
    const nowMs = this.#options.runtime.nowMs();
    const refusal = this.sizes.refusalOf(bytes, nowMs);
    if (refusal !== undefined) {
      output.takeBack(start);
      return request.failWith('tooLarge', undefined, refusal);
    }
    request.bytes = bytes;
    request.sentMs = nowMs;
    this.#inFlight.push(request);
    output.flushSoon();
  }

  readonly #onTime = (): void => {
    this.#timer = undefined;
    this.#timerMs = Number.POSITIVE_INFINITY;
    const nowMs = this.#options.runtime.nowMs();
    let nextMs = Number.POSITIVE_INFINITY;
    for (const queue of [this.#inFlight, this.#waiting]) {
      for (const request of queue) {
        if (request.isSettled) continue;
        if (request.deadlineMs <= nowMs) request.failWith('operationTimeout');
        else nextMs = Math.min(nextMs, request.deadlineMs);
      }
    }
    this.#dropSettled();
    if (nextMs < Number.POSITIVE_INFINITY) this.#setTimer(nextMs);
  };

  /** Drops requests that wait; the others keep their places, since their replies still come. */
  #dropSettled(): void {
    for (const request of this.#waiting.drain()) {
      if (!request.isSettled) this.#waiting.push(request);
    }
  }

  #setTimer(deadlineMs: number): void {
    const { runtime } = this.#options;
    this.#clearTimer();
    this.#timerMs = deadlineMs;
    this.#timer = runtime.setTimer(this.#onTime, Math.max(1, deadlineMs - runtime.nowMs()));
  }

  #clearTimer(): void {
    this.#timer = cleared(this.#options.runtime, this.#timer);
    this.#timerMs = Number.POSITIVE_INFINITY;
  }
}
