import { describe, expect, it } from 'vitest';
import { validateScenario } from '../src/checks.ts';
import { leversFor } from '../src/levers.ts';
import { type Cause, predict, type Prediction } from '../src/predict.ts';
import { completeScenario, type KnownScenario } from '../src/scenario.ts';
import { DAY_MS, MINUTE_MS, YEAR_MS } from '../src/time.ts';
import { exponentialFrom, randomFrom } from './support/random.ts';

const program = { startMs: 8_000, stopMs: 1_000 };
const causeOf = ({ causes }: Prediction, name: Cause) => causes.find((it) => it.cause === name)!;

/** Follows three machines and the program from event to event. Returns its share of downtime. */
function simulate(mtbfMs: number, mttrMs: number, events: number): number {
  const random = randomFrom(1);
  const nodes = [0, 1, 2].map(() => ({ isUp: true, atMs: exponentialFrom(random, mtbfMs) }));
  const leaseMs = 6_345;
  let [active, readyMs, nowMs, downMs] = [nodes[0]!, 0, 0, 0];
  for (let count = 0; count < events; count++) {
    const next = nodes.reduce((a, b) => (a.atMs < b.atMs ? a : b));
    const hadQuorum = nodes.filter((it) => it.isUp).length >= 2;
    downMs += Math.max(0, (hadQuorum ? Math.min(readyMs, next.atMs) : next.atMs) - nowMs);
    nowMs = next.atMs;
    next.isUp = !next.isUp;
    next.atMs = nowMs + exponentialFrom(random, next.isUp ? mtbfMs : mttrMs);
    const up = nodes.filter((it) => it.isUp);
    const isLost = !active.isUp || (next === active && !hadQuorum);
    if (up.length < 2 || (hadQuorum && !isLost)) continue;
    readyMs = nowMs + (isLost ? leaseMs : 0) + 120 + program.startMs;
    active = up[Math.floor(random() * up.length)]!;
  }
  return downMs / nowMs;
}

describe('a program under bellwether run', () => {
  it('waits for the lease and its own start after a crash or silence, and for its stop in a move', () => {
    const { recoveryMs } = predict({ program });
    expect(recoveryMs).toEqual({ crash: 14_465, silence: 14_465, handover: 9_120 });
    const short = predict({ program: { ...program, leaseMs: 1_500 } });
    expect(short.recoveryMs!.crash).toBeCloseTo(9_650);
  });

  it('agrees with a simulation of its machines', () => {
    const failures = { mtbfMs: 60 * MINUTE_MS, mttrMs: 2 * MINUTE_MS, commonShare: 0 };
    const simulated = simulate(failures.mtbfMs, failures.mttrMs, 200_000);
    expect(predict({ program, failures }).unavailability / simulated).toBeCloseTo(1, 1);
  });

  it('is down on one machine for its repair and a start, without a lease', () => {
    const { downtimeMsPerYear } = predict({ program, members: { voters: 1 } });
    const outages = YEAR_MS / (30 * DAY_MS + 10 * MINUTE_MS);
    expect(downtimeMsPerYear / (outages * (10 * MINUTE_MS + 8_120))).toBeCloseTo(1, 4);
  });

  it('waits for its old session after all machines have failed', () => {
    const failures = { commonShare: 1 };
    expect(causeOf(predict({ program, failures }), 'resume').meanMs).toBeCloseTo(23_120);
  });

  it('moves equally often on two machines with a witness, and on three', () => {
    const moves = (known: KnownScenario) =>
      causeOf(predict({ program, ...known }), 'crash').perYear;
    expect(moves({ members: { voters: 2 }, witness: {} }) / moves({})).toBeCloseTo(1, 2);
  });

  it('outlasts short stalls, and is restarted after long ones', () => {
    const costMs = (lastsMs: number) =>
      causeOf(predict({ program, stalls: { everyMs: DAY_MS, lastsMs } }), 'stall').meanMs;
    expect(costMs(100)).toBeCloseTo(100);
    expect(costMs(DAY_MS) / 14_465).toBeCloseTo(1, 3);
    // Only a stall that outlasts the lock costs the move and the start.
    const restartMs = 120 + program.startMs;
    const moved = Math.exp(-(14_465 - restartMs) / 5_000);
    expect(costMs(5_000)).toBeCloseTo(5_000 * (1 - moved) + moved * restartMs, 0);
  });

  it('gains most from fewer crashes and a quicker start if it crashes daily', () => {
    const scenario = completeScenario({ program: { startMs: 60_000, mtbfMs: DAY_MS } });
    expect(causeOf(predict(scenario), 'programCrash').perYear).toBeCloseTo(365, 0);
    const reaching = leversFor(scenario).filter((it) => it.reaches);
    expect(reaching.map((it) => it.name).sort()).toEqual(['programMtbf', 'start']);
  });

  it('has its figures checked', () => {
    const scenario = completeScenario({ program: { startMs: -1, mtbfMs: 0, leaseMs: 500 } });
    const fields = validateScenario(scenario).map(({ field }) => field);
    expect(fields).toEqual(['program.mtbfMs', 'program.startMs', 'program.leaseMs']);
  });
});
