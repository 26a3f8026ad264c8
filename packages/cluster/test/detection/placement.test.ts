import type { NodeId, RaftNode } from '@bellwether/raft';
import { describe, expect, it } from 'vitest';
import { PLACEMENT_LIMITS } from '../../src/shared/detection/limits.ts';
import { Ranking, Rankings } from '../../src/shared/detection/ranking.ts';
import { RecentLatency, type Latency } from '../../src/shared/detection/recent-latency.ts';
import type { Standing } from '../../src/shared/detection/standing.ts';
import { PlacementWatch } from '../../src/consensus/driver/placement-watch.ts';
import type { HandOverReason } from '../../src/shared/failover/failover.ts';

const { dwellMs, linksDwellMs, avoidMs, backoffMsMin, slotMs, slotsMax, slotsMin } =
  PLACEMENT_LIMITS;
const STEP_MS = 200;

const steady = (ms: number): Latency => ({ lowMs: ms, usualMs: 1.2 * ms });

/** A cluster whose disks and links the test sets. Node 1 leads first; handovers take no time. */
class Fixture {
  readonly voters: readonly NodeId[];
  readonly ranking: Ranking;
  readonly watches = new Map<NodeId, PlacementWatch>();
  readonly moves: string[] = [];
  readonly movesMs: number[] = [];
  readonly lines: string[] = [];
  flushOf: (id: NodeId) => Latency | undefined = () => steady(0.3);
  roundTripOf: (one: NodeId, other: NodeId) => Latency = () => steady(0.2);
  isCut: (one: NodeId, other: NodeId) => boolean = () => false;
  priorityOf: (id: NodeId) => number = () => 1;
  behind: readonly NodeId[] = [];
  isIdle = false;
  leader = 1;
  term = 1;
  nowMs = 0;

  constructor(count: number) {
    this.voters = Array.from({ length: count }, (_, at) => at + 1);
    this.ranking = new Ranking(this.voters);
    for (const id of this.voters) this.watches.set(id, watchOn(this, id));
    this.run(STEP_MS);
  }

  standingOf(id: NodeId): Standing {
    const peers = this.voters.filter((peer) => peer !== id && !this.isCut(id, peer));
    const links = new Map(peers.map((peer) => [peer, this.roundTripOf(id, peer)]));
    return { flush: this.flushOf(id), isIdle: this.isIdle, links };
  }

  handOverTo(successor: NodeId, reason: HandOverReason): void {
    const { leader: from, term: lastTerm } = this;
    this.leader = successor;
    this.term += 1;
    this.moves.push(`${reason} to ${successor}`);
    this.movesMs.push(this.nowMs);
    const message = { from, term: this.term, lastTerm, lastIndex: 9, successor, reason };
    for (const [to, watch] of this.watches) {
      if (to !== from) watch.onMessage({ type: 'HandOver', to, ...message });
    }
  }

  run(ms: number): readonly string[] {
    for (const endMs = this.nowMs + ms; this.nowMs < endMs; this.nowMs += STEP_MS) {
      this.ranking.update(this, this.nowMs);
      for (const watch of this.watches.values()) watch.check();
    }
    return this.moves;
  }
}

function watchOn(cluster: Fixture, id: NodeId): PlacementWatch {
  const state = {
    priorityOf: (node: NodeId) => cluster.priorityOf(node),
    tracker: { get: (node: NodeId) => ({ match: cluster.behind.includes(node) ? 1 : 9 }) },
  };
  const evidence = {
    id,
    ranking: cluster.ranking,
    succession: { fit: cluster.voters.filter((voter) => voter !== id) },
    get nowMs() {
      return cluster.nowMs;
    },
    get core() {
      const role = cluster.leader === id ? 'leader' : 'follower';
      const log = { commitIndex: 9, membershipIndex: 1 };
      return { role, term: cluster.term, transferTarget: 0, state, ...log } as unknown as RaftNode;
    },
  };
  return new PlacementWatch(evidence, cluster, (text) => cluster.lines.push(text));
}

