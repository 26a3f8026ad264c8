import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { CANARY, HARMLESS, MUTANTS } from './catalogue.ts';
import type { Mutant } from './mutant.ts';
import { originalSource, patchedSources, type Verdict, Workbench } from './workbench.ts';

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

describe('the bench', { timeout: 120_000 }, () => {
  // Shared, as in a real run: each mutant replaces the previous one.
  let workbench: Workbench;
  beforeAll(() => void (workbench = new Workbench()), 120_000);
  afterAll(() => workbench.remove());

  async function tryMutant(mutant: Mutant, seedsMax = mutant.seedsMax): Promise<Verdict> {
    await workbench.build(mutant);
    return workbench.run(mutant, seedsMax, () => {});
  }

  it('finds the canary with the first seed', async () => {
    expect(await tryMutant(CANARY)).toMatchObject({ kind: 'caught', seeds: 1 });
  });

  it('finds nothing where nothing is wrong', async () => {
    expect(await tryMutant(HARMLESS[0]!, 3)).toEqual({ kind: 'survived', seeds: 3 });
  });

  it('finds a segment whose name is not flushed, which takes some seeds', async () => {
    const mutant = MUTANTS.find(({ name }) => name === 'segment-name-not-flushed')!;
    expect(await tryMutant(mutant)).toMatchObject({ kind: 'caught' });
  });
});
