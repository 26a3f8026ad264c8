import {
  type Cause,
  type CauseOfDowntime,
  type FailureKind,
  type GrayFailureKind,
  isWitnessedPair,
  type Lever,
  type LeverName,
  ninesOf,
  type Phase,
  type Prediction,
} from '@bellwether/availability';
import { digits } from '../../common/text/digits.ts';
import { formatAvailability, formatDuration, formatPercent } from '../../common/text/duration.ts';
import { formatKnob } from './knob-values.ts';
import { KNOBS } from './knobs.ts';
import { type Assumption, downtimeParts, type PlanReport } from './plan-report.ts';
import type { Origin } from './plan-scenario.ts';

const CAUSES: Readonly<Record<Cause, string>> = {
  common: 'all nodes at once',
  quorumLoss: 'quorum lost',
  crash: 'failover after a crash',
  silence: 'failover after silence',
  zone: 'failover from a lost zone',
  handover: 'planned handover',
  stall: 'stall of the leader',
  cutLink: 'cut link to the leader',
  oneWay: 'one-way failure of the leader',
  resume: 'start after an outage',
  programCrash: 'crash of the program',
};

const PROGRAM_CAUSES: typeof CAUSES = {
  ...CAUSES,
  handover: 'planned move',
  stall: 'stall of the active replica',
  cutLink: 'cut link to the active replica',
  oneWay: 'one-way failure of the active replica',
};

const causesOf = ({ scenario }: PlanReport): typeof CAUSES =>
  scenario.program ? PROGRAM_CAUSES : CAUSES;

const PHASE_NAMES: Readonly<Record<Phase, string>> = {
  suspect: 'suspect',
  confirm: 'confirm',
  elect: 'elect',
  catchUp: 'catch up',
  serve: 'serve',
};

const PROGRAM_PHASE_NAMES: Partial<typeof PHASE_NAMES> = {
  suspect: 'lease or stop',
  elect: 'move',
  serve: 'start',
};

const KINDS: Readonly<Record<FailureKind, string>> = {
  crash: 'crash',
  silence: 'silence',
  handover: 'handover',
};

const ORIGINS: Readonly<Record<Origin, string>> = {
  given: 'given',
  configured: 'from the configuration',
  measured: 'measured',
  default: 'Bellwether’s default',
  assumed: 'assumed',
};

export function headline({ prediction, scenario }: PlanReport): string {
  const { voters, quorum, failureTolerance } = prediction;
  const { zones, members } = scenario;
  const subject = scenario.program ? 'a program on ' : '';
  const nodes = `${subject}${voters === 1 ? '1 node' : `${voters} nodes`}`;
  const places = zones.count === 1 ? '' : ` in ${zones.count} zones`;
  const spares = members.spares === 0 ? '' : `, ${members.spares} on standby`;
  const failures = failureTolerance === 1 ? '1 failure' : `${failureTolerance} failures`;
  const tolerates = failureTolerance === 0 ? 'no failure' : failures;
  if (isWitnessedPair(scenario)) {
    const oneCopy = `one copy for ${formatDuration(prediction.oneCopyMsPerYear ?? 0)} a year`;
    return `${nodes}${places} and a witness: tolerates ${tolerates}, with ${oneCopy}`;
  }
  return `${nodes}${places}${spares}: quorum ${quorum}, tolerates ${tolerates}`;
}

export function causeRows(report: PlanReport): readonly (readonly string[])[] {
  const row = (each: CauseOfDowntime): readonly string[] => [
    causesOf(report)[each.cause],
    digits(each.perYear),
    formatDuration(each.meanMs),
    formatDuration(each.downtimeMsPerYear),
    formatPercent(each.share),
  ];
  const headings = ['cause of downtime', 'times a year', 'each', 'a year', 'share'];
  return [headings, ...report.prediction.causes.map(row)];
}

