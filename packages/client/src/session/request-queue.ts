import {
  ErrorCode,
  ProtocolError,
  JuteReader,
  readReplyHeader,
  type ReplyHeader,
} from '@bellwether/protocol';
import { ClientError, type ClientErrorCode } from '../errors.ts';
import { OUTGOING_BYTES_MAX } from '../limits.ts';
import type { Chroot } from '../paths.ts';
import type { Runtime } from '../runtime.ts';
import { Deque } from './deque.ts';
import type { Output } from './output.ts';
import type { ClosedBy } from './connection.ts';
import type { SessionRequest } from './request.ts';
import { RequestSizes } from './request-sizes.ts';
import { Timer } from './timer.ts';

const XID_MAX = 0x7fff_ffff;

/** A reason to hold back new requests. */
type Pause = 'move' | 'silence';

export interface RequestQueueOptions {
  readonly runtime: Runtime;
  readonly chroot: Chroot;
  readonly requestsMax: number;
  readonly requestBytesMax: number;
  /** Called when the write sent at `sentMs` has been committed by a quorum. */
  readonly onWriteAnswered?: (sentMs: number) => void;
}

/**
 * A session's pending requests: those in flight, whose replies arrive in send order, and those
 * waiting for a connection. A single timer, set to the earliest deadline, handles all timeouts.
 */
export class RequestQueue {
  readonly sizes: RequestSizes;
  readonly #options: RequestQueueOptions;
  readonly #inFlight = new Deque<SessionRequest>();
  readonly #waiting = new Deque<SessionRequest>();
  /** Writes that were in flight on the last connection, and where their replies may appear. */
  readonly #cutOff = new Deque<SessionRequest>();
  #lateReplies: Output['lateReplies'];
  #acceptsLateReplies = false;
  /** Undefined while there is no connection to send on. */
  #output: Output | undefined;
  readonly #pauses = new Set<Pause>();
  #xid = 0;
  readonly #timer: Timer;
  #timerMs = Number.POSITIVE_INFINITY;

  constructor(options: RequestQueueOptions) {
    this.#options = options;
    this.#timer = new Timer(options.runtime);
    this.sizes = new RequestSizes(options.requestBytesMax);
  }

  /** Number of waiting and in-flight requests. */
  get length(): number {
    return this.#inFlight.length + this.#waiting.length;
  }

