import {
  canFailOver,
  failoverDistribution,
  FAILURE_KINDS,
  type FailureKind,
  type GrayFailureKind,
  grayPausesMs,
  type Lever,
  leversFor,
  meanFailoverMs,
  type Phase,
  PHASES,
  predict,
  type Prediction,
  recoveryTerms,
  type Scenario,
  withVoters,
} from '@bellwether/availability';
import type { ZonesReport } from '../../remote/cluster-check/zones-report.ts';
import { appliesTo, fieldOf, KNOBS } from './knobs.ts';
import type { Origin, PlanScenario } from './plan-scenario.ts';
import { plannedZones, zoneNotes } from './plan-zones.ts';

export interface FailoverFigures {
  readonly kind: FailureKind;
  readonly phasesMs: Readonly<Record<Phase, number>>;
  readonly meanMs: number;
  readonly medianMs: number;
  readonly p99Ms: number;
}

export interface Assumption {
  /** The option that sets it, without its dashes. */
  readonly option: string;
  readonly value: number;
  readonly origin: Origin;
}

/** The result of `bellwether plan`, before formatting. */
export interface PlanReport {
  readonly scenario: Scenario;
  readonly prediction: Prediction;
  /** The same cluster with 1, 3, 5, 7 voters, and with its own number. */
  readonly byVoters: readonly Prediction[];
  readonly failovers: readonly FailoverFigures[];
  /** null with fewer than three voters, and for a program. */
  readonly grayPausesMs: Readonly<Record<GrayFailureKind, number>> | null;
  readonly levers: readonly Lever[];
  readonly assumptions: readonly Assumption[];
  /** null if no zones were specified. */
  readonly placement: ZonesReport | null;
  readonly notes: readonly string[];
}

const VOTERS_COMPARED = [1, 3, 5, 7];

export function planReport(plan: PlanScenario): PlanReport {
  const { scenario, notes } = plan;
  const voters = [...new Set([...VOTERS_COMPARED, scenario.members.voters])].sort((a, b) => a - b);
  return {
    scenario,
    prediction: predict(scenario),
    byVoters: voters.map((count) => predict(resized(scenario, count))),
    failovers: failoversOf(scenario),
    grayPausesMs: grayPausesMs(scenario) ?? null,
    levers: leversFor(scenario),
    assumptions: assumptionsOf(plan),
    placement: plannedZones(plan),
    notes: [...notes, ...zoneNotes(plan), ...witnessNotes(scenario), ...programNotes(plan)],
  };
}

function witnessNotes({ witness, members }: Scenario): readonly string[] {
  if (witness === undefined) return [];
  if (members.voters !== 2) return ['the witness changes the figures only for two voters'];
  return [
    'the figures assume that the nodes keep their disks, and that the witness fails independently of them and their zones',
    ...(members.spares > 0 ? ['the figures for two voters do not include standbys'] : []),
  ];
}

function programNotes({ scenario, origins }: PlanScenario): readonly string[] {
  if (scenario.program === undefined) return [];
  const hint =
    'the start time is assumed: time your program until it answers, and give --program-start';
  return [
    'downtime includes the time for which requests wait, although they are answered afterwards',
    ...(origins.has('program.startMs') ? [] : [hint]),
  ];
}

/** The yearly downtime by cause, in ms. */
export interface DowntimeParts {
  readonly common: number;
  readonly lostQuorum: number;
  readonly failovers: number;
}

export function downtimeParts({ causes }: Prediction): DowntimeParts {
  const parts = { common: 0, lostQuorum: 0, failovers: 0 };
  for (const { cause, downtimeMsPerYear } of causes) {
    if (cause === 'common') parts.common += downtimeMsPerYear;
    else if (cause === 'quorumLoss') parts.lostQuorum += downtimeMsPerYear;
    else parts.failovers += downtimeMsPerYear;
  }
  return parts;
}

/** The scenario with another number of voters, and at most that many zones. */
export function resized(scenario: Scenario, voters: number): Scenario {
  const zones = { ...scenario.zones, count: Math.min(scenario.zones.count, voters) };
  return { ...withVoters(scenario, voters), zones };
}

/** The duration of each kind of failover; empty if the cluster tolerates no failure. */
export function failoversOf(scenario: Scenario): readonly FailoverFigures[] {
  return canFailOver(scenario) ? FAILURE_KINDS.map((k) => failover(scenario, k)) : [];
}

function failover(scenario: Scenario, kind: FailureKind): FailoverFigures {
  const terms = recoveryTerms(kind, scenario);
  const distribution = failoverDistribution(terms);
  const phases = PHASES.map((phase) => [phase, meanFailoverMs(terms, [phase])] as const);
  return {
    kind,
    phasesMs: Object.fromEntries(phases) as Record<Phase, number>,
    meanMs: meanFailoverMs(terms),
    medianMs: distribution.quantileMs(0.5),
    p99Ms: distribution.quantileMs(0.99),
  };
}

function assumptionsOf({ scenario, origins }: PlanScenario): readonly Assumption[] {
  return KNOBS.filter((knob) => knob.fields.length === 1 && appliesTo(scenario, knob)).map(
    ({ name, fields: [field] }) => ({
      option: name,
      value: fieldOf(scenario, field),
      origin: origins.get(field) ?? 'assumed',
    }),
  );
}
