import type { Lease, LeasePeriod } from '@bellwether/client/internal';
import { type Address, addressText } from '@bellwether/cluster/internal';
import type { Accepted, Refused } from './replicas.ts';

/**
 * Ends a script's holds once no address has a replica of its cluster. Without disks, the next
 * cluster knows nothing of them, and may start before the session would have expired.
 */
export class ClusterLease implements Lease {
  #ended = new AbortController();
  #clusterId: string | undefined;
  #addresses: readonly Address[] = [];
  readonly #deserted = new Set<string>();

  get period(): LeasePeriod {
    const { failed } = this;
    return { leftMs: () => (failed.aborted ? 0 : Infinity) };
  }

  get failed(): AbortSignal {
    return this.#ended.signal;
  }

  onListed(addresses: readonly Address[]): void {
    this.#addresses = addresses;
  }

  onDialled(outcome: Accepted | Refused): void {
    const isOther = outcome.name !== undefined && outcome.clusterId !== this.#clusterId;
    if ('socket' in outcome) {
      if (isOther) this.#ended.abort();
      this.#clusterId = outcome.clusterId;
      this.#deserted.clear();
    } else if (isOther || outcome.isVacant === true) {
      this.#deserted.add(addressText(outcome.address));
      if (this.#addresses.every((it) => this.#deserted.has(addressText(it)))) this.#ended.abort();
    } else this.#deserted.delete(addressText(outcome.address));
  }

  /** A replica has opened or resumed the session. */
  onSession(): void {
    if (this.failed.aborted) this.#ended = new AbortController();
  }
}