  get inFlightBytes(): number {
    let bytes = 0;
    for (const request of this.#inFlight) bytes += request.bytes;
    return bytes;
  }

  get inFlightCount(): number {
    return this.#inFlight.length;
  }

  /** Send time of the oldest request in flight, if there is one. */
  get oldestSentMs(): number | undefined {
    return this.#inFlight.peek()?.sentMs;
  }

  /**
   * Sends the request, or queues it until there is a connection. Rejects it if the queue is full.
   */
  submit(request: SessionRequest): void {
    if (this.length >= this.#options.requestsMax || this.#isOutputFull()) {
      return request.failWith('tooMany');
    }
    request.acceptsLateReply = this.#acceptsLateReplies;
    if (request.deadlineMs < this.#timerMs) this.#setTimer(request.deadlineMs);
    if (this.#output === undefined || this.#pauses.size > 0) this.#waiting.push(request);
    else this.#send(request, this.#output);
  }

  acceptingLateReplies<Result>(submit: () => Result): Result {
    this.#acceptsLateReplies = true;
    try {
      return submit();
    } finally {
      this.#acceptsLateReplies = false;
    }
  }

  /** Sends the waiting requests. */
  onConnected(output: Output): void {
    this.#settleCutOff();
    this.#lateReplies = output.lateReplies;
    this.#output = output;
    this.#pauses.clear();
    for (const request of this.#waiting.drain()) {
      if (!request.isSettled) this.#send(request, output);
    }
  }

  /** Holds back new requests until `resume` or `onConnected`; those in flight are answered. */
  pause(reason: Pause): void {
    this.#pauses.add(reason);
  }

  resume(reason: Pause): void {
    if (!this.#pauses.delete(reason) || this.#pauses.size > 0) return;
    if (this.#output !== undefined) this.onConnected(this.#output);
  }

  /** Requeues in-flight reads, and fails in-flight writes as indeterminate. */
  onDisconnected(by: ClosedBy): void {
    this.#output = undefined;
    const waiting = this.#waiting.drain();
    const inFlight = this.#inFlight.drain();
    const suspectBytes = by === 'server' ? this.#suspectBytes(inFlight) : Number.POSITIVE_INFINITY;
    for (const request of inFlight) {
      if (request.bytes >= suspectBytes) this.#onSuspect(request);
      else if (request.isRead) this.#requeue(request);
      else if (request.acceptsLateReply && this.#lateReplies) this.#cutOff.push(request);
      else request.failWith('connectionLoss');
    }
    for (const request of waiting) this.#waiting.push(request);
  }

  /** The reader is positioned after the header. Throws if the reply is out of order. */
  onReply({ xid, error }: ReplyHeader, reader: JuteReader): void {
    const request = this.#inFlight.peek();
    if (request?.xid !== xid) {
      const message = `got reply ${xid}, expected ${request?.xid ?? 'none'}`;
      throw new ClientError('protocolViolation', { message });
    }
    this.#inFlight.shift();
    this.sizes.onAnswered(request.bytes);
    if (error === ErrorCode.ok && !request.isRead) {
      this.#options.onWriteAnswered?.(request.sentMs);
    }
    request.answer(error, reader, this.#options.chroot);
  }

  failAll(code: ClientErrorCode, cause?: unknown): void {
    this.#settleCutOff();
    for (const request of this.#inFlight.drain()) request.failWith(code, cause);
    for (const request of this.#waiting.drain()) request.failWith(code, cause);
    this.#timer.clear();
    this.#timerMs = Number.POSITIVE_INFINITY;
  }

  /** Returns true if a pending request sets a watch on this path. */
  isWatching(path: string): boolean {
    for (const queue of [this.#inFlight, this.#waiting]) {
      for (const request of queue) if (request.watchedPath === path) return true;
    }
    return false;
  }

  /** A server answers a handshake after the writes that it had received before. */
  #settleCutOff(): void {
    for (const request of this.#cutOff.drain()) {
      const reply = this.#lateReplies?.get(request.xid);
      const reader = reply && new JuteReader(reply);
      if (reader === undefined) request.failWith('connectionLoss');
      else request.answer(readReplyHeader(reader).error, reader, this.#options.chroot);
    }
  }

  #suspectBytes(inFlight: readonly SessionRequest[]): number {
    const longestBytes = inFlight.reduce((most, { bytes }) => Math.max(most, bytes), 0);
    return this.sizes.onClosedByServer(longestBytes, this.#options.runtime.nowMs());
  }

  /** Handles a request whose size may have caused the disconnect, and would cause it again. */
  #onSuspect(request: SessionRequest): void {
    const why =
      `the servers keep disconnecting after large requests, and this one has ${request.bytes} bytes: ` +
      'their jute.maxbuffer is probably lower';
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
    const refusal = this.sizes.refusalOf(bytes);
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
    this.#timerMs = Number.POSITIVE_INFINITY;
    const nowMs = this.#options.runtime.nowMs();
    let nextMs = Number.POSITIVE_INFINITY;
    for (const queue of [this.#cutOff, this.#inFlight, this.#waiting]) {
      for (const request of queue) {
        if (request.isSettled) continue;
        if (request.deadlineMs <= nowMs) request.failWith('operationTimeout');
        else nextMs = Math.min(nextMs, request.deadlineMs);
      }
    }
    // Settled requests in flight stay, because their replies still arrive.
    for (const request of this.#waiting.drain()) this.#requeue(request);
    if (nextMs < Number.POSITIVE_INFINITY) this.#setTimer(nextMs);
  };

  #requeue(request: SessionRequest): void {
    if (!request.isSettled) this.#waiting.push(request);
  }

  #setTimer(deadlineMs: number): void {
    this.#timerMs = deadlineMs;
    this.#timer.set(this.#onTime, Math.max(1, deadlineMs - this.#options.runtime.nowMs()));
  }
}
