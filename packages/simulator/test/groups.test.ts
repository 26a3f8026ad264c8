import { expect, it } from 'vitest';
import { IDEAL_CONDITIONS } from '../src/conditions.ts';
import { APPLICATIONS } from '../src/index.ts';
import { MEMBERSHIP_FAULTS } from '../src/nemesis/membership-faults.ts';
import { expectSeedsToPass, sumOf } from './support/run-seeds.ts';

it('6 seeds pass with several groups per node', { timeout: 240_000 }, () => {
  let bundles = 0;
  const onLine = (line: string): void => void (bundles += Number(line.includes(' Groups ')));
  const options = { nodes: 3, safetyMs: 2500, onLine };
  const results = expectSeedsToPass({ first: 1, last: 6 }, options, APPLICATIONS.groups);
  expect(bundles).toBeGreaterThan(3000);
  expect(sumOf(results, ({ traffic }) => traffic['snapshots'] ?? 0)).toBeGreaterThan(0);
});

it('the node that is paused at the end stays paused, even if a fault had paused it earlier', () => {
  const notes: string[] = [];
  const onLine = (line: string): void =>
    void (/pauses|resumes|heals/.test(line) && notes.push(line));
  expectSeedsToPass({ first: 80, last: 80 }, { nodes: 3, onLine }, APPLICATIONS.groups);
  expect(notes.slice(-2).join('\n')).toMatch(/pauses.*\n.*everything heals/);
}, 60_000);

it('3 seeds pass while the catalogue creates, moves and removes groups', () => {
  const done = new Set<string>();
  const onLine = (line: string): void => void done.add(/"type":"(\w+)"/.exec(line)?.[1] ?? 'other');
  const options = { nodes: 3, safetyMs: 2500, onLine };
  expectSeedsToPass({ first: 1, last: 3 }, options, APPLICATIONS.catalogue);
  expect([...done].sort()).toEqual(['create', 'move', 'other', 'placed', 'remove']);
}, 120_000);

it('groups that move while the members change keep their quorums', () => {
  const options = { nodes: 3, faults: MEMBERSHIP_FAULTS, conditions: IDEAL_CONDITIONS, clients: 1 };
  for (const seed of [4, 46, 65]) {
    expectSeedsToPass({ first: seed, last: seed }, options, APPLICATIONS.catalogue);
  }
}, 120_000);
