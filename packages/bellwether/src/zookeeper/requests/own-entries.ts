import type { WaitingRequest } from '../connections/waiting-request.ts';
import { Ring } from './ring.ts';

/**
 * The requests proposed through this node and not yet applied, in sequence order, which is also
 * their order in the log.
 */
export class OwnEntries {
  readonly #ring = new Ring<WaitingRequest>();

  get size(): number {
    return this.#ring.size;
  }

  push(request: WaitingRequest): void {
    this.#ring.push(request);
  }

  /**
   * Returns the request that waits for the entry being applied; undefined if none does, as for an
   * expiry. `onLost` receives the requests before it: a snapshot has skipped their entries, so
   * their outcomes are unknown.
   */
  take(sequence: number, onLost: (request: WaitingRequest) => void): WaitingRequest | undefined {
    for (;;) {
      const first = this.#ring.first();
      if (first === undefined || first.sequence > sequence) return undefined;
      this.#ring.shift();
      if (first.sequence === sequence) return first;
      onLost(first);
    }
  }
}
