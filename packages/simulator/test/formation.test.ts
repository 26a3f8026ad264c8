import { describe, expect, it } from 'vitest';
import { replicasApplication } from '../src/formation/simulate-formation.ts';
import { ALL_APPLICATIONS, simulateAny } from '../src/index.ts';
import { describeFailure } from '../src/summary.ts';

describe.each(['formation', 'replicas'] as const)('%s', { timeout: 120_000 }, (name) => {
  const run = (seed: number, nodes: number) =>
    simulateAny({ seed, nodes, application: ALL_APPLICATIONS[name]() });

  const cases = [1, 1, 2, 2, 2, 3, 3, 3, 3, 4, 5, 7].map((nodes, at) => {
    let result: ReturnType<typeof run> | undefined;
    return { nodes, seed: at + 1, result: () => (result ??= run(at + 1, nodes)) };
  });

  it.for(cases)('keeps its promises with $nodes nodes and seed $seed', async ({ result }) => {
    expect(describeFailure(await result()).join('\n')).toBe('');
  });

  it('meets many kinds of faults in those runs', async () => {
    const kinds = new Set<string>();
    for (const { result } of cases)
      for (const kind of (await result()).faults.keys()) kinds.add(kind);
    expect(kinds.size).toBeGreaterThanOrEqual(12);
  });

  it('depends on its seed alone', async () => {
    expect((await run(7, 3)).digest).toBe((await run(7, 3)).digest);
  });
});

it.for([
  { nodes: 2, seed: 1, settings: { hasWitness: true, isDurable: true } },
  { nodes: 3, seed: 2, settings: { isDurable: true } },
  // Its holder loses its vote, and then its membership, while the lease runs.
  { nodes: 4, seed: 3, settings: {} },
  { nodes: 5, seed: 4, settings: {} },
])(
  'a strict lease among $nodes replicas outlasts a short outage, and ends in a long one',
  { timeout: 120_000 },
  async ({ nodes, seed, settings }) => {
    const lease = { leaseMs: 6_000, sessionTimeoutMs: 15_000 };
    const application = replicasApplication({
      settings: { hasWitness: false, ...lease, ...settings },
      start: 'calm',
      steps: ['strict-outage'],
    });
    expect(describeFailure(await simulateAny({ seed, nodes, application })).join('\n')).toBe('');
  },
);

it.for([
  { cause: 'a bootstrap', seed: 1, settings: {} },
  { cause: 'a bootstrap with disks', seed: 2, settings: { isDurable: true } },
  { cause: 'recoverAfterMs', seed: 23, settings: { recoverAfterMs: 20_000 } },
])('one cluster continues after a split by $cause', async ({ seed, settings }) => {
  const application = replicasApplication({
    settings: { ...settings, hasWitness: false },
    start: 'calm',
    steps: ['split-start'],
  });
  expect(describeFailure(await simulateAny({ seed, nodes: 3, application })).join('\n')).toBe('');
});
