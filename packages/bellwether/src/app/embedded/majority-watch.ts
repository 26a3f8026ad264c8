import type { NodeStatus } from '@bellwether/cluster';
import { failuresTolerated } from '@bellwether/cluster/internal';
import { OUTAGE_MS } from '../../objects/limits.ts';

/** A connection that was only reset is back within this time. */
const RECONNECT_MS = 300;

/** Follows a node's contact with its peers. In a failover, most voters stay in contact. */
export class MajorityWatch {
  #isLost = false;
  #leaderlessMs: number | undefined;
  #outnumberedMs: number | undefined;

  /** Changes only with a status, so that a blocked event loop does not look like an outage. */
  get isLost(): boolean {
    return this.#isLost;
  }

  onStatus(status: NodeStatus, nowMs: number): void {
    const tolerated = failuresTolerated(status);
    const { role, isServing } = status.leadership;
    // A follower needs only its leader.
    const isOutnumbered = (role === 'leader' || !isServing) && tolerated < 0;
    this.#leaderlessMs = isServing ? undefined : (this.#leaderlessMs ?? nowMs);
    this.#outnumberedMs = isOutnumbered ? (this.#outnumberedMs ?? nowMs) : undefined;
    this.#isLost =
      nowMs - (this.#leaderlessMs ?? nowMs) >= OUTAGE_MS ||
      nowMs - (this.#outnumberedMs ?? nowMs) >= RECONNECT_MS;
  }
}
