import { describe, expect, it } from 'vitest';
import { failoverTerms, meanFailoverMs } from '../src/failover.ts';
import { leversFor, withLever } from '../src/levers.ts';
import { nodeUnavailability } from '../src/poisson.ts';
import { CAUSES, predict } from '../src/predict.ts';
import { type Scenario, SCENARIO_DEFAULT, withVoters } from '../src/scenario.ts';
import { DAY_MS, YEAR_MS } from '../src/time.ts';
import { exponentialFrom, randomFrom } from './support/random.ts';

/** No common-mode failures. */
const INDEPENDENT: Scenario = {
  ...SCENARIO_DEFAULT,
  failures: { ...SCENARIO_DEFAULT.failures, commonShare: 0 },
};

function changed<K extends keyof Scenario>(group: K, change: Partial<Scenario[K]>): Scenario {
  return { ...INDEPENDENT, [group]: { ...INDEPENDENT[group], ...change } };
}

describe('a prediction', () => {
  it('for one node is MTTR / (MTBF + MTTR)', () => {
    const { unavailability, causes, recoveryMs } = predict(withVoters(SCENARIO_DEFAULT, 1));
    const { mtbfMs, mttrMs } = SCENARIO_DEFAULT.failures;
    expect(unavailability / nodeUnavailability(mtbfMs, mttrMs)).toBeCloseTo(1, 12);
    expect(causes.map(({ cause }) => cause)).toEqual(['quorumLoss']);
    expect(recoveryMs).toBeUndefined();
  });

  it('for three nodes is quorum loss plus failovers', () => {
    const scenario = INDEPENDENT;
    const { failures, timing, machine } = scenario;
    const u = nodeUnavailability(failures.mtbfMs, failures.mttrMs);
    const quorumLoss = 3 * u * u * (1 - u) + u ** 3;
    const mean = (kind: 'crash' | 'silence'): number =>
      meanFailoverMs(failoverTerms(kind, 3, timing, machine));
    const failoverMs = 0.9 * mean('crash') + 0.1 * mean('silence');
    // The leader fails while both other nodes are up; a second failure counts as quorum loss.
    const expected = quorumLoss + (failoverMs / failures.mtbfMs) * (1 - u) ** 3;
    expect(predict(scenario).unavailability / expected).toBeCloseTo(1, 6);
  });

  it('has causes that sum to the total', () => {
    const scenario: Scenario = {
      ...SCENARIO_DEFAULT,
      zones: { count: 3, mtbfMs: YEAR_MS, mttrMs: 36e5 },
      maintenance: { everyMs: 7 * DAY_MS, lastsMs: 6e4 },
      stalls: { everyMs: 36e5, lastsMs: 100 },
      gray: { linkMtbfMs: YEAR_MS, oneWayMtbfMs: YEAR_MS },
    };
    const { causes, downtimeMsPerYear, unavailability, availability } = predict(scenario);
    expect([...causes.map(({ cause }) => cause), 'resume', 'programCrash']).toEqual(CAUSES);
    const sum = causes.reduce((total, each) => total + each.downtimeMsPerYear, 0);
    expect(sum / downtimeMsPerYear).toBeCloseTo(1, 12);
    expect(downtimeMsPerYear / YEAR_MS / unavailability).toBeCloseTo(1, 12);
    expect(availability).toBe(1 - unavailability);
    for (const each of causes) {
      expect((each.perYear * each.meanMs) / each.downtimeMsPerYear).toBeCloseTo(1, 4);
    }
  });

  it('is dominated by common-mode failures, regardless of cluster size', () => {
    const { mtbfMs, mttrMs, commonShare } = SCENARIO_DEFAULT.failures;
    const stopped = nodeUnavailability(mtbfMs / commonShare!, mttrMs);
    for (const voters of [3, 5, 7, 15]) {
      const { unavailability, causes, nines } = predict(withVoters(SCENARIO_DEFAULT, voters));
      expect(unavailability / stopped).toBeCloseTo(1, voters === 3 ? 1 : 2);
      expect(causes[0]).toMatchObject({ cause: 'common', meanMs: mttrMs });
      expect(nines).toBeLessThan(5);
    }
    // With only common-mode failures, the cluster behaves like one node.
    const asOne = predict(changed('failures', { commonShare: 1 })).unavailability;
    expect(asOne / nodeUnavailability(mtbfMs, mttrMs)).toBeCloseTo(1, 9);
  });

  it('accepts a partial scenario', () => {
    const failures = { ...SCENARIO_DEFAULT.failures, mtbfMs: 90 * DAY_MS };
    const whole = withVoters({ ...SCENARIO_DEFAULT, failures }, 5);
    expect(predict({ members: { voters: 5 }, failures: { mtbfMs: 90 * DAY_MS } })).toEqual(
      predict(whole),
    );
    expect(predict()).toEqual(predict(SCENARIO_DEFAULT));
  });

  it('handles a scenario in which nothing fails', () => {
    const never = changed('failures', { mtbfMs: Infinity, commonShare: 0.05 });
    const disks = { ...never.disks, mtbfMs: Infinity };
    const { unavailability, causes, ...times } = predict({ ...never, disks });
    expect([unavailability, causes]).toEqual([0, []]);
    expect(times).toMatchObject({
      nines: Infinity,
      meanTimeToQuorumLossMs: Infinity,
      meanTimeToDataLoss: { newestMs: Infinity, allMs: Infinity },
    });
    expect(leversFor(never)).toEqual([]);
  });

  it('stays between 0 and 1 even if failovers never end', () => {
    const { unavailability } = predict(changed('failures', { mtbfMs: 10, mttrMs: 1e-3 }));
    expect(unavailability).toBeGreaterThan(0.5);
    expect(unavailability).toBeLessThan(1);
  });

  it('agrees with a simulation that includes failovers', () => {
    // Failures are so frequent that failovers take a tenth of the time; nodes recover immediately.
    const scenario = changed('failures', { mtbfMs: 150, mttrMs: 1e-6, silentShare: 0 });
    const meanMs = predict(scenario).recoveryMs!.crash;
    const random = randomFrom(31);
    let up = 0;
    let down = 0;
    for (let i = 0; i < 100_000; i++) {
      up += exponentialFrom(random, 150);
      down += meanMs * 2 * random();
    }
    expect(predict(scenario).unavailability).toBeCloseTo(down / (up + down), 2);
  });
});

