import { LIMITS } from '@bellwether/cluster/internal';
import { describe, expect, it } from 'vitest';
import { type Conditions, drawConditions, IDEAL_CONDITIONS } from '../src/conditions.ts';
import { APPLICATIONS, registerApplication } from '../src/index.ts';
import { changeMembers } from '../src/nemesis/membership-faults.ts';
import { leaderOf, runningNodes, type Victim } from '../src/nemesis/cluster.ts';
import { RandomSource } from '../src/random.ts';
import { once } from './support/once.ts';
import { expectSeedsToPass } from './support/run-seeds.ts';

const SEEDS = { first: 1, last: 3 };
const TIMEOUT = { timeout: 120_000 };

const under = (flushMs: number, roundTripMs: number): Conditions => ({
  ...IDEAL_CONDITIONS,
  flushMs,
  roundTripMs,
});

/** Long enough for the first election, one fault and its outcome. */
const runMsOf = ({ flushMs, roundTripMs }: Conditions): number =>
  5_000 + 14 * (flushMs + roundTripMs);

/** Calls back with the elapsed time, unless the fault phase ends first. */
function when(victim: Victim, isDone: () => boolean, onDone: (tookMs: number) => void): void {
  const { world } = victim;
  const sinceMs = world.nowMs;
  const poll = (): void => {
    if (isDone()) onDone(world.nowMs - sinceMs);
    else if (!victim.isOver()) world.after(5, poll);
  };
  poll();
}

it('draws flush and round-trip times from their whole ranges', () => {
  const drawn = Array.from({ length: 2_000 }, (_, seed) => drawConditions(new RandomSource(seed)));
  const flushes = drawn.map(({ flushMs }) => flushMs);
  const roundTrips = drawn.map(({ roundTripMs }) => roundTripMs);
  expect(Math.min(...flushes, ...roundTrips)).toBeCloseTo(0.1);
  expect(Math.max(...flushes)).toBeGreaterThan(1_800);
  expect(Math.max(...roundTrips)).toBeGreaterThan(280);
});

describe.each([
  [400, 1],
  [1_200, 1],
  [2_000, 300],
  [1, 300],
])('with flushes of %d ms and round trips of %d ms', (flushMs, roundTripMs) => {
  const conditions = under(flushMs, roundTripMs);
  const options = { conditions, safetyMs: runMsOf(conditions) };

  it.each([3, 5])('%d nodes replace a killed leader within five flushes', TIMEOUT, (nodes) => {
    const failoversMs: number[] = [];
    const kill = once((victim) => {
      const leader = leaderOf(victim)!;
      const { leaseReads, electionTicksMin } = leader.process!.driver.core.state.config;
      // No node may vote until the lease of the old leader has ended.
      const leaseMs = leaseReads ? electionTicksMin * LIMITS.tickMs : 0;
      leader.crash('kill');
      const isServed = (): boolean =>
        leaderOf(victim)?.process?.driver.leadership.isServing === true;
      when(victim, isServed, (tookMs) => failoversMs.push(tookMs - leaseMs));
    });
    const all = { ...options, nodes, faults: [kill] };
    const results = expectSeedsToPass(SEEDS, all, registerApplication);
    expect(failoversMs).toHaveLength(results.length);
    // The close, the pre-vote, the vote and the first entry also have to cross the network.
    expect(Math.max(...failoversMs)).toBeLessThan(5 * flushMs + 4 * roundTripMs);
    expect(results.map(({ elections }) => elections)).toEqual(results.map(() => 2));
  });

  it('a busy leader keeps leading', TIMEOUT, () => {
    const results = expectSeedsToPass(SEEDS, { ...options, faults: [] }, registerApplication);
    expect(results.map(({ elections }) => elections)).toEqual(results.map(() => 1));
    for (const { commands } of results) expect(commands.done).toBeGreaterThan(0);
  });

  it('a single node elects itself', TIMEOUT, () => {
    const alone = { ...options, nodes: 1, faults: [] };
    const [result] = expectSeedsToPass({ first: 1, last: 1 }, alone, registerApplication);
    expect(result?.elections).toBe(1);
  });

  it('a leader hands over when it is about to stop', TIMEOUT, () => {
    const leaders: number[][] = [];
    const leave = once((victim) => {
      const { id, process } = leaderOf(victim)!;
      const onLeft = (): void => void leaders.push([id, process!.driver.core.leaderId]);
      process!.consensus.run(() => process!.driver.leave('crash', onLeft));
    });
    const results = expectSeedsToPass(SEEDS, { ...options, faults: [leave] }, registerApplication);
    expect(leaders).toHaveLength(results.length);
    for (const [former, next] of leaders) expect([0, former]).not.toContain(next);
  });

  it('a new member becomes a voter under load', TIMEOUT, () => {
    let promotions = 0;
    const readd = once((victim) => {
      const leader = leaderOf(victim)!;
      const all = runningNodes(victim).map(({ id }) => id);
      const hasVoters = (count: number) => (): boolean => {
        const { membership, membershipIndex, commitIndex } = leader.process!.driver.core;
        const isSettled = membership.votersOutgoing.length === 0 && membershipIndex <= commitIndex;
        return isSettled && membership.voters.length === count;
      };
      changeMembers(victim, leader, [leader.id, all.find((id) => id !== leader.id)!]);
      when(victim, hasVoters(2), () => {
        changeMembers(victim, leader, all);
        when(victim, hasVoters(3), () => (promotions += 1));
      });
    });
    const longer = { conditions, safetyMs: 2 * options.safetyMs, faults: [readd] };
    expectSeedsToPass({ first: 1, last: 1 }, longer, registerApplication);
    expect(promotions).toBe(1);
  });

  it.each(['groups', 'zookeeper'] as const)('%s recovers from all faults', TIMEOUT, (name) => {
    const all = { conditions: { ...conditions, startStepMsMax: 100 }, safetyMs: 8_000 };
    const [result] = expectSeedsToPass({ first: 1, last: 1 }, all, APPLICATIONS[name]);
    expect(result?.recovery).toBeDefined();
  });
});
