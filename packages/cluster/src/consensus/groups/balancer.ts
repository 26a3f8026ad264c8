import type { LogIndex, NodeId } from '@bellwether/raft';
import { isFit } from '../../shared/detection/stall.ts';
import { GROUP_LIMITS } from '../../shared/groups/limits.ts';
import { FlappingPeers } from './flapping-peers.ts';
import type { HostedGroup } from './hosted-group.ts';
import { planMoves, type Movable } from './plan-moves.ts';
import type { SharedParts } from './shared-parts.ts';

/** Weight of the latest turn in a group's smoothed write rate. */
const SMOOTHING = 0.1;

/** A lower rate counts as none. */
const PER_SECOND_MIN = 1;

/** A group as of the last turn in which it was weighed. */
interface Rate {
  commitIndex: LogIndex;
  perSecond: number;
  /** Its part of this node's load. */
  load: number;
  voterSet?: VoterSet;
}

/** The groups that have the same voters, and so the same ranking. */
interface VoterSet {
  readonly voters: readonly NodeId[];
  readonly groups: Set<HostedGroup>;
  /** True if this node had a rival or was avoided at the last turn. */
  wasInDoubt: boolean;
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
  /** The groups whose weight may have changed. A turn spends no time on the others. */
  readonly #active = new Set<HostedGroup>();
  readonly #voterSets = new Map<string, VoterSet>();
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

  /** Called on every tick for each group that is awake. */
  onAwake(group: HostedGroup): void {
    this.#active.add(group);
  }

  /** Called once per turn. Also tracks the rates of followers, which may become leaders. */
  weigh(): void {
    for (const group of this.#active) this.#weigh(group);
    for (const [key, { voters, groups }] of this.#voterSets) {
      // Keeps the ranking in use.
      if (groups.size > 0) this.#node.health.standings.rankingOf(voters);
      else this.#voterSets.delete(key);
    }
  }

  onClosed(group: HostedGroup): void {
    const rate = this.#rates.get(group);
    this.load -= rate?.load ?? 0;
    rate?.voterSet?.groups.delete(group);
    this.#rates.delete(group);
    this.#active.delete(group);
  }

  /** Called once per turn. Moves groups away from this node if it leads them badly. */
  relocate(): void {
    const { id, health } = this.#node;
    let moves = 0;
    for (const set of this.#voterSets.values()) {
      const ranking = health.standings.rankingOf(set.voters);
      const { wasInDoubt } = set;
      set.wasInDoubt = ranking.isAvoided(id) || ranking.rivalsOf(id).length > 0;
      // The groups also have to see the end of a drawback.
      if (!wasInDoubt && !set.wasInDoubt) continue;
      for (const group of set.groups) {
        if (group.relocate() && (moves += 1) === GROUP_LIMITS.movesPerTurnMax) return;
      }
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

  #weigh(group: HostedGroup): void {
    if (group.driver.isStopped) return this.onClosed(group);
    const { commitIndex, role, membership } = group.driver.core;
    const rate: Rate = this.#rates.get(group) ?? { commitIndex, perSecond: 0, load: 0 };
    this.#rates.set(group, rate);
    const perSecond = ((commitIndex - rate.commitIndex) * 1000) / this.#turnMs;
    rate.perSecond += (perSecond - rate.perSecond) * SMOOTHING;
    rate.commitIndex = commitIndex;
    const load = role === 'leader' ? weightOf(rate) : 0;
    this.load += load - rate.load;
    rate.load = load;
    const voterSet = this.#voterSetOf(membership.voters);
    if (voterSet !== rate.voterSet) rate.voterSet?.groups.delete(group);
    rate.voterSet = voterSet;
    voterSet.groups.add(group);
    if (rate.perSecond < PER_SECOND_MIN) this.#active.delete(group);
  }

  #voterSetOf(voters: readonly NodeId[]): VoterSet {
    const key = voters.join();
    const set = this.#voterSets.get(key) ?? { voters, groups: new Set(), wasInDoubt: false };
    this.#voterSets.set(key, set);
    return set;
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
