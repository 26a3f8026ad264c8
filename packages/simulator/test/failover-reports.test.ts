import type { Failover } from '@bellwether/cluster';
import { describe, expect, it } from 'vitest';
import { APPLICATIONS, type Fault, type Victim } from '../src/index.ts';
import { leaderOf } from '../src/nemesis/cluster.ts';
import { healAll, linksOf, transferTo } from '../src/nemesis/steps.ts';
import { expectSeedsToPass } from './support/run-seeds.ts';

const SEEDS = 8;
const CUT_MS = 1_000;
/** The interval between faults. */
const APART_MS = 3_000;
/** A leader was last heard at most one heartbeat before it fell silent, plus the network delay. */
const HEARD_MS_MAX = 100;
const LATE_MS = 60;

interface Cut {
  readonly leaderId: number;
  /** In wall clock time, which is accurate on all nodes here. */
  readonly atMs: number;
  /** The highest term of each named group. */
  readonly terms: ReadonlyMap<number, number>;
}

function termsOf(nodes: Victim['nodes']): Cut['terms'] {
  const terms = new Map<number, number>();
  for (const [id, { driver }] of nodes.flatMap(({ process }) => [
    ...process!.groups!.host.groups,
  ])) {
    terms.set(id, Math.max(terms.get(id) ?? 0, driver.core.term));
  }
  return terms;
}

/**
 * Alternately isolates the leader and transfers leadership with a message that reaches one follower
 * late.
 */
function strikes(onStrike: (victim: Victim, cut?: Cut) => void): Fault {
  let nextMs = APART_MS;
  let count = 0;
  const strike = (victim: Victim): boolean => {
    const { world, nodes, random } = victim;
    const leader = leaderOf(victim);
    if (leader === undefined || world.nowMs < nextMs) return false;
    nextMs = world.nowMs + APART_MS;
    const isCut = (count += 1) % 2 === 0;
    const [successor, third] = random.shuffled(nodes.filter((node) => node !== leader));
    const links = linksOf(victim, leader.id).filter(({ to }) => isCut || to === third!.id);
    for (const link of links) link.cut();
    world.after(isCut ? CUT_MS : LATE_MS, () => healAll(links));
    if (!isCut) transferTo(victim, successor!.id);
    const cut = { leaderId: leader.id, atMs: leader.clock.wallMs(), terms: termsOf(nodes) };
    onStrike(victim, isCut ? cut : undefined);
    return true;
  };
  return { name: 'the leader is cut off, or hands over', weight: 1, strike };
}

/**
 * Returns the other nodes' reports, for each of their groups, of the failovers that ended during a
 * partition.
 */
function reportsOf(seed: number): { readonly cut: Cut; readonly failover: Failover }[] {
  const cuts: Cut[] = [];
  let nodes: Victim['nodes'] = [];
  const fault = strikes((victim, cut) => {
    nodes = victim.nodes;
    if (cut !== undefined) cuts.push(cut);
  });
  const options = { safetyMs: 5 * APART_MS, faults: [fault], clients: 1 };
  expectSeedsToPass({ first: seed, last: seed }, options, APPLICATIONS.groups);
  return cuts.flatMap((cut) =>
    nodes
      .filter(({ id }) => id !== cut.leaderId)
      .flatMap(({ process }) => [
        ...process!.host.failovers.recent,
        // A node that was out of a group completes its record of an earlier change when it returns.
        ...[...process!.groups!.replicas].flatMap(([id, { service }]) =>
          service.failovers.recent.filter(({ newTerm }) => newTerm > (cut.terms.get(id) ?? 0)),
        ),
      ])
      .filter(({ oldLeaderId, beganAtMs, totalMs }) => {
        const endedMs = beganAtMs + totalMs - cut.atMs;
        return oldLeaderId === cut.leaderId && endedMs > HEARD_MS_MAX && endedMs < CUT_MS;
      })
      .map((failover) => ({ cut, failover })),
  );
}

describe('a failover report', () => {
  it(
    'starts when the leader fell silent, whichever node noticed first',
    { timeout: 120_000 },
    () => {
      const reports = Array.from({ length: SEEDS }, (_, at) => reportsOf(at + 1)).flat();
      expect(reports.length).toBeGreaterThan(4 * SEEDS);
      const wrong = reports
        .map(({ cut, failover }) => ({ ...failover, offMs: failover.beganAtMs - cut.atMs }))
        .filter(({ offMs }) => Math.abs(offMs) > HEARD_MS_MAX)
        .map(({ cause, offMs }) => `${cause}: ${Math.round(offMs)} ms`);
      expect(wrong).toEqual([]);
    },
  );
});