describe('the next nine', () => {
  it('is reached by the suggested change, and not by a smaller one', () => {
    const before = predict(SCENARIO_DEFAULT).unavailability;
    const levers = leversFor(SCENARIO_DEFAULT);
    const reaching = levers.filter(({ reaches }) => reaches);
    expect(reaching.length).toBeGreaterThan(0);
    for (const { name, to, now } of reaching) {
      const after = predict(withLever(SCENARIO_DEFAULT, name, to)).unavailability;
      expect(after).toBeLessThanOrEqual(before / 10);
      if (!['common', 'mttr', 'mtbf', 'timeouts', 'zoneMttr'].includes(name)) continue;
      // A slightly smaller change is not enough.
      const less = predict(
        withLever(SCENARIO_DEFAULT, name, to * (now / to) ** 0.02),
      ).unavailability;
      expect(less).toBeGreaterThan(before / 10);
    }
  });

  it('omits changes that have no effect', () => {
    for (const scenario of [SCENARIO_DEFAULT, withVoters(SCENARIO_DEFAULT, 5), INDEPENDENT]) {
      const { nines } = predict(scenario);
      for (const lever of leversFor(scenario)) {
        expect(lever.to).not.toBe(lever.now);
        expect(lever.nines).toBeGreaterThan(nines + 0.049);
      }
    }
    const names = leversFor(withVoters(SCENARIO_DEFAULT, 5)).map(({ name }) => name);
    expect(names).toEqual(['common', 'mttr', 'mtbf']);
  });

  it('lists the changes that reach it first', () => {
    const flags = leversFor(SCENARIO_DEFAULT).map(({ reaches }) => Number(reaches));
    expect(flags).toEqual([...flags].sort((a, b) => b - a));
  });

  it('mentions zones and repair crews only where they matter', () => {
    const names = leversFor(INDEPENDENT).map(({ name }) => name);
    expect(names).not.toContain('zones');
    expect(names).not.toContain('crews');
    const zoned = changed('zones', { mtbfMs: YEAR_MS });
    expect(leversFor(zoned).map(({ name }) => name)).toContain('zones');
    const alone = changed('failures', { crews: 1 });
    expect(leversFor(alone).map(({ name }) => name)).toContain('crews');
  });
});
