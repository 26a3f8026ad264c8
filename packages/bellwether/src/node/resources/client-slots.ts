import type { Server, Socket } from 'node:net';
import type { Budgets } from './budgets.ts';
import { SessionlessSockets, SPARE_CONNECTIONS } from './sessionless-sockets.ts';

/** Call it when the client asks for a session. Returns false if the node has no room for it. */
export type ClaimSlot = () => boolean;

type OnRefused = (resource: 'connections' | 'descriptors', client: string) => void;

/** Limits the connections to all client ports of a node, from before their TLS handshakes. */
export class ClientSlots {
  /** The listening sockets, which take a descriptor each. */
  #ports = 0;
  readonly #budgets: Budgets;
  readonly #onRefused: OnRefused;
  readonly #claimed = new Set<Socket>();
  readonly #unclaimed: SessionlessSockets;

  constructor(budgets: Budgets, nowMs: () => number, onRefused: OnRefused) {
    this.#unclaimed = new SessionlessSockets(nowMs);
    this.#budgets = budgets;
    this.#onRefused = onRefused;
  }

  get connections(): number {
    return this.#claimed.size + this.#unclaimed.size;
  }

  get descriptors(): number {
    return this.connections + this.#ports;
  }

  addPort(server: Server): void {
    this.#ports += 1;
    server.once('close', () => (this.#ports -= 1));
  }

  /** On a full node, closes a connection that has not asked for a session, possibly this one. */
  add(socket: Socket): ClaimSlot {
    this.#unclaimed.add(socket);
    socket.once('close', () => this.#claimed.delete(socket));
    if (this.connections > this.#connectionsMax + SPARE_CONNECTIONS) {
      this.#report(this.#unclaimed.closeOne());
    }
    return () => this.#claim(socket);
  }

  get #connectionsMax(): number {
    const { connections, descriptors } = this.#budgets;
    return Math.max(0, Math.min(connections, descriptors - this.#ports));
  }

  #claim(socket: Socket): boolean {
    const hasRoom = this.#claimed.size < this.#connectionsMax;
    if (!hasRoom) this.#report(socket.remoteAddress);
    else if (this.#unclaimed.delete(socket)) this.#claimed.add(socket);
    return hasRoom;
  }

  #report(remoteAddress = 'unknown'): void {
    const isMemory = this.#connectionsMax === this.#budgets.connections;
    this.#onRefused(isMemory ? 'connections' : 'descriptors', remoteAddress);
  }
}
