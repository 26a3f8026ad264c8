import { failureTolerance, PROGRAM_DEFAULT, type Scenario, WITNESS_DEFAULT } from './scenario.ts';

/** An invalid value in a scenario, and how to correct it. */
export interface ScenarioProblem {
  /** The path of the field, such as "timing.timeoutMs". */
  readonly field: string;
  readonly code:
    'not-positive' | 'negative' | 'out-of-range' | 'not-whole' | 'even' | 'contradiction';
  readonly what: string;
  readonly advice: string;
}

/** @deprecated Use {@link ScenarioProblem}. */
export type Mistake = ScenarioProblem;

/** Maximum number of voters that can be modelled. */
export const VOTERS_MAX = 15;
/** Maximum number of zones. */
export const ZONES_MAX = 5;
/** Maximum number of standby machines. */
export const SPARES_MAX = 5;

/** The shortest and the longest lease of `bellwether run`, ms. */
export const LEASE_MS = { min: 1_000, max: 24_000 } as const;

/** Returns all problems in a scenario; an empty list if it is valid. */
export function validateScenario(scenario: Scenario): readonly ScenarioProblem[] {
  return [
    ...positiveTimes(scenario),
    ...counts(scenario),
    ...voterProblems(scenario),
    ...timingProblems(scenario),
    ...leaseProblems(scenario),
  ];
}

/** @deprecated Use {@link validateScenario}. */
export function mistakesIn(scenario: Scenario): readonly Mistake[] {
  return validateScenario(scenario);
}

function positiveTimes(scenario: Scenario): ScenarioProblem[] {
  const { failures, zones, maintenance, disks, stalls, timing, machine, members, gray } = scenario;
  const { witness = WITNESS_DEFAULT, program = PROGRAM_DEFAULT } = scenario;
  const mustBePositive: Record<string, number> = {
    'failures.mtbfMs': failures.mtbfMs,
    'failures.mttrMs': failures.mttrMs,
    'zones.mtbfMs': zones.mtbfMs,
    'zones.mttrMs': zones.mttrMs,
    'maintenance.everyMs': maintenance.everyMs,
    'maintenance.lastsMs': maintenance.lastsMs,
    'disks.mtbfMs': disks.mtbfMs,
    'disks.rebuildMs': disks.rebuildMs,
    'stalls.everyMs': stalls.everyMs,
    'stalls.lastsMs': stalls.lastsMs,
    'gray.linkMtbfMs': gray?.linkMtbfMs ?? Infinity,
    'gray.oneWayMtbfMs': gray?.oneWayMtbfMs ?? Infinity,
    'witness.mtbfMs': witness.mtbfMs,
    'witness.mttrMs': witness.mttrMs,
    'witness.rejoinMs': witness.rejoinMs,
    'program.mtbfMs': program.mtbfMs,
    'members.replaceMs': members.replaceMs,
    'timing.tickMs': timing.tickMs,
    'timing.heartbeatMs': timing.heartbeatMs,
    'timing.silenceMsMin': timing.silenceMsMin,
    'timing.silenceMsMax': timing.silenceMsMax,
    'machine.bytesPerSecond': machine.bytesPerSecond,
  };
  const mustNotBeNegative: Record<string, number> = {
    'timing.beatsMissed': timing.beatsMissed,
    'timing.jitterFactor': timing.jitterFactor,
    'timing.campaignStepMs': timing.campaignStepMs,
    'timing.retryMs': timing.retryMs,
    'witness.requestMs': witness.requestMs,
    'program.startMs': program.startMs,
    'program.stopMs': program.stopMs,
    'machine.rttMs': machine.rttMs,
    'machine.flushMs': machine.flushMs,
    'machine.hopMs': machine.hopMs,
    'machine.closeMs': machine.closeMs,
    'machine.jitterMs': machine.jitterMs,
    'machine.lagBytes': machine.lagBytes,
  };
  // Intervals between events may be infinite; durations may not.
  const mayBeInfinite = /(mtbf|every)Ms$/i;
  return [
    ...Object.entries(mustBePositive).flatMap(([field, value]): ScenarioProblem[] => {
      if (value > 0 && (value < Infinity || mayBeInfinite.test(field))) return [];
      return [{ field, code: 'not-positive', what: `is ${value}`, advice: rangeOf(value) }];
    }),
    ...Object.entries(mustNotBeNegative).flatMap(([field, value]): ScenarioProblem[] => {
      if (value >= 0 && value < Infinity) return [];
      return [{ field, code: 'negative', what: `is ${value}`, advice: 'it must be 0 or more' }];
    }),
  ];
}

