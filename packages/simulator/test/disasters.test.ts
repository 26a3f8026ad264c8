import { expect, it } from 'vitest';
import { APPLICATIONS } from '../src/index.ts';
import { simulate } from '../src/simulate.ts';

/** A change that adds a message shifts these schedules, and a seed may then miss its situation. */
it.each([
  [1200, 3, 'a voter of a new bootstrap meets the old history'],
  [1656, 3, 'only an adopted identity is left of the cluster'],
  [2241, 3, 'a peer proposes another identity'],
  [5550, 3, 'the removal of a snapshot reports an error, but has happened'],
  [4432, 5, 'the most complete log is on a node that cannot lead'],
  [4643, 5, "a donor's snapshot is ahead of its log"],
])('disaster seed %d on %d nodes passes: %s', { timeout: 120_000 }, (seed, nodes) => {
  const { failure } = simulate({ seed, nodes, application: APPLICATIONS.disasters() });
  expect(failure?.error).toBeUndefined();
});
