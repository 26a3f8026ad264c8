/*
 * An encrypted connection between two replicas, which carries one connection to the program at a
 * time. It is reused, so a program without keep-alive costs no TLS handshake for each request.
 * Version 1 of its frames:
 *
 *     type u8 | length of the body u24, big-endian | body
 *
 * The dialling side sends `open`, and sends no data before `accept`. So a request that has been
 * refused has not reached the program. The tunnel is idle again when both sides have sent `end`. A
 * tunnel that closes before that has been reset.
 */
import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { onceAborted } from '@bellwether/basics';
import { FORWARD_LIMITS } from '../limits.ts';

export const FRAME = {
  /** The body is an `OpenRequest` as JSON. */
  open: 1,
  accept: 2,
  /** The body is the reason. */
  refuse: 3,
  data: 4,
  end: 5,
  /** The connection has become a WebSocket or an event stream, which no drain waits for. */
  endless: 6,
  /** The body is the address of another replica. After `accept`, the tunnel leads there. */
  relay: 7,
  /** Answered with `accept`. */
  ping: 8,
} as const;

const HEADER_BYTES = 4;
const DATA_BYTES_MAX = 2 ** 24 - 1;
const CONTROL_BYTES_MAX = 4_096;
const KEEP_ALIVE_MS = 10_000;
const EMPTY = Buffer.alloc(0);

export class Tunnel {
  readonly socket: Socket;
  /** Receives the frames other than `data` and `end`. */
  onControl: ((type: number, body: string) => void) | undefined;
  onIdle: (() => void) | undefined;
  #stream: TunnelStream | undefined;
  /** The start of a header, or of a frame other than `data`. */
  #partial: Buffer = EMPTY;
  #dataLeft = 0;

  constructor(socket: Socket) {
    this.socket = socket;
    socket.setKeepAlive(true, KEEP_ALIVE_MS).on('error', () => undefined);
    socket.on('data', this.#onData).once('close', () => this.#stream?.onReset());
    socket.resume();
  }

  send(type: number, body: Buffer | string = EMPTY): boolean {
    const bytes = typeof body === 'string' ? Buffer.from(body) : body;
    const header = Buffer.allocUnsafe(HEADER_BYTES);
    header.writeUInt32BE(type * 2 ** 24 + bytes.length);
    return !this.socket.writable || this.socket.write(Buffer.concat([header, bytes]));
  }

  /** Begins the connection that has been accepted. */
  begin(): TunnelStream {
    this.#stream = new TunnelStream(this, () => {
      this.#stream = undefined;
      this.socket.resume();
      this.onIdle?.();
    });
    return this.#stream;
  }

  /** Stops reading frames, and returns the paused socket. */
  detach(): Socket {
    return this.socket.off('data', this.#onData).pause();
  }

  readonly #onData = (chunk: Buffer): void => {
    let rest = this.#partial.length === 0 ? chunk : Buffer.concat([this.#partial, chunk]);
    for (let used = -1; used !== 0 && rest.length > 0 && !this.socket.destroyed;) {
      used = this.#dataLeft > 0 ? this.#readData(rest) : this.#readFrame(rest);
      rest = rest.subarray(used);
    }
    this.#partial = rest.length === 0 ? EMPTY : Buffer.from(rest);
  };

  #readData(bytes: Buffer): number {
    const data = bytes.subarray(0, this.#dataLeft);
    this.#dataLeft -= data.length;
    if (this.#stream === undefined) this.socket.destroy();
    else if (!this.#stream.onData(data)) this.socket.pause();
    return data.length;
  }

  /** Returns the number of bytes that it has used. */
  #readFrame(bytes: Buffer): number {
    if (bytes.length < HEADER_BYTES) return 0;
    const [type, length] = [bytes[0]!, bytes.readUIntBE(1, 3)];
    if (type === FRAME.data) {
      this.#dataLeft = length;
      return HEADER_BYTES;
    }
    if (length > CONTROL_BYTES_MAX) this.socket.destroy();
    const end = HEADER_BYTES + length;
    if (bytes.length < end || this.socket.destroyed) return 0;
    if (type === FRAME.end) this.#stream?.onEnd();
    else this.onControl?.(type, bytes.toString('utf8', HEADER_BYTES, end));
    return end;
  }
}

