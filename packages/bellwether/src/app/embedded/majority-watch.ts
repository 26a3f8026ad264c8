import type { NodeStatus } from '@bellwether/cluster';
import { failuresTolerated } from '@bellwether/cluster/internal';
import type { PeerHistory } from '../../objects/crashes/crash-gate.ts';
import { OUTAGE_MS } from '../../objects/limits.ts';

/** A connection that was only reset is back within this time. */
const RECONNECT_MS = 300;
const LOSSES_KEPT = 32;

/** Follows a node's contact with its peers. In a failover, most voters stay in contact. */
export class MajorityWatch {
  #isLost = false;
  #connected: readonly number[] = [];
  #lossesMs: readonly number[] = [];
  #leaderlessMs: number | undefined;
  #outnumberedMs: number | undefined;

  /** Changes only with a status, so that a blocked event loop does not look like an outage. */
  get isLost(): boolean {
    return this.#isLost;
  }

  historyAt(nowMs: number): PeerHistory {
    return {
      lossAgesMs: this.#lossesMs.map((atMs) => nowMs - atMs),
    };
  }

  onStatus(status: NodeStatus, nowMs: number): void {
    const connected = status.peers.filter((peer) => peer.connected).map(({ nodeId }) => nodeId);
    if (this.#connected.some((id) => !connected.includes(id))) {
      this.#lossesMs = [...this.#lossesMs, nowMs].slice(-LOSSES_KEPT);
    }
    this.#connected = connected;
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
