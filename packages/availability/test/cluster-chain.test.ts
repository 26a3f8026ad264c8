import { describe, expect, it } from 'vitest';
import { CHAIN_STATES_MAX, stationaryDistribution } from '../src/chain.ts';
import { clusterChain, hasQuorum, likeliestStates } from '../src/cluster-chain.ts';
import { predict } from '../src/predict.ts';
import { quorumOf, type Scenario, SCENARIO_DEFAULT } from '../src/scenario.ts';
import { ClusterSimulation } from './support/cluster-simulation.ts';
import { randomFrom } from './support/random.ts';

/** A scenario that fails often enough to simulate. */
function fragile(change: {
  readonly [K in keyof Scenario]?: Partial<Scenario[K]>;
}): Scenario {
  const base: Scenario = {
    ...SCENARIO_DEFAULT,
    failures: { mtbfMs: 100, mttrMs: 10, silentShare: 0.5, crews: Infinity, commonShare: 0 },
  };
  const entries = Object.entries(change).map(([key, value]) => {
    return [key, { ...base[key as keyof Scenario], ...value }] as const;
  });
  return { ...base, ...Object.fromEntries(entries) };
}

function noQuorum(scenario: Scenario): number {
  const chain = clusterChain(scenario);
  const probabilities = stationaryDistribution(chain);
  return chain.states.reduce(
    (sum, state, at) => (hasQuorum(scenario, state) ? sum : sum + probabilities[at]!),
    0,
  );
}

/** Enumerates every combination of up and down nodes and zones. */
function byEnumeration({ members, failures, zones }: Scenario): number {
  const nodeDown = failures.mttrMs / (failures.mtbfMs + failures.mttrMs);
  const zoneDown = zones.mtbfMs === Infinity ? 0 : zones.mttrMs / (zones.mtbfMs + zones.mttrMs);
  const things = members.voters + zones.count;
  let lost = 0;
  for (let mask = 0; mask < 2 ** things; mask++) {
    const isDown = (thing: number): boolean => ((mask >> thing) & 1) === 1;
    let probability = 1;
    for (let thing = 0; thing < things; thing++) {
      const down = thing < members.voters ? nodeDown : zoneDown;
      probability *= isDown(thing) ? down : 1 - down;
    }
    let voters = 0;
    let able = 0;
    for (let node = 0; node < members.voters; node++) {
      if (isDown(node) || isDown(members.voters + (node % zones.count))) continue;
      voters += 1;
      if (node < members.electable) able += 1;
    }
    if (voters < quorumOf(members.voters) || able === 0) lost += probability;
  }
  return lost;
}

describe('the fraction of time without a quorum', () => {
  it('matches the closed form for 1, 2 and 3 nodes', () => {
    const u = 10 / 110;
    const of = (voters: number): number =>
      noQuorum(fragile({ members: { voters, electable: voters } }));
    expect(of(1)).toBeCloseTo(u, 14);
    expect(of(2)).toBeCloseTo(1 - (1 - u) ** 2, 14);
    expect(of(3)).toBeCloseTo(3 * u * u * (1 - u) + u ** 3, 14);
  });

  it.each([
    [3, 3, 1],
    [3, 2, 3],
    [5, 5, 3],
    [5, 2, 2],
    [7, 7, 3],
    [7, 4, 5],
  ])('matches enumeration for %d voters, %d of them electable, in %d zones', (n, e, z) => {
    const scenario = fragile({
      members: { voters: n, electable: e },
      zones: { count: z, mtbfMs: 300, mttrMs: 15 },
    });
    expect(noQuorum(scenario) / byEnumeration(scenario)).toBeCloseTo(1, 12);
  });

  it('stays precise when failures are rare', () => {
    const scenario = fragile({
      members: { voters: 7, electable: 7 },
      failures: { mtbfMs: 1e12, mttrMs: 1 },
    });
    // Four of seven at once: 35 u^4.
    expect(noQuorum(scenario) / (35 * 1e-48)).toBeCloseTo(1, 9);
  });

  it('is nearly the same with half of the states', () => {
    const scenario = fragile({
      members: { voters: 7, electable: 7 },
      failures: { mtbfMs: 1_000, mttrMs: 1 },
      zones: { count: 3, mtbfMs: 1_000, mttrMs: 1 },
    });
    const chain = likeliestStates(scenario, Math.floor(clusterChain(scenario).states.length / 2));
    const lost = stationaryDistribution(chain).reduce(
      (sum, share, at) => (hasQuorum(scenario, chain.states[at]!) ? sum : sum + share),
      0,
    );
    expect(lost / noQuorum(scenario)).toBeCloseTo(1, 4);
  });

  it('truncates a chain with too many states, at three failed zones of five', () => {
    const scenario = fragile({
      members: { voters: 15, electable: 15, spares: 2 },
      failures: { mtbfMs: 1e9, mttrMs: 1 },
      zones: { count: 5, mtbfMs: 10_000, mttrMs: 1 },
    });
    expect(noQuorum(scenario) / (10 * 1e-12)).toBeCloseTo(1, 2);
  });

  it('is solvable for the largest allowed clusters', () => {
    const scenario = fragile({
      members: { voters: 9, electable: 9 },
      zones: { count: 3, mtbfMs: 1_000, mttrMs: 5 },
      maintenance: { everyMs: 2_000, lastsMs: 3 },
    });
    expect(clusterChain(scenario).states.length).toBeLessThan(CHAIN_STATES_MAX);
  });
});

