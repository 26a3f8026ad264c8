import { expect, it } from 'vitest';
import { APPLICATIONS } from '../src/index.ts';
import { simulate } from '../src/simulate.ts';

/** A change that adds a message shifts these schedules, and a seed may then miss its situation. */
it.each([
  [1200, 3, 'a voter of a new bootstrap meets the old history'],
  [1656, 3, 'only an adopted identity is left of the cluster'],
  [2241, 3, 'a peer proposes another identity'],
  [5550, 3, 'the removal of a snapshot reports an error, but has happened'],
  [22_232, 3, 'a superseded first leader is empty when another node is damaged'],
  [23_598, 3, 'a restarted first candidate refuses the first commands of its voter'],
  [31_919, 3, 'a leftover first entry is committed again after all copies of its history are lost'],
  [47_849, 3, 'candidates that are being removed have slow disks'],
  [70_849, 3, 'a peer drops its first entry after it has answered an inquiry'],
  [81_635, 3, 'all disks are slow, and a wiped node flushes with nothing to write'],
  [34_829, 5, 'the leader cannot read an entry that no follower has'],
])('disaster seed %d on %d nodes passes: %s', { timeout: 120_000 }, (seed, nodes) => {
  const { failure } = simulate({ seed, nodes, application: APPLICATIONS.disasters() });
  expect(failure?.error).toBeUndefined();
});
