import { ClusterError } from '../../shared/errors.ts';
import { addressText, type Announcement, type ClusterName, type Located } from './announcement.ts';
import type { FormationEnvironment, ManagedNode } from './environment.ts';
import { FORMATION_LIMITS } from './limits.ts';

/** Reports another cluster of this application. Once that is gone, tokens continue above both. */
export class SplitWatch {
  readonly #environment: Pick<FormationEnvironment, 'onError'>;
  /** When each other cluster was last reported. */
  readonly #reportedMs = new Map<string, number>();
  #floor = 0;
  #raisedMs = -Infinity;

  constructor(environment: Pick<FormationEnvironment, 'onError'>) {
    this.#environment = environment;
  }

  /** Call it while the node has a leader. */
  check(node: ManagedNode, own: ClusterName, heard: readonly Announcement[], nowMs: number): void {
    const { tokens } = node;
    let isSplit = false;
    for (const { cluster, leader, token = 0 } of heard) {
      if (cluster === undefined || leader === undefined || cluster.id === own.id) continue;
      isSplit = true;
      // Even above the other's counter, a holder may have a token from long ago.
      const ownToken = this.#reportedMs.has(cluster.id) ? 0 : tokens.highest;
      this.#report(own, cluster, leader, nowMs);
      // This cluster began above its predecessor.
      if (own.replaces.includes(cluster.id) && token < tokens.highest) continue;
      this.#floor = Math.max(this.#floor, Math.max(token, ownToken) + tokens.margin);
    }
    // The leader may never have heard the other cluster, so any replica raises them.
    if (isSplit || tokens.highest >= this.#floor) return;
    if (nowMs - this.#raisedMs < FORMATION_LIMITS.watchMs) return;
    this.#raisedMs = nowMs;
    tokens.raiseAbove(this.#floor);
  }

  #report(own: ClusterName, other: ClusterName, leader: Located, nowMs: number): void {
    const reportedMs = this.#reportedMs.get(other.id) ?? -Infinity;
    if (nowMs - reportedMs < 6 * FORMATION_LIMITS.reportMs) return;
    this.#reportedMs.set(other.id, nowMs);
    const message =
      `there are two clusters: this replica is in ${own.id}, and ${addressText(leader)} leads ` +
      `${other.id}. Each has its own state and locks. Stop all replicas of one, then start ` +
      'them again without their data';
    this.#environment.onError(new ClusterError('SPLIT_CLUSTER', message));
  }
}
