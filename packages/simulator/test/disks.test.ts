import { expect, it } from 'vitest';
import { disksApplication } from '../src/disks/simulate-disks.ts';
import { simulateAny } from '../src/simulate.ts';

const run = (seed: number) => simulateAny({ seed, application: disksApplication() });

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

it('repeats a run with durable state machines exactly', async () => {
  expect((await run(102)).digest).toBe((await run(102)).digest);
}, 60_000);