export function failoverRows({ failovers, scenario }: PlanReport): readonly (readonly string[])[] {
  const names = scenario.program ? PROGRAM_PHASE_NAMES : PHASE_NAMES;
  const phases = Object.keys(names) as Phase[];
  const headings = ['failover after', ...Object.values(names), 'mean', 'median', '99 %'];
  const rows = failovers.map(({ kind, phasesMs, meanMs, medianMs, p99Ms }) => [
    KINDS[kind],
    ...phases.map((phase) => formatDuration(phasesMs[phase])),
    formatDuration(meanMs),
    formatDuration(medianMs),
    formatDuration(p99Ms),
  ]);
  return [headings, ...rows];
}

export function grayRows(
  pausesMs: Readonly<Record<GrayFailureKind, number>>,
): readonly (readonly string[])[] {
  return [
    ['gray failure', 'pause'],
    [`${CAUSES.cutLink}, for that follower’s clients`, formatDuration(pausesMs.cutLink)],
    [CAUSES.oneWay, formatDuration(pausesMs.oneWay)],
    ['frozen server, for its Bellwether clients', formatDuration(pausesMs.frozenServer)],
  ];
}

export function voterRows(byVoters: readonly Prediction[]): readonly (readonly string[])[] {
  const headings = [
    'nodes',
    'tolerates',
    'availability',
    'nines',
    'downtime a year',
    'common cause',
    'lost quorum',
    'failover',
    'until a quorum is lost',
  ];
  const rows = byVoters.map((prediction) => {
    const { common, lostQuorum, failovers } = downtimeParts(prediction);
    return [
      prediction.oneCopyMsPerYear === undefined ? String(prediction.voters) : '2 + witness',
      String(prediction.failureTolerance),
      formatAvailability(prediction.unavailability),
      ninesText(prediction.nines),
      formatDuration(prediction.downtimeMsPerYear),
      formatDuration(common),
      formatDuration(lostQuorum),
      formatDuration(failovers),
      formatDuration(prediction.meanTimeToQuorumLossMs),
    ];
  });
  return [headings, ...rows];
}

export function ninesText(nines: number): string {
  return nines === Infinity ? 'all' : nines.toFixed(1);
}

export function meanTimes({
  meanTimeToQuorumLossMs,
  meanTimeToDataLoss,
}: Prediction): readonly (readonly [what: string, value: string])[] {
  return [
    ['a quorum is lost', formatDuration(meanTimeToQuorumLossMs)],
    ['the newest write may be lost', formatDuration(meanTimeToDataLoss.newestMs)],
    ['all data is lost', formatDuration(meanTimeToDataLoss.allMs)],
  ];
}

/** Describes the common-cause share, which usually dominates the result and is usually a guess. */
export function commonText({ scenario, assumptions }: PlanReport): string {
  const { members, failures } = scenario;
  if (members.voters + members.spares === 1) return 'none: there is only one node';
  if (failures.mtbfMs === Infinity) return 'none: no node ever fails (--mtbf)';
  const common = assumptions.find(({ option }) => option === 'common');
  const origin = ORIGINS[common?.origin ?? 'assumed'];
  const share = common?.value ?? 0;
  if (share === 0) return `none (--common, ${origin})`;
  const what = `${digits(share * 100)} % of failures stop all nodes at once (--common, ${origin})`;
  return `${what}: a rack, a rollout, a wrong command`;
}

/** Names the largest cause of downtime, and what reduces it. */
export function limitText(report: PlanReport): string {
  const worst = report.prediction.causes.reduce<CauseOfDowntime | undefined>(
    (most, each) => (most === undefined || each.share > most.share ? each : most),
    undefined,
  );
  if (worst === undefined) return 'Under these assumptions the cluster never stops.';
  const share = formatPercent(worst.share);
  const advice = (report.scenario.program ? PROGRAM_LIMITS : LIMITS)[worst.cause];
  return `${share} of the downtime is "${causesOf(report)[worst.cause]}". ${advice}`;
}

