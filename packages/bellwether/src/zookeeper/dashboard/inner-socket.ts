import { EventEmitter } from 'node:events';
import type { TransportHandlers } from '@bellwether/client';
import type { ClientSocket } from '../connections/client-socket.ts';

/**
 * A connection between a client within this process and its own node: the node has the socket, the client the
 * transport. Whatever one side writes arrives in a later turn, as from a network.
 */
export class InnerSocket extends EventEmitter implements ClientSocket {
  readonly remoteAddress: string;
  readonly remotePort = 0;
  readonly writableLength = 0;
  writable = true;
  readonly #client: TransportHandlers;
  /** What the node has not read yet. */
  #unread: Buffer[] = [];
  #isPaused = false;

  /** @param address of the person for whom the client works */
  constructor(address: string, client: TransportHandlers) {
    super();
    this.remoteAddress = address;
    this.#client = client;
  }

  /** What the node sends. */
  write(bytes: Uint8Array, onTaken?: () => void): void {
    const copy = Buffer.from(bytes);
    setImmediate(() => {
      onTaken?.();
      if (this.writable) this.#client.onData(copy);
    });
  }

  /** What the client sends. */
  receive(bytes: Uint8Array, onWritten: () => void): void {
    this.#unread.push(Buffer.from(bytes));
    setImmediate(() => {
      onWritten();
      this.#read();
    });
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    setImmediate(() => this.#read());
  }

  end(text?: string): void {
    if (text !== undefined && text !== '') this.write(Buffer.from(text));
    setImmediate(() => this.destroy());
  }

  destroy(): void {
    if (!this.writable) return;
    this.writable = false;
    this.#unread = [];
    setImmediate(() => {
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
