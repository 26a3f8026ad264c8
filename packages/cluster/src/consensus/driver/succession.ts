import type { NodeId, RaftNode } from '@bellwether/raft';
import type { Ranking } from '../../shared/detection/ranking.ts';
import { isFit } from '../../shared/detection/stall.ts';
import type { PeerVitals } from '../../shared/detection/vitals.ts';
import { isQuorum } from '../../shared/membership/members.ts';

/** A node's knowledge of its peers. */
export interface Evidence {
  readonly id: NodeId;
  readonly core: RaftNode;
  readonly ranking: Pick<Ranking, 'isAvoided'>;
  /** Returns undefined if the peer has sent no vitals. */
  vitalsOf(peer: NodeId): PeerVitals | undefined;
  /** True if the peer is a voter that would accept leadership. */
  mayLead(peer: NodeId): boolean;
  /** Breaks ties between equally complete logs. If absent, all are equal. */
  priorityOf?(peer: NodeId): number;
}

/**
 * Chooses the successor for every kind of handover: a reachable voter that reports being healthy. A
 * voter that has sent no vitals does not qualify.
 */
export class Succession {
  readonly #evidence: Evidence;

  constructor(evidence: Evidence) {
    this.#evidence = evidence;
  }

  /** True if no other voter is connected. */
  get isAlone(): boolean {
    const { id, core } = this.#evidence;
    return !core.membership.voters.some(
      (peer) => peer !== id && this.#evidence.vitalsOf(peer) !== undefined,
    );
  }

  /** The other voters that report being healthy. */
  get healthy(): readonly NodeId[] {
    const { id, core } = this.#evidence;
    return core.membership.voters.filter((peer) => {
      const received = peer === id ? undefined : this.#evidence.vitalsOf(peer);
      return (
        received !== undefined &&
        isFit(received.vitals, received.ageMs) &&
        this.#evidence.mayLead(peer)
      );
    });
  }

  /**
   * The voters that can take over now, sorted by log position, then by priority, with those that
   * would lead badly last. Empty if too few voters are alive to elect any leader.
   */
  get fit(): readonly NodeId[] {
    const { id, core } = this.#evidence;
    const heard = core.status().progress.filter(({ recentlyActive }) => recentlyActive);
    const alive = [id, ...heard.map(({ nodeId }) => nodeId)];
    const { voters, votersOutgoing } = core.membership;
    if (!isQuorum(alive, voters) || !isQuorum(alive, votersOutgoing)) return [];
    const { healthy } = this;
    const priorityOf = (peer: NodeId): number => this.#evidence.priorityOf?.(peer) ?? 0;
    const avoided = (peer: NodeId): number => Number(this.#evidence.ranking.isAvoided(peer));
    return heard
      .filter(({ nodeId }) => healthy.includes(nodeId))
      .sort(
        (one, other) =>
          avoided(one.nodeId) - avoided(other.nodeId) ||
          other.match - one.match ||
          priorityOf(other.nodeId) - priorityOf(one.nodeId),
      )
      .map(({ nodeId }) => nodeId);
  }
}
