import type { Server, Socket } from 'node:net';
import type { Budgets } from './budgets.ts';

/** Connections without a session that a full node still accepts, so that `health` is answered. */
const SPARE_CONNECTIONS = 16;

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
  /** Oldest first. */
  readonly #unclaimed = new Set<Socket>();

  constructor(budgets: Budgets, onRefused: OnRefused) {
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

  /** On a full node, closes the oldest connection that has not asked for a session. */
  add(socket: Socket): ClaimSlot {
    if (this.connections >= this.#connectionsMax + SPARE_CONNECTIONS) this.#closeOldest();
    this.#unclaimed.add(socket);
    socket.once('close', () => this.#claimed.delete(socket) || this.#unclaimed.delete(socket));
    return () => this.#claim(socket);
  }

  get #connectionsMax(): number {
    const { connections, descriptors } = this.#budgets;
    return Math.max(0, Math.min(connections, descriptors - this.#ports));
  }

  #claim(socket: Socket): boolean {
    const hasRoom = this.#claimed.size < this.#connectionsMax;
    if (!hasRoom) this.#report(socket);
    else if (this.#unclaimed.delete(socket)) this.#claimed.add(socket);
    return hasRoom;
  }

  #closeOldest(): void {
    const [oldest] = this.#unclaimed;
    if (oldest === undefined) return;
    this.#report(oldest);
    this.#unclaimed.delete(oldest);
    oldest.destroy();
  }

  #report({ remoteAddress = 'unknown' }: Socket): void {
    const isMemory = this.#connectionsMax === this.#budgets.connections;
    this.#onRefused(isMemory ? 'connections' : 'descriptors', remoteAddress);
  }
}
