import {
  PROGRAM_DEFAULT,
  type ScenarioProblem,
  validateScenario,
  type Scenario,
  SCENARIO_DEFAULT,
  WITNESS_DEFAULT,
} from '@bellwether/availability';
import { DETECTOR_LIMITS, LIMITS, silenceBoundsFor } from '@bellwether/cluster/internal';
import { UserError } from '../../common/user-error.ts';
import { TIMING_DEFAULT } from '../../config/defaults.ts';
import type { TimingConfig } from '../../node/node-config.ts';
import { finiteOrNull, type ZoneLayout } from '../../remote/cluster-check/zone-layout.ts';
import type { ServerConfig } from '../../zookeeper/server-config.ts';
import { formatKnob, knobValue } from './knob-values.ts';
import { fieldOf, type Knob, KNOBS, withField } from './knobs.ts';

/** Where a value of the scenario comes from. */
export type Origin = 'given' | 'configured' | 'measured' | 'default' | 'assumed';

/** A scenario, with the origin of its values. */
export interface PlanScenario {
  readonly scenario: Scenario;
  /** By field; missing fields are assumed. */
  readonly origins: ReadonlyMap<string, Origin>;
  readonly notes: readonly string[];
  /** Present if the zone of any voter is known. */
  readonly layout?: ZoneLayout | undefined;
}

/** The generic assumptions, with Bellwether's default timing. */
export function assumedScenario(): PlanScenario {
  const plain = { scenario: SCENARIO_DEFAULT, origins: new Map<string, Origin>(), notes: [] };
  return withValues(plain, timingFields(TIMING_DEFAULT), 'default');
}

/** Adds a witness, and assumes two voters unless their number is known. */
export function withWitness(plan: PlanScenario): PlanScenario {
  const witnessed = { ...plan, scenario: { witness: WITNESS_DEFAULT, ...plan.scenario } };
  if (plan.origins.has('members.voters')) return witnessed;
  return withValues(
    witnessed,
    [
      ['members.voters', 2],
      ['members.electable', 2],
    ],
    'assumed',
  );
}

/** Adds a program under `bellwether run`. */
export function withProgram(plan: PlanScenario): PlanScenario {
  const scenario = { ...plan.scenario, program: PROGRAM_DEFAULT };
  return withValues(
    { ...plan, scenario },
    [['program.leaseMs', PROGRAM_DEFAULT.leaseMs]],
    'default',
  );
}

/** Applies the number of voters, the witness and the timing from a node's configuration. */
export function withConfig(before: PlanScenario, config: ServerConfig): PlanScenario {
  const plan = config.witness === undefined ? before : withWitness(before);
  const { discovery } = config;
  const learners = config.members.filter(({ role }) => role === 'learner').length;
  const voters = discovery ? discovery.founders : config.members.length - learners;
  const members =
    voters === undefined
      ? []
      : ([
          ['members.voters', voters],
          ['members.electable', voters],
        ] as const);
  const configured = withValues(plan, [...members, ...timingFields(config.timing)], 'configured');
  if (learners === 0 || finiteOrNull(config.replaceDeadAfterMs) !== null) return configured;
  const note =
    `${learners} learners do not vote; with --spares ${learners} they are counted as ` +
    'replacements for dead voters';
  return { ...configured, notes: [...configured.notes, note] };
}

export type FieldValue = readonly [field: string, value: number];

function timingFields(timing: TimingConfig): readonly FieldValue[] {
  const { tickMs, heartbeatTicks } = timing;
  const retryTicks = LIMITS.suspicionRetryTicks.candidate;
  return [
    ['timing.tickMs', tickMs],
    ['timing.heartbeatMs', heartbeatTicks * tickMs],
    ['timing.silenceMsMin', timing.silenceMsMin],
    ['timing.silenceMsMax', timing.silenceMsMax],
    ['timing.beatsMissed', DETECTOR_LIMITS.beatsMissed],
    ['timing.jitterFactor', DETECTOR_LIMITS.jitterFactor],
    ['timing.campaignStepMs', LIMITS.suspicionStepMs],
    // A candidate retries after one to two times this many ticks.
    ['timing.retryMs', 1.5 * retryTicks * tickMs],
  ];
}

export function withValues(
  plan: PlanScenario,
  values: readonly FieldValue[],
  origin: Origin,
): PlanScenario {
  let { scenario } = plan;
  const origins = new Map(plan.origins);
  for (const [field, value] of values) {
    scenario = withField(scenario, field, value);
    origins.set(field, origin);
  }
  return { ...plan, scenario, origins };
}

/** @param texts the value of each option, by the option's name */
export function withOptions(plan: PlanScenario, texts: ReadonlyMap<string, string>): PlanScenario {
  const values = KNOBS.flatMap((knob): FieldValue[] => {
    const text = texts.get(knob.name);
    if (text === undefined) return [];
    const value = knobValue(knob, text);
    return knob.fields.map((field) => [field, value] as const);
  });
  const given = withBounds(withValues(plan, values, 'given'), texts);
  // If --nodes is given without --electable, all voters may lead.
  const electable = given.scenario.members.voters;
  const isKnown = texts.has('electable') || !texts.has('nodes');
  return isKnown ? given : withValues(given, [['members.electable', electable]], 'given');
}

/**
 * Derives the timeout bounds from the heartbeat, as a configuration does, unless they are given.
 */
function withBounds(plan: PlanScenario, texts: ReadonlyMap<string, string>): PlanScenario {
  const areGiven = ['timeout', 'timeout-min', 'timeout-max'].some((name) => texts.has(name));
  const { heartbeatMs } = plan.scenario.timing;
  if (areGiven || !texts.has('heartbeat') || !(heartbeatMs > 0)) return plan;
  const { silenceMsMin, silenceMsMax } = silenceBoundsFor(heartbeatMs);
  const bounds = [
    ['timing.silenceMsMin', silenceMsMin],
    ['timing.silenceMsMax', silenceMsMax],
  ] as const;
  return withValues(plan, bounds, 'default');
}

/**
 * Validates the plan. An even number of voters is only a note if it describes a real cluster.
 *
 * @throws UserError with all invalid values
 */
export function checkedPlan(plan: PlanScenario): PlanScenario {
  const problems = validateScenario(plan.scenario);
  const isReal = ({ code, field }: ScenarioProblem): boolean =>
    code === 'even' && (plan.origins.get(field) !== 'given' || plan.layout !== undefined);
  const refused = problems.filter((problem) => !isReal(problem));
  if (refused.length > 0) {
    const lines = refused.map((problem) => describe(problem, plan));
    throw new UserError(['invalid plan:', ...new Set(lines)].join('\n  '), 2);
  }
  const notes = problems.map(({ what, advice }) => `the number of voters ${what}: ${advice}`);
  return { ...plan, notes: [...plan.notes, ...notes] };
}

function describe(problem: ScenarioProblem, { origins, scenario }: PlanScenario): string {
  const { field, advice } = problem;
  const knobs = KNOBS.filter(({ fields }) => fields.includes(field));
  // Several options may set the same field; prefer the one that the user gave.
  const knob: Knob | undefined = knobs.find(({ fields }) =>
    fields.every((each) => origins.get(each) === 'given'),
  );
  const named = knob ?? knobs[0];
  if (named === undefined) return `${field} ${problem.what}: ${advice}`;
  const isBare = problem.code === 'not-positive' || problem.code === 'negative';
  const what = isBare ? `is ${formatKnob(named, fieldOf(scenario, field))}` : problem.what;
  return `--${named.name} ${what}: ${advice}`;
}