const starAround = (hub: NodeId) => (one: NodeId, other: NodeId) => one !== hub && other !== hub;
const slowDiskAt = (slow: NodeId) => (id: NodeId) => steady(id === slow ? 6 : 0.3);
const slowLinksAt = (slow: NodeId) => (one: NodeId, other: NodeId) =>
  steady(one === slow || other === slow ? 4 : 0.2);

describe('a leader with bad links', () => {
  it('hands over to the hub of a star after the dwell time, which then stays', () => {
    const cluster = new Fixture(5);
    cluster.isCut = starAround(4);
    expect(cluster.run(linksDwellMs)).toEqual([]);
    expect(cluster.run(STEP_MS)).toEqual(['connectivity to 4']);
    expect(cluster.run(600_000)).toHaveLength(1);
    expect(cluster.lines).toEqual([
      'handing leadership over to node 4: it has direct links to 4 voters, and this node to 1',
    ]);
  });

  it('waits until the hub has caught up', () => {
    const cluster = new Fixture(5);
    cluster.isCut = starAround(4);
    cluster.behind = [4];
    expect(cluster.run(3 * dwellMs)).toEqual([]);
    cluster.behind = [];
    expect(cluster.run(STEP_MS)).toEqual(['connectivity to 4']);
  });

  it.each([
    [3, [2], 0],
    [5, [2], 0],
    [5, [2, 3], 1],
  ])('of %d voters, cut off from %j, moves %d times', (count, lost, moves) => {
    const cluster = new Fixture(count);
    cluster.isCut = (a, b) => Math.min(a, b) === 1 && lost.includes(Math.max(a, b));
    expect(cluster.run(60_000)).toHaveLength(moves);
  });

  it('stays while the links flap faster than the dwell time', () => {
    const cluster = new Fixture(5);
    cluster.isCut = (a, b) => cluster.nowMs % linksDwellMs > 0 && starAround(4)(a, b);
    expect(cluster.run(600_000)).toEqual([]);
  });

  it('hands over to a lower priority, but never to priority 0', () => {
    const cluster = new Fixture(5);
    cluster.isCut = starAround(4);
    cluster.priorityOf = (id) => (id === 4 ? 0 : 5);
    expect(cluster.run(60_000)).toEqual([]);
    cluster.priorityOf = (id) => (id === 4 ? 1 : 5);
    expect(cluster.run(60_000)).toEqual(['connectivity to 4']);
  });
});

