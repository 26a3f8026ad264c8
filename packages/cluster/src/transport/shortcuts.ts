/*
 * Ways past the queues of Node.js's streams, for the usual case in which these are empty. A stream
 * makes a request object and a deferred callback for every write, and another callback for every
 * read.
 */
import { writeSync } from 'node:fs';
import { Socket } from 'node:net';
import { LIMITS } from '../limits.ts';

/** What Node.js has in a socket and does not document. Without it the stream does all the work. */
interface Inside {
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

  /** @param socket nothing is written unless it is one of `node:net`, in clear */
  constructor(socket: object) {
    this.#socket = isPlain(socket) ? socket : undefined;
  }

  /** @returns how many bytes the kernel has taken; the caller gives the rest to the stream */
  write(bytes: Uint8Array, length = bytes.length): number {
    const socket = this.#socket;
    // The number of a closed descriptor may be another file's by now.
    if (socket === undefined || !socket.writable) return 0;
    if (socket.connecting || socket.writableLength > 0) return 0;
    this.#descriptor ??= (socket as Inside)._handle?.fd ?? NO_DESCRIPTOR;
    if (this.#descriptor < 0) return 0;
    try {
      return writeSync(this.#descriptor, bytes, 0, length);
    } catch {
      // The stream waits for a full socket, and reports a broken one.
      return 0;
    }
  }
}

/** Has a socket emit what it reads without queueing it, while it flows and nothing waits in it. */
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

/** All sockets of the thread read into it, one after the other. */
let lent: Uint8Array | undefined;

/**
 * Gives a socket the option `onread`, which Node.js offers only to who dials. Without it each read
 * takes 64 KiB at most, into new memory.
 *
 * @param onChunk takes the place of 'data'; the chunk is there only until it returns
 * @returns false where that can't be done: the socket goes on as it did
 */
export function readIntoLent(socket: object, onChunk: (chunk: Uint8Array) => void): boolean {
  if (!isPlain(socket) || socket.readableLength > 0) return false;
  const handle = (socket as Inside)._handle;
  const [bufferKey, callbackKey] = ['kBuffer', 'kBufferCb'].map((name) =>
    Object.getOwnPropertySymbols(socket).find(({ description }) => description === name),
  );
  if (bufferKey === undefined || callbackKey === undefined) return false;
  if (handle?.useUserBuffer === undefined || Reflect.get(socket, bufferKey) !== null) return false;
  const buffer = (lent ??= new Uint8Array(LIMITS.peerReadBytes));
  Reflect.set(socket, bufferKey, buffer);
  Reflect.set(socket, callbackKey, (bytes: number) => {
    onChunk(buffer.subarray(0, bytes));
  });
  handle.useUserBuffer(buffer);
  return true;
}
