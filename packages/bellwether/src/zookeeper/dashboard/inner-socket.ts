import { EventEmitter } from 'node:events';
import { realTime } from '@bellwether/basics';
import type { TransportHandlers } from '@bellwether/client';
import type { ClientSocket } from '../connections/client-socket.ts';

/**
 * A connection between an in-process client and its node: a socket for the node, and a transport
 * for the client. Writes arrive in a later turn of the event loop, as from a network.
 */
export class InnerSocket extends EventEmitter implements ClientSocket {
  readonly remoteAddress: string;
  readonly remotePort = 0;
  readonly writableLength = 0;
  readonly lateReplies = new Map<number, Uint8Array>();
  writable = true;
  readonly #client: TransportHandlers;
  #unread: Buffer[] = [];
  #isPaused = false;

  /** @param address the address of the user for whom the client acts */
  constructor(address: string, client: TransportHandlers) {
    super();
    this.remoteAddress = address;
    this.#client = client;
  }

  /** From the node to the client. */
  write(bytes: Uint8Array, onTaken?: () => void): void {
    const copy = Buffer.from(bytes);
    realTime.setImmediate(() => {
      onTaken?.();
      if (this.writable) this.#client.onData(copy);
    });
  }

  /** From the client to the node. */
  receive(bytes: Uint8Array, onWritten: () => void): void {
    this.#unread.push(Buffer.from(bytes));
    realTime.setImmediate(() => {
      onWritten();
      this.#read();
    });
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    realTime.setImmediate(() => this.#read());
  }

  end(text?: string): void {
    if (text !== undefined && text !== '') this.write(Buffer.from(text));
    realTime.setImmediate(() => this.destroy());
  }

  destroy(): void {
    if (!this.writable) return;
    this.writable = false;
    this.#unread = [];
    realTime.setImmediate(() => {
      this.emit('close');
      this.#client.onClosed(new Error('the connection closed'));
    });
  }

  #read(): void {
    while (!this.#isPaused && this.writable) {
      const next = this.#unread.shift();
      if (next === undefined) return;
      this.emit('data', next);
    }
  }
}
