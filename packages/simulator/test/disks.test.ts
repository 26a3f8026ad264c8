import { expect, it } from 'vitest';
import { disksApplication } from '../src/disks/simulate-disks.ts';
import { leaderOf, type Fault } from '../src/nemesis/cluster.ts';
import { ALL_FAULTS } from '../src/nemesis/nemesis.ts';
import { later, sendBursts } from '../src/nemesis/steps.ts';
import { simulateAny } from '../src/simulate.ts';
import { Summary } from '../src/summary.ts';

/** With the faults that the command line passes by default. */
const run = (seed: number) =>
  simulateAny({ seed, faults: ALL_FAULTS, application: disksApplication() });

it('loses no write in silence on swapped, rolled-back, cloned and deleted disks', async () => {
  const seen = new Set<string>();
  for (let seed = 1; seed <= 25; seed += 1) {
    const { failure, faults } = await run(seed);
    expect(failure?.error, `seed ${seed}`).toBeUndefined();
    for (const name of faults.keys()) seen.add(name);
  }
  const wanted = ['swappedDisk', 'rolledBackDisk', 'clonedDisks', 'deletedDirectory', 'forked'];
  expect([...seen]).toEqual(expect.arrayContaining(wanted));
}, 180_000);

it('the only member refuses to start if its durable state was deleted', async () => {
  const lines: string[] = [];
  const onLine = (line: string): void => void lines.push(line);
  const options = { seed: 9_300_006, nodes: 5, faults: ALL_FAULTS, onLine };
  const { failure, faults } = await simulateAny({ ...options, application: disksApplication() });
  expect(failure?.error).toBeUndefined();
  expect(lines.join('\n')).toMatch(/2 can't go on: .* No peer can replace it/);
  expect(faults.get('blocked')).toBe(1);
}, 60_000);

it('repeats a run with durable state machines exactly', async () => {
  expect((await run(102)).digest).toBe((await run(102)).digest);
}, 60_000);

it('summarises only the recovery times that were measured', async () => {
  const result = { ...(await run(1)), hasFailed: false };
  const summary = new Summary();
  summary.add(result);
  expect(summary.lines(1)).toContain('healed     not measured');
  summary.add({ ...result, recovery: { leaderMs: 30, calmMs: 40 } });
  summary.add({ ...result, recovery: { leaderMs: 20, calmMs: 50 } });
  expect(summary.lines(1)).toContain(
    'healed     a leader after 30 ms at most, converged after 50 ms at most',
  );
}, 60_000);

it('a restarted leader sends its durable state, although it has forgotten its last commits', async () => {
  const needSnapshots: Fault = {
    name: 'needSnapshots',
    weight: 1,
    strike: (victim) => {
      const leader = leaderOf(victim)!;
      const [behind, other] = victim.nodes.filter((node) => node !== leader);
      behind!.crash('kill');
      sendBursts(victim, leader, 60, 10);
      later(victim, 1500, () => {
        leader.crash('kill');
        other!.wipe();
      });
      return true;
    },
  };
  let refusals = 0;
  const onLine = (line: string): void =>
    void (refusals += Number(line.includes('stored state yet')));
  const options = { faults: [needSnapshots], strikes: [1], safetyMs: 2500, onLine };
  for (let seed = 1; seed <= 12; seed += 1) {
    const { failure } = await simulateAny({ ...options, seed, application: disksApplication() });
    expect(failure?.error, `seed ${seed}`).toBeUndefined();
  }
  expect(refusals).toBeGreaterThan(0);
}, 120_000);