function rangeOf(value: number): string {
  return value === Infinity ? 'it must be finite and above 0' : 'it must be above 0';
}

function counts({ members, failures, zones }: Scenario): ScenarioProblem[] {
  const isCount = Number.isInteger(members.voters) && members.voters >= 1;
  const ranges = [
    ['members.voters', members.voters, 1, VOTERS_MAX],
    ['members.electable', members.electable, 1, isCount ? members.voters : Infinity],
    ['members.spares', members.spares, 0, SPARES_MAX],
    ['zones.count', zones.count, 1, ZONES_MAX],
  ] as const;
  const problems = ranges.flatMap(([field, value, min, max]): ScenarioProblem[] => {
    if (!Number.isInteger(value)) {
      if (field === 'members.electable' && !isCount) return [];
      return [
        { field, code: 'not-whole', what: `is ${value}`, advice: 'it must be a whole number' },
      ];
    }
    if (value >= min && value <= max) return [];
    const advice = `it must be from ${min} to ${max}`;
    return [{ field, code: 'out-of-range', what: `is ${value}`, advice }];
  });
  const { crews, silentShare, commonShare = 0 } = failures;
  if (!(crews === Infinity || (Number.isInteger(crews) && crews >= 1))) {
    const advice = 'it must be a whole number of 1 or more, or nothing is ever repaired';
    problems.push({ field: 'failures.crews', code: 'out-of-range', what: `is ${crews}`, advice });
  }
  for (const [name, share] of Object.entries({ silentShare, commonShare })) {
    if (share >= 0 && share <= 1) continue;
    const advice = 'it must be from 0 % to 100 %';
    const what = `is ${share * 100} %`;
    problems.push({ field: `failures.${name}`, code: 'out-of-range', what, advice });
  }
  return problems;
}

function voterProblems({ members, zones, witness }: Scenario): ScenarioProblem[] {
  const { voters } = members;
  if (!Number.isInteger(voters) || voters < 1 || voters > VOTERS_MAX) return [];
  const problems: ScenarioProblem[] = [];
  if (voters % 2 === 0 && (voters > 2 || witness === undefined)) {
    const tolerated = failureTolerance(voters);
    const fewer =
      tolerated === 0 ? 'none, like 1 alone' : `${tolerated}, no more than ${voters - 1}`;
    problems.push({
      field: 'members.voters',
      code: 'even',
      what: `is ${voters}`,
      advice: `an even number tolerates the failure of ${fewer}, and fails more often: use ${voters - 1} or ${voters + 1}${voters === 2 ? ', or add a witness' : ''}`,
    });
  }
  if (zones.count > voters && Number.isInteger(zones.count)) {
    const advice = `${voters} nodes can be in at most ${voters} zones`;
    problems.push({
      field: 'zones.count',
      code: 'contradiction',
      what: `is ${zones.count}`,
      advice,
    });
  }
  return problems;
}

function timingProblems({ timing }: Scenario): ScenarioProblem[] {
  const { tickMs, heartbeatMs, silenceMsMin, silenceMsMax } = timing;
  const problems: ScenarioProblem[] = [];
  const add = (field: string, what: string, advice: string): void => {
    problems.push({ field, code: 'contradiction', what, advice });
  };
  if (silenceMsMin <= heartbeatMs && silenceMsMin > 0) {
    const what = `is ${silenceMsMin} ms, not above the heartbeat interval of ${heartbeatMs} ms`;
    const least = 2 * heartbeatMs;
    const advice = `a follower would suspect a healthy leader between two heartbeats: use at least ${least} ms`;
    add('timing.silenceMsMin', what, advice);
  }
  if (silenceMsMax < silenceMsMin) {
    const what = `is ${silenceMsMax} ms, below the shortest silence (${silenceMsMin} ms)`;
    add('timing.silenceMsMax', what, 'swap the two values');
  }
  if (tickMs > heartbeatMs && heartbeatMs > 0) {
    const what = `is ${tickMs} ms, longer than the heartbeat interval of ${heartbeatMs} ms`;
    add('timing.tickMs', what, 'heartbeats are sent on ticks: use a shorter tick');
  }
  return problems;
}

function leaseProblems({ program: { leaseMs } = PROGRAM_DEFAULT }: Scenario): ScenarioProblem[] {
  if (leaseMs >= LEASE_MS.min && leaseMs <= LEASE_MS.max) return [];
  const advice = `it must be from ${LEASE_MS.min / 1_000} s to ${LEASE_MS.max / 1_000} s`;
  return [{ field: 'program.leaseMs', code: 'out-of-range', what: `is ${leaseMs} ms`, advice }];
}
