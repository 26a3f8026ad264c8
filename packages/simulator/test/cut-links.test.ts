import { describe, expect, it } from 'vitest';
import { IDEAL_CONDITIONS } from '../src/conditions.ts';
import { LIBRARY_TUNING } from '../src/formation/simulated-cluster.ts';
import { APPLICATIONS, registerApplication } from '../src/index.ts';
import { leaderOf, type Victim } from '../src/nemesis/cluster.ts';
import { once } from './support/once.ts';
import { expectSeedsToPass } from './support/run-seeds.ts';

const TIMEOUT = { timeout: 120_000 };
const POLL_MS = 5;

/** Given positions in a list that starts with the leader, true if that direction is cut. */
type IsCut = (from: number, to: number) => boolean;

/** Writes through every node, and reports how long each has had writes waiting. */
function watchPauses(victim: Victim, onPause: (ms: number) => void): void {
  for (const node of victim.nodes) {
    let idleMs = victim.world.nowMs;
    const poll = (): void => {
      const { nowMs } = victim.world;
      const { host, service } = node.process!;
      if (host.pendingCommands === 0) {
        idleMs = nowMs;
        service.run(() => host.propose(Buffer.from(`${node.id} at ${nowMs}`)));
      }
      onPause(nowMs - idleMs);
      if (!victim.isOver()) victim.world.after(POLL_MS, poll);
    };
    poll();
  }
}

describe.each([
  { name: 'node', tuning: {}, seeds: 2 },
  { name: 'replica of an application', tuning: LIBRARY_TUNING, seeds: 6 },
])('no $name waits long while links stay cut', ({ tuning, seeds }) => {
  it.each<[string, number, IsCut, number]>([
    ['between the leader and a follower', 3, (from, to) => from + to === 1, 400],
    ['from the leader to a follower', 3, (from, to) => from === 0 && to === 1, 400],
    ['from a follower to the leader', 3, (from, to) => from === 1 && to === 0, 400],
    ["all but a follower's", 5, (from, to) => from !== 1 && to !== 1, 1_000],
    ['all but a chain', 5, (from, to) => Math.abs(from - to) > 1, 1_000],
  ])('%s', TIMEOUT, (_, nodes, isCut, pauseMsMax) => {
    const pausesMs: number[] = [];
    const cut = once((victim) => {
      const leader = leaderOf(victim)!.id;
      const order = [leader, ...victim.network.nodeIds.filter((id) => id !== leader)];
      for (const link of victim.network.links()) {
        if (isCut(order.indexOf(link.from), order.indexOf(link.to))) link.cut();
      }
      watchPauses(victim, (ms) => pausesMs.push(ms));
    });
    const conditions = { ...IDEAL_CONDITIONS, hasDefaults: true, ...tuning };
    const options = { nodes, conditions, safetyMs: 3_000, faults: [cut] };
    expectSeedsToPass({ first: 1, last: seeds }, options, registerApplication);
    expect(Math.max(...pausesMs)).toBeGreaterThan(100);
    expect(Math.max(...pausesMs)).toBeLessThan(pauseMsMax);
  });
});

it.each([3, 5])('each of %d nodes with a path to a majority makes progress', TIMEOUT, (nodes) => {
  const results = expectSeedsToPass(
    { first: 1, last: 6 },
    { nodes, safetyMs: 500 },
    APPLICATIONS.links,
  );
  expect(results).toHaveLength(6);
});
