import { LEASE_MS, VOTERS_MAX } from './checks.ts';
import { ninesOf } from './poisson.ts';
import { predict } from './predict.ts';
import {
  canFailOver,
  isWitnessedPair,
  type ProgramFigures,
  type Scenario,
  withVoters,
} from './scenario.ts';

export const LEVERS = [
  'common',
  'voters',
  'mttr',
  'mtbf',
  'timeouts',
  'zones',
  'zoneMttr',
  'spares',
  'crews',
  'silence',
  'witnessMttr',
  'start',
  'lease',
  'programMtbf',
] as const;
/** The name of a parameter that can be changed to improve availability. */
export type LeverName = (typeof LEVERS)[number];

/** The effect of changing one parameter while the others stay the same. */
export interface Lever {
  readonly name: LeverName;
  /** The current value, in the unit of the scenario's field. */
  readonly now: number;
  /** The nearest value that reaches the goal, or the lever's limit if none does. */
  readonly to: number;
  readonly reaches: boolean;
  readonly nines: number;
}

/** Smaller gains are not worth reporting, because nines are shown with one decimal. */
const NINES_MIN = 0.05;
/** Bisection steps, which find the value to about 1 % of its logarithmic range. */
const HALVINGS = 12;
const TIMES_MAX = 1_000;
const BEATS_SHORTEST_MS = 10;

/**
 * Finds single changes that would cut the downtime to a tenth, omitting those with almost no
 * effect. Levers that reach the goal come first, then the others by their gain.
 */
export function leversFor(scenario: Scenario): readonly Lever[] {
  const { unavailability, nines: now } = predict(scenario);
  if (unavailability === 0) return [];
  const goal = unavailability / 10;
  const levers = [
    ...rarerCommonCauses(scenario, goal),
    moreVoters(scenario, goal),
    times('mttr', scenario.failures.mttrMs, 1 / TIMES_MAX, scenario, goal),
    times('mtbf', scenario.failures.mtbfMs, TIMES_MAX, scenario, goal),
    shorterTimeouts(scenario, goal),
    ...moreZones(scenario, goal),
    ...fasterZones(scenario, goal),
    ...moreSpares(scenario, goal),
    ...moreCrews(scenario, goal),
    ...lessSilence(scenario, goal),
    ...fasterWitness(scenario, goal),
    ...betterProgram(scenario, goal),
  ];
  const useful = levers.filter((lever) => lever.nines >= now + NINES_MIN);
  // Ties keep the order above.
  const tenths = ({ nines }: Lever): number => Math.round(nines * 10);
  return useful.sort((a, b) => Number(b.reaches) - Number(a.reaches) || tenths(b) - tenths(a));
}

/** Returns the scenario with one lever set to `value`. */
export function withLever(scenario: Scenario, name: LeverName, value: number): Scenario {
  const { failures, zones, members, timing, witness } = scenario;
  switch (name) {
    case 'common':
      return { ...scenario, failures: { ...failures, commonShare: value } };
    case 'voters':
      return withVoters(scenario, value);
    case 'mttr':
      return { ...scenario, failures: { ...failures, mttrMs: value } };
    case 'mtbf':
      return { ...scenario, failures: { ...failures, mtbfMs: value } };
    case 'timeouts':
      return { ...scenario, timing: withTimeout(timing, value) };
    case 'zones':
      return { ...scenario, zones: { ...zones, count: value } };
    case 'zoneMttr':
      return { ...scenario, zones: { ...zones, mttrMs: value } };
    case 'spares':
      return { ...scenario, members: { ...members, spares: value } };
    case 'crews':
      return { ...scenario, failures: { ...failures, crews: value } };
    case 'silence':
      return { ...scenario, failures: { ...failures, silentShare: value } };
    case 'witnessMttr':
      return witness ? { ...scenario, witness: { ...witness, mttrMs: value } } : scenario;
    case 'start':
      return withProgram(scenario, { startMs: value });
    case 'lease':
      return withProgram(scenario, { leaseMs: value });
    case 'programMtbf':
      return withProgram(scenario, { mtbfMs: value });
    default:
      return name satisfies never;
  }
}

function withProgram(scenario: Scenario, change: Partial<ProgramFigures>): Scenario {
  const { program } = scenario;
  return program ? { ...scenario, program: { ...program, ...change } } : scenario;
}

/** Scales the heartbeat interval and both silence bounds together. */
function withTimeout(timing: Scenario['timing'], silenceMsMin: number): Scenario['timing'] {
  const factor = silenceMsMin / timing.silenceMsMin;
  const heartbeatMs = timing.heartbeatMs * factor;
  const tickMs = Math.min(timing.tickMs, heartbeatMs);
  const silenceMsMax = timing.silenceMsMax * factor;
  return { ...timing, silenceMsMin, silenceMsMax, heartbeatMs, tickMs };
}

