import type { Socket } from 'node:net';
import { limitTime } from '@bellwether/basics';
import { LIMITS } from '../limits.ts';

/**
 * All sockets of a transport. The handshake has a fixed deadline instead of an idle timeout, so
 * that a caller cannot hold a socket by sending one byte per second.
 */
export class OpenSockets {
  readonly #all = new Set<Socket>();
  /** Accepted sockets that have not completed the handshake. */
  readonly #unidentified = new Set<Socket>();

  /**
   * Adds an outgoing connection.
   *
   * @returns a function to call when the handshake is complete
   */
  addOutgoing(socket: Socket, host: string): () => void {
    return this.#add(
      socket,
      limitTime(socket, host, LIMITS.handshakeMsMax, () => giveUp(socket)),
    );
  }

  /**
   * Adds an incoming connection. If there are too many, the oldest is closed.
   *
   * @returns a function to call when the handshake is complete
   */
  addIncoming(socket: Socket): () => void {
    if (this.#unidentified.size >= LIMITS.unidentifiedConnectionsMax) {
      const [oldest] = this.#unidentified;
      // A real peer would have sent its hello by now.
      oldest!.destroy();
      this.#unidentified.delete(oldest!);
    }
    this.#unidentified.add(socket);
    const deadline = setTimeout(() => giveUp(socket), LIMITS.handshakeMsMax);
    return this.#add(socket, () => {
      clearTimeout(deadline);
      this.#unidentified.delete(socket);
    });
  }

  destroy(): void {
    for (const socket of this.#all) socket.destroy();
  }

  #add(socket: Socket, endLimit: () => void): () => void {
    this.#all.add(socket);
    socket.once('close', () => {
      endLimit();
      this.#all.delete(socket);
    });
    return endLimit;
  }
}

function giveUp(socket: Socket): void {
  socket.destroy(new Error('no handshake'));
}
