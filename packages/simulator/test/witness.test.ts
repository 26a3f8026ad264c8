import { describe, expect, it } from 'vitest';
import { APPLICATIONS } from '../src/applications.ts';
import { formationApplication } from '../src/formation/simulate-formation.ts';
import type { Application } from '../src/index.ts';
import { expectSeedsToPass } from './support/run-seeds.ts';

const run = (create: () => Application) =>
  expectSeedsToPass({ first: 1, last: 1 }, { nodes: 2, safetyMs: 2_000 }, create)[0]!;

describe('one of two nodes with a witness', { timeout: 120_000 }, () => {
  it('continues all groups, in a run that depends on the seed alone', () => {
    const result = run(APPLICATIONS['witness-groups']);
    expect(result.witness?.['continuedAlone']).toBeGreaterThanOrEqual(3);
    expect(run(APPLICATIONS['witness-groups'])).toEqual(result);
  });

  it('continues under discovery', () => {
    const result = run(() => formationApplication({ start: 'calm', steps: ['lost-partner'] }));
    expect(result.witness?.['continuedAlone']).toBe(1);
  });
});
