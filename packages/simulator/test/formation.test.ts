import { describe, expect, it } from 'vitest';
import { ALL_APPLICATIONS, simulateAny } from '../src/index.ts';
import { describeFailure } from '../src/summary.ts';

describe.each(['formation', 'replicas'] as const)('%s', { timeout: 120_000 }, (name) => {
  const run = (seed: number, nodes: number) =>
    simulateAny({ seed, nodes, application: ALL_APPLICATIONS[name]() });

  it('keeps its promises at sizes from one to seven', async () => {
    const kinds = new Set<string>();
    for (const [at, nodes] of [1, 1, 2, 2, 2, 3, 3, 3, 3, 4, 5, 7].entries()) {
      const result = await run(at + 1, nodes);
      expect(describeFailure(result).join('\n')).toBe('');
      for (const kind of result.faults.keys()) kinds.add(kind);
    }
    expect(kinds.size).toBeGreaterThanOrEqual(12);
  });

  it('depends on its seed alone', async () => {
    expect((await run(7, 3)).digest).toBe((await run(7, 3)).digest);
  });
});
