import type { Failover } from '@bellwether/cluster';
import { describe, expect, it } from 'vitest';
import { APPLICATIONS, type Fault, type Victim } from '../src/index.ts';
import { leaderOf } from '../src/nemesis/cluster.ts';
import { healAll, linksOf, transferTo } from '../src/nemesis/steps.ts';
import { expectSeedsToPass } from './support/run-seeds.ts';

const SEEDS = 6;
const CUT_MS = 1_000;
/** From one strike to the next. */
const APART_MS = 3_000;
/** A leader was heard at most a heartbeat before it fell silent, and the network takes its time. */
const HEARD_MS_MAX = 100;
const LATE_MS = 60;

interface Cut {
  readonly leaderId: number;
  /** By the nodes' wall clocks, which are right here. */
  readonly atMs: number;
}

/** By turns, the leader falls silent, and hands over with a word that reaches one follower late. */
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
    onStrike(victim, isCut ? { leaderId: leader.id, atMs: leader.clock.wallMs() } : undefined);
    return true;
  };
  return { name: 'the leader is cut off, or hands over', weight: 1, strike };
}

/** What the other nodes say of the changes that ended during a cut, of each of their groups. */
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
        process!.host,
        ...[...process!.groups!.replicas.values()].map(({ service }) => service),
      ])
      .flatMap(({ failovers }) => failovers.recent)
      .filter(({ oldLeaderId, beganAtMs, totalMs }) => {
        const endedMs = beganAtMs + totalMs - cut.atMs;
        return oldLeaderId === cut.leaderId && endedMs > HEARD_MS_MAX && endedMs < CUT_MS;
      })
      .map((failover) => ({ cut, failover })),
  );
}

describe('the report of a failover', () => {
  it('begins when the leader fell silent, whoever noticed it first', { timeout: 120_000 }, () => {
    const reports = Array.from({ length: SEEDS }, (_, at) => reportsOf(at + 1)).flat();
    expect(reports.length).toBeGreaterThan(4 * SEEDS);
    const wrong = reports
      .map(({ cut, failover }) => ({ ...failover, offMs: failover.beganAtMs - cut.atMs }))
      .filter(({ offMs }) => Math.abs(offMs) > HEARD_MS_MAX)
      .map(({ cause, offMs }) => `${cause}: ${Math.round(offMs)} ms`);
    expect(wrong).toEqual([]);
  });
});
