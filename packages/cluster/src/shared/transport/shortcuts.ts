/*
 * Fast paths that bypass the queues of Node.js streams while those are empty, the usual case. A
 * stream allocates a request object and a deferred callback for every write, and another callback
 * for every read.
 */
import { writeSync } from 'node:fs';
import { Socket } from 'node:net';
import { LIMITS } from '../limits.ts';

/** Undocumented internals of a socket. If they are missing, the stream does all the work. */
interface SocketInternals {
  readonly _handle?: { readonly fd?: number; useUserBuffer?(buffer: Uint8Array): void } | null;
}

const NO_DESCRIPTOR = -1;

function isPlain(socket: object): socket is Socket {
  return socket instanceof Socket && !('encrypted' in socket);
}

/** Writes to a socket's descriptor while its stream has nothing to send. */
export class DirectOutput {
  readonly #socket: Socket | undefined;
  #descriptor: number | undefined;

  /** @param socket only a plaintext `node:net` socket is written to */
  constructor(socket: object) {
    this.#socket = isPlain(socket) ? socket : undefined;
  }

  /** @returns the bytes that the kernel accepted; the caller writes the rest to the stream */
  write(bytes: Uint8Array, length = bytes.length): number {
    const socket = this.#socket;
    // A closed descriptor's number may have been reused for another file.
    if (socket === undefined || !socket.writable) return 0;
    if (socket.connecting || socket.writableLength > 0) return 0;
    this.#descriptor ??= (socket as SocketInternals)._handle?.fd ?? NO_DESCRIPTOR;
    if (this.#descriptor < 0) return 0;
    try {
      return writeSync(this.#descriptor, bytes, 0, length);
    } catch {
      // The stream waits for a full socket, and reports a broken one.
      return 0;
    }
  }
}

/** Makes a socket emit chunks without queueing them, while it is flowing and its queue is empty. */
export function readDirectly(socket: object): void {
  if (isPlain(socket)) socket.push = pushOrEmit;
}

function pushOrEmit(this: Socket, chunk: unknown, encoding?: BufferEncoding): boolean {
  if (chunk === null || this.readableFlowing !== true || this.readableLength > 0) {
    return Socket.prototype.push.call(this, chunk, encoding);
  }
  this.emit('data', chunk);
  return true;
}

/** The read buffer that all sockets of this thread share. */
let sharedBuffer: Uint8Array | undefined;

/**
 * Gives a socket the `onread` option, which Node.js offers only for outgoing connections. Without
 * it, each read allocates new memory and returns at most 64 KiB.
 *
 * @param onChunk replaces the 'data' event; the chunk is valid only until it returns
 * @returns false if that is not possible; the socket is then unchanged
 */
export function readIntoSharedBuffer(
  socket: object,
  onChunk: (chunk: Uint8Array) => void,
): boolean {
  if (!isPlain(socket) || socket.readableLength > 0) return false;
  const handle = (socket as SocketInternals)._handle;
  const [bufferKey, callbackKey] = ['kBuffer', 'kBufferCb'].map((name) =>
    Object.getOwnPropertySymbols(socket).find(({ description }) => description === name),
  );
  if (bufferKey === undefined || callbackKey === undefined) return false;
  if (handle?.useUserBuffer === undefined || Reflect.get(socket, bufferKey) !== null) return false;
  const buffer = (sharedBuffer ??= new Uint8Array(LIMITS.peerReadBytes));
  Reflect.set(socket, bufferKey, buffer);
  Reflect.set(socket, callbackKey, (bytes: number) => {
    onChunk(buffer.subarray(0, bytes));
  });
  handle.useUserBuffer(buffer);
  return true;
}
