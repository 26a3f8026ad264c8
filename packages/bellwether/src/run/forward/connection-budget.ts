import type { Socket } from 'node:net';
import type { Logger } from '../../common/log/logger.ts';
import { processLimits } from '../../node/resources/budgets.ts';
import { FORWARD_LIMITS } from '../limits.ts';

/** The clients of all ports and of the standbys must leave memory and descriptors for the consensus. */
export class ConnectionBudget {
  readonly #open = new Set<Socket>();
  readonly #max: number;
  readonly #log: Logger;

  constructor(log: Logger) {
    const { memoryBytes, descriptors } = processLimits();
    const { clientsMax, memoryBytesPerClient, ownDescriptors } = FORWARD_LIMITS;
    // Each has a second connection, to the program or to the active replica.
    const ofDescriptors = Math.max(descriptors - ownDescriptors, descriptors / 4) / 2;
    this.#max = Math.floor(Math.min(clientsMax, memoryBytes / memoryBytesPerClient, ofDescriptors));
    this.#log = log;
  }

  /** Counts a connection until it closes. Returns false if there is no room, and has then closed it. */
  admit(socket: Socket): boolean {
    if (this.#open.has(socket)) return true;
    if (this.#open.size < this.#max) {
      this.#open.add(socket.once('close', () => this.#open.delete(socket)));
      return true;
    }
    socket.destroy();
    const remedy = 'raise its limits of open files and memory';
    this.#log.warn(`this replica has reached its limit of ${this.#max} clients: ${remedy}`);
    return false;
  }
}
