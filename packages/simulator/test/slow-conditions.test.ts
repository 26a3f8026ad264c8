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
function when(
  victim: Victim,
  isDone: () => boolean,
  onDone: (tookMs: number) => void,
  everyMs = 5,
): void {
  const { world } = victim;
  const sinceMs = world.nowMs;
  const poll = (): void => {
    if (isDone()) onDone(world.nowMs - sinceMs);
    else if (!victim.isOver()) world.after(everyMs, poll);
  };
  poll();
}

/**
 * Demotes all but two followers, and cuts the leader's power when the last step has reached only
 * the demoted nodes. Only they can win then, and they ask only the two others for votes.
 */
function interruptDemotion(victim: Victim, onInterrupted: () => void): void {
  const { network, nodes } = victim;
  const leader = leaderOf(victim)!;
  const ids = nodes.map(({ id }) => id);
  const staying = ids.filter((id) => id !== leader.id).slice(0, 2);
  const demoted = ids.filter((id) => !staying.includes(id));
  const links = [...network.links()].filter(
    ({ from, to }) => demoted.includes(from) && staying.includes(to),
  );
  const hasStep = (id: number, votersOutgoing: readonly number[]): boolean => {
    const { membership } = nodes[id - 1]!.process!.driver.core;
    return (
      [membership.voters, membership.votersOutgoing].join('/') ===
      [staying, votersOutgoing].join('/')
    );
  };
  const hasFlushedJoint = (id: number): boolean => {
    const { membershipIndex, state } = nodes[id - 1]!.process!.driver.core;
    return hasStep(id, ids) && state.log.persistedIndex >= membershipIndex;
  };
  const interrupt = (): void => {
    expect(ids.filter((id) => hasStep(id, []))).toEqual(demoted);
    leader.crash('power');
    for (const { from, to } of links) network.reset(from, to);
    for (const link of links) link.heal();
    leader.start();
    onInterrupted();
  };
  const withhold = (): void => {
    for (const link of links) link.cut();
    when(victim, () => demoted.every((id) => hasStep(id, [])), interrupt);
  };
  changeMembers(victim, leader, staying, demoted);
  // Checked more often than an acknowledgement takes to reach the leader.
  when(victim, () => staying.every(hasFlushedJoint), withhold, 0.1);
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

describe.each([900, 2_000])('five nodes with flushes of %d ms', (flushMs) => {
  const options = { conditions: under(flushMs, 1), nodes: 5 };

  it('that are losing their votes do not depose each other', TIMEOUT, () => {
    const failoversMs: number[] = [];
    const fault = once((victim) => {
      const isServed = (): boolean =>
        leaderOf(victim)?.process?.driver.leadership.isServing === true;
      interruptDemotion(victim, () => when(victim, isServed, (ms) => failoversMs.push(ms)));
    });
    const all = { ...options, safetyMs: 2 * runMsOf(options.conditions), faults: [fault] };
    const results = expectSeedsToPass(SEEDS, all, registerApplication);
    expect(failoversMs).toHaveLength(results.length);
    // Two failovers, since the first winner resigns once its demotion is committed.
    expect(Math.max(...failoversMs)).toBeLessThan(10 * flushMs);
  });

  // The invariant `stableLeader` judges each group, from before the nodes have measured their disks.
  it("keep their named groups' first leaders", TIMEOUT, () => {
    const calm = { ...options, clients: 1, safetyMs: 200, faults: [] };
    expectSeedsToPass({ first: 1, last: 7 }, calm, APPLICATIONS.groups);
  });
});

it('a silent relay gives way to a working link without the round trip of a probe', TIMEOUT, () => {
  const roundTripMs = 90;
  const returnsMs: number[] = [];
  const failRelay = once((victim) => {
    const { network, nodes, world } = victim;
    const leader = leaderOf(victim)!;
    const [peer = 0, relay = 0] = nodes.filter((it) => it !== leader).map(({ id }) => id);
    const [direct, fromRelay] = [network.link(peer, leader.id), network.link(relay, leader.id)];
    const stateOfRoute = () => leader.process!.driver.transport.linkTo?.(peer)?.state;
    const onReturned = (ms: number): void => {
      returnsMs.push(ms);
      fromRelay.heal();
    };
    const cutRelay = (): void => {
      expect(stateOfRoute()).toBe('relayed');
      fromRelay.cut();
      when(victim, () => stateOfRoute() === 'direct', onReturned);
    };
    const healDirect = (): void => {
      direct.heal();
      world.after(2_000, cutRelay);
    };
    direct.cut();
    when(victim, () => stateOfRoute() === 'relayed', healDirect);
  });
  const conditions = { ...under(1, roundTripMs), hasDefaults: true };
  const options = { conditions, nodes: 3, safetyMs: 8_000, faults: [failRelay] };
  const results = expectSeedsToPass(SEEDS, options, registerApplication);
  expect(returnsMs).toHaveLength(results.length);
  // Three heartbeat intervals and two ticks, after the packets that were in flight.
  expect(Math.max(...returnsMs)).toBeLessThanOrEqual(170 + roundTripMs / 2);
});
