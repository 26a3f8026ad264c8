import type { Socket } from 'node:net';
import { LIMITS } from '../limits.ts';
import type { ByteWriter } from '../wire/bytes.ts';
import { ByteWriter as Writer } from '../wire/bytes.ts';
import { FrameSplitter, writeFrame } from '../wire/frame.ts';
import { asInput } from './input.ts';
import { DirectOutput, readDirectly, readIntoSharedBuffer } from './shortcuts.ts';

/**
 * A pool of write buffers, shared by all sockets of the thread. A new buffer per write would
 * trigger several collections per second under load, because V8 counts off-heap memory.
 */
const idle: Writer[] = [];

function release(writer: Writer): void {
  if (idle.length >= LIMITS.writeBuffersKept) return;
  if (writer.capacity <= LIMITS.writeBufferKeptBytesMax) idle.push(writer);
}

export interface FrameSocketHandler {
  /** Receives a frame's body. If this throws, the connection ends with that error. */
  onFrame(body: Uint8Array): void;
  /** Bytes have arrived that do not complete a frame. */
  onPart?(): void;
  /** Called once, whatever ended the connection. */
  onClose(error: Error | undefined): void;
}

/** A TCP connection that carries frames. */
export class FrameSocket {
  readonly #socket: Socket;
  readonly #direct: DirectOutput;
  #error: Error | undefined;
  #handler: FrameSocketHandler;
  readonly #splitter: FrameSplitter;
  readonly #onChunk: (chunk: Uint8Array) => void;
  #isChecked = true;
  #isClosed = false;

  constructor(socket: Socket, handler: FrameSocketHandler) {
    this.#socket = socket;
    this.#direct = new DirectOutput(socket);
    this.#handler = handler;
    const splitter = new FrameSplitter((body) => this.#onFrame(body));
    splitter.bytesMax = LIMITS.handshakeFrameBytesMax;
    this.#splitter = splitter;
    socket.setNoDelay(true);
    readDirectly(socket);
    const take = (chunk: Uint8Array): void => this.#take(chunk);
    this.#onChunk = (chunk) => asInput(take, chunk);
    socket.on('data', this.#onChunk);
    // The other side has closed, so nothing still queued would be read.
    socket.on('end', () => {
      socket.destroy();
      this.#onClosed();
    });
    socket.on('error', (error) => (this.#error ??= error));
    socket.on('close', () => this.#onClosed());
  }

  /** Replaces the handler after the handshake. */
  set handler(handler: FrameSocketHandler) {
    this.#handler = handler;
  }

  /** The handshake is complete, so long frames are allowed. */
  onIntroduced(): void {
    this.#splitter.bytesMax = LIMITS.peerFrameBytesMax;
    this.#splitter.areChunksReused ||= readIntoSharedBuffer(this.#socket, this.#onChunk);
  }

  /** The other side is a process of the same node, so frames need no checksum. */
  onInside(): void {
    this.onIntroduced();
    this.#isChecked = false;
    this.#splitter.isChecked = false;
  }

  get isDestroyed(): boolean {
    return this.#socket.destroyed;
  }

  /** Bytes written but not yet accepted by the kernel. */
  get queuedBytes(): number {
    return this.#socket.writableLength;
  }

  /** Writes the frames from `writeFrames` at once. Returns false if the kernel's buffer is full. */
  writeAll(writeFrames: (writer: ByteWriter) => void): boolean {
    const writer = idle.pop() ?? new Writer();
    writer.reset();
    writeFrames(writer);
    const taken = this.#direct.write(writer.memory, writer.length);
    if (taken < writer.length) return this.#socket.write(writer.view(taken), () => release(writer));
    release(writer);
    return true;
  }

  /**
   * Writes one frame per body, at once. Returns false if the kernel's buffer is full: see onDrain.
   */
  write(...bodies: readonly ((writer: ByteWriter) => void)[]): boolean {
    return this.writeAll((writer) => {
      for (const body of bodies) writeFrame(writer, body, this.#isChecked);
    });
  }

  onDrain(action: () => void): void {
    this.#socket.once('drain', action);
  }

  /** Closes after the written data has been sent. */
  end(): void {
    this.#socket.end();
  }

  /** Closes immediately. */
  destroy(error?: Error): void {
    this.#error ??= error;
    this.#socket.destroy();
  }

  /** Reports the loss without waiting for the local side to close. */
  #onClosed(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#handler.onClose(this.#error);
  }

  #onFrame(body: Uint8Array): void {
    if (!this.#socket.destroyed) this.#handler.onFrame(body);
  }

  #take(chunk: Uint8Array): void {
    try {
      this.#splitter.push(chunk);
    } catch (error) {
      this.destroy(error instanceof Error ? error : new Error(String(error)));
    }
    if (this.#splitter.hasPart) this.#handler.onPart?.();
  }
}