describe('the chain agrees with a node-level simulation', () => {
  it.each<[string, Scenario]>([
    ['with one repair crew', fragile({ failures: { crews: 1, mttrMs: 20 } })],
    [
      'with causes that stop all nodes at once',
      fragile({
        members: { voters: 5, electable: 5 },
        failures: { commonShare: 0.3 },
        zones: { count: 2, mtbfMs: 400, mttrMs: 10 },
      }),
    ],
    [
      'with zones',
      fragile({
        members: { voters: 5, electable: 5 },
        zones: { count: 3, mtbfMs: 200, mttrMs: 20 },
      }),
    ],
    [
      'with maintenance and nodes that never lead',
      fragile({ members: { electable: 2 }, maintenance: { everyMs: 60, lastsMs: 8 } }),
    ],
    [
      'with learners that stand in',
      fragile({ members: { spares: 2, replaceMs: 3 }, failures: { mttrMs: 30 } }),
    ],
    [
      'with all of it',
      fragile({
        members: { voters: 5, electable: 4, spares: 1, replaceMs: 4 },
        failures: { crews: 2, mttrMs: 20 },
        zones: { count: 2, mtbfMs: 400, mttrMs: 10 },
        maintenance: { everyMs: 100, lastsMs: 5 },
      }),
    ],
  ])('%s', (_, scenario) => {
    const batches = 100;
    const batchMs = 3_000;
    const played = new ClusterSimulation(scenario, randomFrom(42)).play(batches, batchMs);
    const { mean, half } = batchMean(played.noQuorum);
    expect(Math.abs(noQuorum(scenario) - mean)).toBeLessThan(half);

    const prediction = predict(scenario);
    const perMs = (cause: string): number =>
      (prediction.causes.find((each) => each.cause === cause)?.perYear ?? 0) / (365.25 * 864e5);
    const lossesPerMs = perMs('quorumLoss') + perMs('common');
    expect(lossesPerMs / played.quorumLossesPerMs).toBeCloseTo(1, 1);
    const { node, zone, maintenance } = played.leaderLossesPerMs;
    expectRate(perMs('crash') + perMs('silence'), node, batches * batchMs);
    expectRate(perMs('zone'), zone, batches * batchMs);
    expectRate(perMs('handover'), maintenance, batches * batchMs);
  });
});

/**
 * The standard deviation of a Poisson count is its square root; four of them are rarely exceeded.
 */
function expectRate(predicted: number, played: number, overMs: number): void {
  const expected = predicted * overMs;
  expect(Math.abs(played * overMs - expected)).toBeLessThanOrEqual(4 * Math.sqrt(expected) + 1e-9);
}

function batchMean(values: readonly number[]): { readonly mean: number; readonly half: number } {
  const mean = values.reduce((sum, value) => sum + value, 0) / values.length;
  const squares = values.reduce((sum, value) => sum + (value - mean) ** 2, 0);
  return { mean, half: 4 * Math.sqrt(squares / (values.length - 1) / values.length) };
}
