import { describe, expect, it } from 'vitest';
import { CANARY, HARMLESS, MUTANTS } from './catalogue.ts';
import { seedsFor } from './known-seeds.ts';
import { originalSource, patchedSources } from './workbench.ts';

const ALL = [CANARY, ...HARMLESS, ...MUTANTS];

describe('the catalogue of bugs', () => {
  it('has at least 25, each with a unique name', () => {
    expect(MUTANTS.length).toBeGreaterThanOrEqual(25);
    expect(new Set(ALL.map(({ name }) => name)).size).toBe(ALL.length);
  });

  it.each(ALL.map((mutant) => [mutant.name, mutant] as const))(
    'still fits the sources: %s',
    (_name, mutant) => {
      for (const [file, source] of patchedSources(mutant)) {
        expect(source, file).not.toBe(originalSource(file));
      }
    },
  );
});

it('a known seed changes the order of the seeds, but not their range', () => {
  for (const { name } of ALL) expect(seedsFor(name, 3).sort((a, b) => a - b)).toEqual([1, 2, 3]);
  expect(MUTANTS.some(({ name, seedsMax }) => seedsFor(name, seedsMax)[0] !== 1)).toBe(true);
});