/** One connection through a tunnel. `destroy` with an error resets it, and without one closes it. */
export class TunnelStream extends Duplex {
  readonly #tunnel: Tunnel;
  readonly #onDone: () => void;
  #hasSentEnd = false;
  #hasReceivedEnd = false;
  #timer: NodeJS.Timeout | undefined;

  constructor(tunnel: Tunnel, onDone: () => void) {
    super({ allowHalfOpen: false });
    this.#tunnel = tunnel;
    this.#onDone = onDone;
    this.on('error', () => undefined);
  }

  markEndless(): void {
    if (!this.#isDone) this.#tunnel.send(FRAME.endless);
  }

  /** Returns false if the tunnel should pause. */
  onData(data: Buffer): boolean {
    return this.destroyed || this.push(data);
  }

  onEnd(): void {
    this.#hasReceivedEnd = true;
    if (!this.destroyed) this.push(null);
    this.#checkDone();
  }

  onReset(): void {
    clearTimeout(this.#timer);
    this.destroy(Object.assign(new Error('the connection was reset'), { code: 'ECONNRESET' }));
  }

  override _read(): void {
    if (!this.#isDone) this.#tunnel.socket.resume();
  }

  override _write(chunk: Buffer, _encoding: string, onWritten: () => void): void {
    let hasRoom = true;
    for (let at = 0; at < chunk.length; at += DATA_BYTES_MAX) {
      hasRoom = this.#tunnel.send(FRAME.data, chunk.subarray(at, at + DATA_BYTES_MAX));
    }
    if (hasRoom) onWritten();
    else this.#tunnel.socket.once('drain', onWritten);
  }

  override _writev(chunks: readonly { chunk: Buffer }[], onWritten: () => void): void {
    this._write(Buffer.concat(chunks.map(({ chunk }) => chunk)), 'buffer', onWritten);
  }

  override _final(onFinished: () => void): void {
    this.#sendEnd();
    onFinished();
  }

  override _destroy(error: Error | null, onDestroyed: (error: Error | null) => void): void {
    const { socket } = this.#tunnel;
    if (!this.#isDone && !socket.destroyed) {
      this.#timer = setTimeout(() => socket.destroy(), FORWARD_LIMITS.closeMs).unref();
      socket.resume();
      // What has been written still leaves, such as the refusal of an upload that goes on.
      if (error === null) this.#sendEnd();
      else socket.end();
    }
    onDestroyed(error);
  }

  get #isDone(): boolean {
    return this.#hasSentEnd && this.#hasReceivedEnd;
  }

  #sendEnd(): void {
    if (this.#hasSentEnd) return;
    this.#hasSentEnd = true;
    this.#tunnel.send(FRAME.end);
    this.#checkDone();
  }

  #checkDone(): void {
    if (!this.#isDone || !this.#tunnel.socket.writable) return;
    clearTimeout(this.#timer);
    this.#onDone();
  }
}

/** An answer of the other replica, after which the tunnel can still be used. */
export class Refused extends Error {}

/**
 * Sends a frame, and waits for `accept`.
 *
 * @param onAccepted is called before the next frame is read
 */
export function ask<T>(
  tunnel: Tunnel,
  type: number,
  body: string,
  signal: AbortSignal,
  onAccepted: () => T,
): Promise<T> {
  return new Promise((resolve, reject) => {
    const end = (error?: Error): void => {
      stopListening();
      tunnel.socket.off('close', onClose);
      tunnel.onControl = undefined;
      if (error === undefined) resolve(onAccepted());
      else reject(error);
    };
    const onClose = (): void => end(new Error('the active replica does not answer'));
    const stopListening = onceAborted(signal, onClose);
    tunnel.socket.once('close', onClose);
    tunnel.onControl = (answer, text) =>
      end(answer === FRAME.accept ? undefined : new Refused(text));
    if (signal.aborted || tunnel.socket.destroyed) onClose();
    else tunnel.send(type, body);
  });
}
