import type { NodeId } from '@bellwether/raft';
import { PLACEMENT_LIMITS } from '../../shared/detection/limits.ts';
import { Rankings, type Ranking, type RankingEvidence } from '../../shared/detection/ranking.ts';
import { RecentLatency, type Latency } from '../../shared/detection/recent-latency.ts';
import { hasSlowDisk } from '../../shared/detection/slow-disk.ts';
import type { Standing } from '../../shared/detection/standing.ts';
import { participants } from '../../shared/membership/members.ts';
import type { LocalNode } from './local-node.ts';

interface Owner extends LocalNode {
  /** Running time. */
  readonly nowMs: number;
}

/** Measures this node's standing, keeps those of its peers, and ranks them for all its groups. */
export class Standings implements RankingEvidence {
  /** The flushes of the default group's log and of the groups' journal. */
  readonly flushes = new RecentLatency();
  /** True if the other voters commit an entry long before this node has flushed it. */
  isDiskSlow = false;
  readonly #owner: Owner;
  readonly #rankings = new Rankings();
  /** Each with the number of updates since it arrived. */
  readonly #received = new Map<NodeId, { readonly standing: Standing; updates: number }>();
  #own: Standing | undefined;

  constructor(owner: Owner) {
    this.#owner = owner;
  }

  /** Undefined while a connected peer is too old to report on its links. */
  get own(): Standing | undefined {
    return this.#own;
  }

  standingOf(node: NodeId): Standing | undefined {
    return node === this.#owner.id ? this.#own : this.#received.get(node)?.standing;
  }

  priorityOf(node: NodeId): number {
    return this.#owner.core.state.priorityOf(node);
  }

  rankingOf(voters: readonly NodeId[]): Ranking {
    return this.#rankings.of(voters);
  }

  onReceived(peer: NodeId, standing: Standing): void {
    this.#received.set(peer, { standing, updates: 0 });
  }

  /** Called as often as standings are sent. */
  update(): void {
    for (const [peer, received] of this.#received) {
      received.updates += 1;
      if (received.updates > PLACEMENT_LIMITS.reportsMissedMax) this.#received.delete(peer);
    }
    this.#own = this.#measure();
    const { id, core } = this.#owner;
    this.isDiskSlow = hasSlowDisk(id, core.membership.voters, this);
    // A follower needs the cluster's ranking too, for the moment when it campaigns or takes over.
    this.#rankings.of(this.#owner.core.membership.voters);
    this.#rankings.update(this, this.#owner.nowMs);
  }

  #measure(): Standing | undefined {
    const { id, core, transport, nowMs } = this.#owner;
    const links = new Map<NodeId, Latency | undefined>();
    for (const peer of participants(core.membership)) {
      if (peer === id || !transport.isConnected(peer)) continue;
      const link = transport.linkTo?.(peer);
      if (link === undefined) return undefined;
      if (link.state !== 'direct') continue;
      const { roundTripMs: lowMs, usualRoundTripMs: usualMs } = link;
      links.set(
        peer,
        lowMs === undefined || usualMs === undefined ? undefined : { lowMs, usualMs },
      );
    }
    return { flush: this.flushes.estimate, isIdle: this.flushes.isIdle(nowMs), links };
  }
}
