import { LIMITS } from '@bellwether/cluster/internal';
import type { Membership, NodeId, Term } from '@bellwether/raft';
import { Violation } from './violation.ts';

/** A leader must not be challenged once it and a majority have been healthy for this long. */
const HEALTHY_MS = 1_000;
/** Round trips needed after a link heals: the handshake and the first heartbeat. */
const RECONNECT_ROUND_TRIPS = 2;
/** From a failed dial until the leader is heard again, without the round trips. */
const REDIAL_MS = LIMITS.reconnectMsMax + 100;
/** An operator's request may take effect this much later, after waiting at a cut link. */
const REQUEST_MS = 2_500;

/** Reports when nodes and links were last disturbed, in ms of virtual time. */
export interface Disturbances {
  readonly nowMs: number;
  /** Between healthy nodes. Default: 0. */
  readonly roundTripMs?: number;
  /** The last time that the node, or the link in either direction, was faulty; Infinity if now. */
  nodeDisturbedMs(nodeId: NodeId): number;
  linkDisturbedMs(one: NodeId, other: NodeId): number;
  /** When the latest dial between them that a cut has swallowed is given up. */
  dialLostMs?(one: NodeId, other: NodeId): number;
  /** Returns true if the node's disk has ever lost or corrupted durable data. */
  isSpoiled?(nodeId: NodeId): boolean;
  /** True if the node may have started on an earlier disk. */
  isExchanged?(nodeId: NodeId): boolean;
}

interface Tenure {
  readonly nodeId: NodeId;
  readonly term: Term;
  readonly sinceMs: number;
  membership: Membership;
}

/**
 * No node campaigns against a leader that has been healthy and in contact with a healthy majority
 * for long enough, because that majority refuses the pre-vote (dissertation 9.6 and 4.2.3). One-way
 * partitions, returning nodes with old logs and stalls elsewhere must not depose a leader.
 */
export class StableLeader {
  readonly #disturbances: Disturbances;
  #tenure: Tenure | undefined;
  /** Time of the last requested leadership transfer or membership change. */
  #requestedMs = -Infinity;

  constructor(disturbances: Disturbances) {
    this.#disturbances = disturbances;
  }

  /** Called when a leadership transfer or membership change is requested. */
  onChangeRequested(): void {
    this.#requestedMs = this.#disturbances.nowMs;
  }

  /** Called after every event on a leader. */
  onLeads(nodeId: NodeId, term: Term, membership: Membership): void {
    const tenure = this.#tenure;
    if (tenure !== undefined && tenure.term > term) return;
    if (tenure?.term === term && tenure.membership === membership) return;
    // A membership change restarts the clock, because the majority is different.
    this.#tenure = { nodeId, term, sinceMs: this.#disturbances.nowMs, membership };
  }

  /** Called when the node has stepped down or its process has ended. */
  onNotLeader(nodeId: NodeId): void {
    if (this.#tenure?.nodeId === nodeId) this.#tenure = undefined;
  }

  /** Called when the node becomes a candidate, after a granted pre-vote or a transfer. */
  onCampaign(nodeId: NodeId, term: Term): void {
    const tenure = this.#tenure;
    if (tenure === undefined || nodeId === tenure.nodeId || term <= tenure.term) return;
    const { nowMs } = this.#disturbances;
    if (nowMs - tenure.sinceMs < HEALTHY_MS || nowMs - this.#requestedMs < REQUEST_MS) return;
    const followers = this.#followersOf(tenure);
    if (followers === undefined) return;
    const led = `node ${tenure.nodeId} leads term ${tenure.term}`;
    const who = `it and ${followers.join(', ') || 'no other node'}`;
    const what = `${led}, and ${who} have been healthy for ${HEALTHY_MS} ms`;
    throw new Violation('stableLeader', `node ${nodeId} campaigns in term ${term}, while ${what}`);
  }

  /** Returns the healthy, connected followers if they form a majority with the leader. */
  #followersOf({ nodeId, membership }: Tenure): readonly NodeId[] | undefined {
    const { voters, votersOutgoing } = membership;
    if (votersOutgoing.length > 0 || !voters.includes(nodeId)) return undefined;
    const healthyMs = HEALTHY_MS + RECONNECT_ROUND_TRIPS * (this.#disturbances.roundTripMs ?? 0);
    const isHealthy = (sinceMs: number): boolean => this.#disturbances.nowMs - sinceMs >= healthyMs;
    if (!isHealthy(this.#disturbances.nodeDisturbedMs(nodeId))) return undefined;
    // Such a dial may outlast its cut by a second, and only the next one connects.
    const hasRedialled = (id: NodeId): boolean =>
      isHealthy(
        (this.#disturbances.dialLostMs?.(nodeId, id) ?? -Infinity) + REDIAL_MS - HEALTHY_MS,
      );
    const followers = voters.filter(
      (id) =>
        id !== nodeId &&
        hasRedialled(id) &&
        isHealthy(this.#disturbances.nodeDisturbedMs(id)) &&
        isHealthy(this.#disturbances.linkDisturbedMs(nodeId, id)),
    );
    return (followers.length + 1) * 2 > voters.length ? followers : undefined;
  }
}
