import type { Socket } from 'node:net';

/** Connections without a session that are accepted beyond a limit, so that `health` is answered. */
export const SPARE_CONNECTIONS = 16;

/** A client that is cut off at the end of a TLS handshake concludes that its certificate is refused. */
const HANDSHAKE_GRACE_MS = 2_000;

/** Open connections that have not asked for a session, and may be closed to make room. */
export class SessionlessSockets {
  readonly #nowMs: () => number;
  /** Oldest first. */
  readonly #acceptedMs = new Map<Socket, number>();

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  get size(): number {
    return this.#acceptedMs.size;
  }

  add(socket: Socket): void {
    this.#acceptedMs.set(socket, this.#nowMs());
    socket.once('close', () => this.delete(socket));
  }

  delete(socket: Socket): boolean {
    return this.#acceptedMs.delete(socket);
  }

  /**
   * Closes the oldest that is silent or has had time for a handshake. That may be the newest.
   *
   * @returns its client's address
   */
  closeOne(): string | undefined {
    const nowMs = this.#nowMs();
    for (const [socket, acceptedMs] of this.#acceptedMs) {
      if (socket.bytesRead > 0 && nowMs - acceptedMs < HANDSHAKE_GRACE_MS) continue;
      const { remoteAddress } = socket;
      this.delete(socket);
      socket.destroy();
      return remoteAddress;
    }
    return undefined;
  }
}
