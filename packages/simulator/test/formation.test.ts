import { expect, it } from 'vitest';
import { APPLICATIONS, runSeed } from '../src/index.ts';
import { expectSeedsToPass } from './support/run-seeds.ts';

it('replicas stay one cluster through every kind of step', { timeout: 240_000 }, () => {
  const results = expectSeedsToPass({ first: 1, last: 12 }, { nodes: 3 }, APPLICATIONS.formation);
  const steps = new Set(results.flatMap(({ faults }) => [...faults.keys()]));
  expect(steps.size).toBe(9);
});

it('a formation run depends on its seed alone', () => {
  const run = () => runSeed({ seed: 3, strikes: [1], application: APPLICATIONS.formation() });
  expect(run().digest).toBe(run().digest);
});