describe('a slow leader', () => {
  it('hands over for its disk, to the highest priority even if its own is higher', () => {
    const cluster = new Fixture(3);
    cluster.flushOf = slowDiskAt(1);
    cluster.priorityOf = (id) => [9, 1, 2][id - 1]!;
    expect(cluster.run(60_000)).toEqual(['latency to 3']);
    expect(cluster.lines[0]).toContain('a flush takes 0.4 ms there, and 7.2 ms here');
  });

  it('hands over for its links, unless a higher priority makes the distance deliberate', () => {
    const cluster = new Fixture(3);
    cluster.roundTripOf = slowLinksAt(1);
    cluster.priorityOf = (id) => (id === 1 ? 2 : 1);
    expect(cluster.run(60_000)).toEqual([]);
    cluster.priorityOf = () => 1;
    expect(cluster.run(60_000)).toEqual(['latency to 2']);
  });

  it.each<[string, Fixture['flushOf']]>([
    ['the difference is under a millisecond', (id) => steady(id === 1 ? 0.9 : 0.04)],
    ['it is only three times slower', (id) => steady(id === 1 ? 30 : 10)],
    ['every majority has a slow disk', (id) => steady(id === 3 ? 0.3 : 6)],
    ['it is slow only at times', (id) => (id === 1 ? { lowMs: 0.3, usualMs: 50 } : steady(0.3))],
    ['the others are fast only at times', (id) => ({ lowMs: id === 1 ? 9 : 0.3, usualMs: 9 })],
    ["the others' disks are unknown", (id) => (id === 1 ? steady(6) : undefined)],
  ])('stays if %s', (_why, flushOf) => {
    const cluster = new Fixture(3);
    cluster.flushOf = flushOf;
    expect(cluster.run(60_000)).toEqual([]);
  });

  it('that was chosen on request stays, until it gets another fault', () => {
    const cluster = new Fixture(3);
    cluster.roundTripOf = slowLinksAt(3);
    cluster.run(STEP_MS);
    cluster.handOverTo(3, 'request');
    expect(cluster.run(600_000)).toEqual(['request to 3']);
    cluster.flushOf = slowDiskAt(3);
    expect(cluster.run(2 * dwellMs)).toEqual(['request to 3', 'latency to 1']);
  });

  it('keeps its previous rating while its disk is idle', () => {
    const cluster = new Fixture(3);
    cluster.flushOf = slowDiskAt(1);
    cluster.run(dwellMs / 2);
    cluster.isIdle = true;
    expect(cluster.run(60_000)).toEqual([]);
    cluster.isIdle = false;
    expect(cluster.run(2 * dwellMs)).toEqual(['latency to 2']);
    cluster.isIdle = true;
    cluster.run(2 * avoidMs);
    expect(cluster.ranking.isAvoided(1)).toBe(true);
  });

  it('is avoided for a while after it has recovered', () => {
    const cluster = new Fixture(3);
    cluster.flushOf = slowDiskAt(1);
    cluster.run(2 * dwellMs);
    cluster.flushOf = () => steady(0.3);
    cluster.run(avoidMs - STEP_MS);
    expect(cluster.voters.filter((id) => cluster.ranking.isAvoided(id))).toEqual([1]);
    cluster.run(STEP_MS);
    expect(cluster.ranking.isAvoided(1)).toBe(false);
  });

  it('moves ever more rarely if every leader turns slow', () => {
    const cluster = new Fixture(3);
    cluster.flushOf = (id) => slowDiskAt(cluster.leader)(id);
    cluster.run(1_800_000);
    const waits = cluster.movesMs.slice(1).map((ms, at) => ms - cluster.movesMs[at]!);
    expect(waits.map((ms) => ms / backoffMsMin)).toEqual([1, 2, 4, 8, 16, 32, 60]);
  });
});

describe('the estimate of a latency', () => {
  it('needs several slots, however many requests one has', () => {
    const latency = new RecentLatency();
    for (let nowMs = 0; nowMs < (slotsMin - 1) * slotMs; nowMs += 1) latency.add(0.3, nowMs);
    expect(latency.estimate).toBeUndefined();
    expect([1_000, 5_000].map((nowMs) => latency.isIdle(nowMs))).toEqual([false, true]);
  });

  it('ignores requests that waited for a CPU, and follows a change', () => {
    const latency = new RecentLatency();
    const spanMs = slotsMax * slotMs;
    for (let nowMs = 0; nowMs < spanMs; nowMs += 1) latency.add(nowMs % 20 ? 30 : 0.3, nowMs);
    expect(latency.estimate).toEqual({ lowMs: 0.3, usualMs: 0.3 });
    for (let nowMs = spanMs; nowMs < 2 * spanMs; nowMs += 1) latency.add(6, nowMs);
    expect(latency.estimate).toEqual({ lowMs: 6, usualMs: 6 });
  });
});

it('groups with the same voters share a ranking, which is dropped when none uses it', () => {
  const rankings = new Rankings();
  const evidence = new Fixture(3);
  const voters = [1, 2, 3];
  const ranking = rankings.of(voters);
  expect(rankings.of([1, 2, 3])).toBe(ranking);
  expect(rankings.of([1, 2])).not.toBe(ranking);
  for (const nowMs of [20_000, 20_200]) rankings.update(evidence, nowMs);
  expect(rankings.of(voters)).not.toBe(ranking);
});