const LIMITS: Readonly<Record<Cause, string>> = {
  common:
    'Separate racks and power, and rolling out changes one node at a time, help; more nodes do not.',
  quorumLoss: 'More nodes or faster repair helps; faster failover does not.',
  crash: 'Rarer failures or faster elections help; more nodes or faster repair does not.',
  silence: 'A shorter timeout helps, as does a watchdog that kills hung nodes.',
  zone: 'A shorter timeout helps; more nodes do not.',
  handover: 'Rarer maintenance helps.',
  stall: 'A steadier machine helps.',
  cutLink: 'A more reliable network or a shorter heartbeat interval helps.',
  oneWay: 'A more reliable network or a shorter timeout helps.',
  resume: 'A quicker start helps.',
  programCrash: 'A quicker start or fewer crashes help; more nodes do not.',
};

const QUICKER_MOVE = 'A quicker start or a shorter --lease helps; more nodes do not.';

const PROGRAM_LIMITS: typeof LIMITS = {
  ...LIMITS,
  crash: QUICKER_MOVE,
  silence: QUICKER_MOVE,
  zone: QUICKER_MOVE,
  oneWay: QUICKER_MOVE,
  handover: 'A quicker start and stop, or rarer maintenance, help.',
  cutLink: 'A more reliable network helps.',
};

/** "repair in 3 min instead of 10 min". */
function leverText({ name, now, to }: Lever): string {
  const values = LEVER_WORDS[name];
  return `${values(to)} instead of ${values(now, 'alone')}`;
}

type Words = (value: number, form?: 'alone') => string;

function words(before: string, format: (value: number) => string, after = ''): Words {
  return (value, form) => (form === 'alone' ? format(value) : `${before}${format(value)}${after}`);
}

const learners = (count: number): string => {
  if (count === 0) return 'none';
  return count === 1 ? '1 learner' : `${count} learners`;
};

const LEVER_WORDS: Readonly<Record<LeverName, Words>> = {
  common: words('', (value) => `${digits(value * 100)} %`, ' of failures with a common cause'),
  voters: words('', digits, ' nodes'),
  mttr: words('repair in ', formatDuration),
  mtbf: words('nodes that fail every ', formatDuration),
  timeouts: words('heartbeats and timeouts scaled to a minimum timeout of ', formatDuration),
  zones: words('', digits, ' zones'),
  zoneMttr: words('zones back in ', formatDuration),
  witnessMttr: words('the witness back in ', formatDuration),
  start: words('a program that starts in ', formatDuration),
  lease: words('a lease of ', formatDuration),
  programMtbf: words('a program that crashes every ', formatDuration),
  spares: words('', learners, ' on standby'),
  crews: words('repair of ', (value) => (value === Infinity ? 'all' : digits(value)), ' at once'),
  silence: words('', (value) => `${digits(value * 100)} %`, ' of failures silent (a watchdog)'),
};

export function leverRows(report: PlanReport): readonly (readonly string[])[] {
  const rows = report.levers.map((lever) => [
    leverText(lever),
    lever.reaches ? 'yes' : 'not alone',
    ninesText(lever.nines),
  ]);
  return [['change', 'gains a nine', 'nines'], ...rows];
}

export function nextNine({ prediction }: PlanReport): string {
  return ninesText(ninesOf(prediction.unavailability / 10));
}

export function assumptionRows(assumptions: readonly Assumption[]): readonly (readonly string[])[] {
  const rows = assumptions.map(({ option, value, origin }): readonly string[] => {
    const knob = KNOBS.find(({ name }) => name === option);
    const text = knob === undefined ? String(value) : formatKnob(knob, value);
    return [`--${option}`, text, ORIGINS[origin], knob?.what ?? ''];
  });
  return [['option', 'value', 'origin', 'description'], ...rows];
}
