import type { LogIndex, NodeId } from '@bellwether/raft';
import { isFit } from '../../shared/detection/stall.ts';
import { GROUP_LIMITS } from '../../shared/groups/limits.ts';
import { FlappingPeers } from './flapping-peers.ts';
import type { HostedGroup } from './hosted-group.ts';
import { planMoves, type Movable } from './plan-moves.ts';
import type { SharedParts } from './shared-parts.ts';

/** Weight of the latest turn in a group's smoothed write rate. */
const SMOOTHING = 0.1;

interface Rate {
  commitIndex: LogIndex;
  perSecond: number;
}

/**
 * Balances leaders across nodes. A group weighs 1, plus more for its writes, and a node's load is
 * the weight of the groups that it leads. Nodes take turns by the cluster clock, so that two do not
 * fill the same gap. Nothing moves while any node is down or unhealthy, and nothing moves to a
 * node that would lead badly or keeps failing.
 */
export class Balancer {
  /** This node's load at the last turn. */
  load = 0;
  readonly #node: SharedParts;
  readonly #rates = new WeakMap<HostedGroup, Rate>();
  readonly #flapping = new FlappingPeers();
  #steadyTurns = 0;

  constructor(node: SharedParts) {
    this.#node = node;
  }

  /** Called on every tick, with the cluster's voters. */
  watch(voters: readonly NodeId[]): void {
    this.#flapping.observe(voters, this.#isUp, this.#node.health.nowMs);
  }

  readonly #isUp = (id: NodeId): boolean => {
    const peer = this.#node.peers.get(id);
    return peer !== undefined && peer.fault === undefined;
  };

  /** Called once per turn. Also tracks the rates of followers, which may become leaders. */
  weigh(groups: Iterable<HostedGroup>): void {
    const { health } = this.#node;
    this.load = 0;
    for (const group of groups) {
      const { commitIndex, role, membership } = group.driver.core;
      let rate = this.#rates.get(group);
      if (rate === undefined) this.#rates.set(group, (rate = { commitIndex, perSecond: 0 }));
      const perSecond = ((commitIndex - rate.commitIndex) * 1000) / this.#turnMs;
      rate.perSecond += (perSecond - rate.perSecond) * SMOOTHING;
      rate.commitIndex = commitIndex;
      // Keeps the ranking of the group's voters in use.
      health.standings.rankingOf(membership.voters);
      if (role === 'leader') this.load += weightOf(rate);
    }
  }

  /** Called once per turn. Moves groups away from this node if it leads them badly. */
  relocate(groups: Iterable<HostedGroup>): void {
    let moves = 0;
    for (const group of groups) {
      if (group.relocate() && (moves += 1) === GROUP_LIMITS.movesPerTurnMax) return;
    }
  }

  /** Called once per turn, after `weigh`, with the cluster's voters. */
  spread(groups: Iterable<HostedGroup>, voters: readonly NodeId[]): void {
    const { id, health, peers } = this.#node;
    this.#steadyTurns = voters.every((voter) => this.#isHealthy(voter)) ? this.#steadyTurns + 1 : 0;
    if (this.#steadyTurns <= GROUP_LIMITS.steadyTurns || health.timeMs === undefined) return;
    // Every other turn is idle, so that the new loads can propagate.
    const turn = Math.floor(health.timeMs / this.#turnMs) % (2 * voters.length);
    if (voters[turn / 2] !== id) return;
    const loads = new Map<NodeId, number>();
    for (const { id: peer, beat } of peers.values()) {
      if (beat && !this.#flapping.isAvoided(peer, health.nowMs)) loads.set(peer, beat.load);
    }
    for (const { group, to } of planMoves(this.load, loads, this.#movable(groups))) {
      group.driver.handOverTo(to, 'balancing');
    }
  }

  get #turnMs(): number {
    return GROUP_LIMITS.balanceTurnTicks * this.#node.timing.tickMs;
  }

  *#movable(groups: Iterable<HostedGroup>): Generator<Movable<HostedGroup>> {
    for (const group of groups) {
      const rate = this.#rates.get(group);
      if (rate === undefined || group.driver.core.role !== 'leader') continue;
      yield { group, weight: weightOf(rate), successors: () => successorsOf(group) };
    }
  }

  #isHealthy(voter: NodeId): boolean {
    const { id, vitals, peers, health } = this.#node;
    if (voter === id) return isFit(vitals, 0);
    const peer = peers.get(voter);
    if (peer?.groups.size === 0) return true;
    const report = peer?.vitalsAt(health.nowMs);
    return report !== undefined && isFit(report.vitals, report.ageMs);
  }
}

function successorsOf({ isWhole, driver }: HostedGroup): readonly NodeId[] {
  const { succession, ranking } = driver.health;
  return isWhole ? succession.fit.filter((id) => !ranking.isAvoided(id)) : [];
}

const weightOf = ({ perSecond }: Rate): number =>
  1 + Math.floor(perSecond / GROUP_LIMITS.writesPerLoad);