/** Reduces common causes: separate racks, power and networks, and rolling changes. */
function rarerCommonCauses(scenario: Scenario, goal: number): Lever[] {
  const { commonShare = 0 } = scenario.failures;
  if (commonShare === 0 || !canFailOver(scenario)) return [];
  return [times('common', commonShare, 1 / TIMES_MAX, scenario, goal)];
}

function moreVoters(scenario: Scenario, goal: number): Lever {
  const now = scenario.members.voters;
  const values: number[] = [];
  for (let value = now + (now % 2 === 1 ? 2 : 1); value <= VOTERS_MAX; value += 2)
    values.push(value);
  return firstOf('voters', now, values.slice(0, 3), scenario, goal);
}

function moreZones(scenario: Scenario, goal: number): Lever[] {
  const { zones, members } = scenario;
  if (zones.mtbfMs === Infinity || zones.count >= Math.min(3, members.voters)) return [];
  return [firstOf('zones', zones.count, [isWitnessedPair(scenario) ? 2 : 3], scenario, goal)];
}

function fasterZones(scenario: Scenario, goal: number): Lever[] {
  const { mtbfMs, mttrMs } = scenario.zones;
  return mtbfMs === Infinity ? [] : [times('zoneMttr', mttrMs, 1 / TIMES_MAX, scenario, goal)];
}

function fasterWitness(scenario: Scenario, goal: number): Lever[] {
  if (!isWitnessedPair(scenario)) return [];
  return [times('witnessMttr', scenario.witness.mttrMs, 1 / TIMES_MAX, scenario, goal)];
}

function moreSpares(scenario: Scenario, goal: number): Lever[] {
  const { spares, voters } = scenario.members;
  if (voters < 3 || spares >= 2) return [];
  return [firstOf('spares', spares, [spares + 1, spares + 2], scenario, goal)];
}

function betterProgram(scenario: Scenario, goal: number): Lever[] {
  if (scenario.program === undefined) return [];
  const { startMs, leaseMs, mtbfMs } = scenario.program;
  return [
    times('start', startMs, 1 / TIMES_MAX, scenario, goal),
    times('lease', leaseMs, LEASE_MS.min / leaseMs, scenario, goal),
    times('programMtbf', mtbfMs, TIMES_MAX, scenario, goal),
  ];
}

function moreCrews(scenario: Scenario, goal: number): Lever[] {
  const { failures, members } = scenario;
  if (failures.crews >= members.voters) return [];
  return [firstOf('crews', failures.crews, [members.voters], scenario, goal)];
}

/** Makes nodes fail fast: a watchdog turns a silent failure into a crash. */
function lessSilence(scenario: Scenario, goal: number): Lever[] {
  const { failures } = scenario;
  if (failures.silentShare === 0 || !canFailOver(scenario)) return [];
  return [firstOf('silence', failures.silentShare, [0], scenario, goal)];
}

function shorterTimeouts(scenario: Scenario, goal: number): Lever {
  const { silenceMsMin, heartbeatMs } = scenario.timing;
  const factor = Math.min(1, BEATS_SHORTEST_MS / heartbeatMs);
  return times('timeouts', silenceMsMin, factor, scenario, goal);
}

/** Returns the first value that reaches the goal, or else the best one. */
function firstOf(
  name: LeverName,
  now: number,
  values: readonly number[],
  scenario: Scenario,
  goal: number,
): Lever {
  let best: Lever = leverAt(name, now, now, scenario, goal);
  for (const value of values) {
    const lever = leverAt(name, now, value, scenario, goal);
    if (lever.nines > best.nines) best = lever;
    if (lever.reaches) return lever;
  }
  return best;
}

/**
 * Finds the value between `now` and `now * factor` that is closest to `now` and reaches the goal.
 */
function times(
  name: LeverName,
  now: number,
  factor: number,
  scenario: Scenario,
  goal: number,
): Lever {
  const farthest = leverAt(name, now, now * factor, scenario, goal);
  if (!farthest.reaches) return farthest;
  let near = 0;
  let far = 1;
  let best = farthest;
  for (let i = 0; i < HALVINGS; i++) {
    const middle = (near + far) / 2;
    const lever = leverAt(name, now, now * factor ** middle, scenario, goal);
    if (lever.reaches) [far, best] = [middle, lever];
    else near = middle;
  }
  return best;
}

function leverAt(
  name: LeverName,
  now: number,
  value: number,
  scenario: Scenario,
  goal: number,
): Lever {
  const { unavailability } = predict(withLever(scenario, name, value));
  return { name, now, to: value, reaches: unavailability <= goal, nines: ninesOf(unavailability) };
}
