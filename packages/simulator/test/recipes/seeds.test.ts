import { expect, it } from 'vitest';
import { simulateRecipes } from './recipe-simulation.ts';

const CLIENTS = 3;
/** What a seed does changes with the client, so more of them run until one has lost a session. */
const SEEDS = { min: 3, max: 20 };

it('seeds pass with clients that use every recipe', { timeout: 240_000 }, async () => {
  const steps = new Map<string, number>();
  let lostSessions = 0;
  for (let seed = 1; seed <= (lostSessions > 0 ? SEEDS.min : SEEDS.max); seed++) {
    const run = await simulateRecipes({ seed, clients: CLIENTS, safetyMs: 2_000 });
    const replay = `npm run simulate -- recipes --seed ${seed} --clients ${CLIENTS} --safety-ms 2000`;
    expect(run.wrong, [replay, ...run.recent].join('\n')).toEqual([]);
    for (const [role, count] of run.steps) steps.set(role, (steps.get(role) ?? 0) + count);
    lostSessions += run.sessions - CLIENTS;
  }
  // Guard against a vacuous pass: the recipes did real work, and faults were injected.
  for (const [role, count] of steps) expect(count, role).toBeGreaterThan(5);
  expect(steps.size).toBeGreaterThan(18);
  expect(lostSessions).toBeGreaterThan(0);
});

it('a seed runs the same again, byte for byte', { timeout: 60_000 }, async () => {
  const options = { seed: 7, clients: 2, safetyMs: 500 };
  const [first, second] = [await simulateRecipes(options), await simulateRecipes(options)];
  expect(second).toEqual(first);
  expect((await simulateRecipes({ ...options, seed: 8 })).digest).not.toBe(first.digest);
});
