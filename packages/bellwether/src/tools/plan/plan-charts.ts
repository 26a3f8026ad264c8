import {
  canFailOver,
  DAY_MS,
  failoverDistribution,
  FAILURE_KINDS,
  isWitnessedPair,
  ninesOf,
  predict,
  type Prediction,
  recoveryTerms,
  type Scenario,
  SECOND_MS,
} from '@bellwether/availability';
import { digits } from '../../common/text/digits.ts';
import { formatDuration } from '../../common/text/duration.ts';
import {
  type Axis,
  lineChart,
  type LineChart,
  type Point,
  type Series,
} from '../../common/text/line-chart.ts';
import { withField } from './knobs.ts';
import { downtimeParts, resized } from './plan-report.ts';

export interface Plot {
  readonly name: string;
  readonly svg: string;
}

/** The plots of a report, except those without data. */
export function planPlots(scenario: Scenario): readonly Plot[] {
  const charts: readonly (readonly [string, LineChart | undefined])[] = [
    ['nodes', nodesChart(scenario)],
    ['repair', repairChart(scenario)],
    scenario.program
      ? ['start', startChart(scenario, scenario.program.startMs)]
      : ['heartbeat', heartbeatChart(scenario)],
    ['failover', failoverChart(scenario)],
  ];
  return charts.flatMap(([name, chart]) =>
    chart === undefined || chart.series.length === 0 ? [] : [{ name, svg: lineChart(chart) }],
  );
}

const NODES = [1, 3, 5, 7, 9] as const;
const SWEEP_POINTS = 25;

const withPair = (sizes: readonly number[], scenario: Scenario): readonly number[] =>
  isWitnessedPair(scenario) ? [...sizes, 2].sort((a, b) => a - b) : sizes;

/** Downtime and its causes against the number of nodes. */
function nodesChart(scenario: Scenario): LineChart {
  const sizes = withPair(NODES, scenario);
  const predictions = sizes.map((voters) => predict(resized(scenario, voters)));
  const series = (name: string, of: (prediction: Prediction) => number): Series => ({
    name,
    style: 'dots',
    points: predictions.flatMap((prediction): Point[] => {
      const ms = of(prediction);
      return ms > 0 ? [[prediction.voters, ms]] : [];
    }),
  });
  const all = [
    series('all', ({ downtimeMsPerYear }) => downtimeMsPerYear),
    series('lost quorum', (prediction) => downtimeParts(prediction).lostQuorum),
    series('failovers', (prediction) => downtimeParts(prediction).failovers),
    series('all nodes at once', (prediction) => downtimeParts(prediction).common),
  ].filter(({ points }) => points.length > 0);
  return {
    title: 'Number of nodes',
    subtitle: 'downtime a year against the number of nodes',
    x: { title: 'nodes', kind: 'linear', format: digits, range: [0.6, 9.4], marks: sizes },
    y: downtimeAxis(all),
    labels: 'end',
    series: all,
    here: undefined,
  };
}

function downtimeAxis(series: readonly Series[]): Axis {
  const all = series.flatMap(({ points }) => points.map(([, ms]) => ms));
  const most = Math.max(...all);
  // A value below a billionth of the largest would only squash the rest of the plot.
  const least = Math.max(Math.min(...all), most / 1e9);
  return {
    title: 'downtime a year',
    kind: 'log',
    format: shortDuration,
    range: [least / 2, most * 2],
    marks: DOWNTIME_MARKS,
  };
}

const DOWNTIME_MARKS = [1e-6, 1e-3, 1, 1e3, 6e4, 36e5, 864e5];

function repairChart(scenario: Scenario): LineChart {
  const { mttrMs } = scenario.failures;
  const values = sweep(SECOND_MS, DAY_MS);
  const series = ninesLines(withPair([1, 3, 5, 7], scenario), values, (voters, value) =>
    withField(resized(scenario, voters), 'failures.mttrMs', value),
  );
  return {
    title: 'Time to repair',
    subtitle: 'availability against the mean time to repair',
    x: timeAxis('mean time to repair', values, TIME_MARKS),
    y: ninesAxis(series),
    labels: 'end',
    series,
    here: hereIn(values, mttrMs, 'now'),
  };
}

/** One line per cluster size. Points with 100 % availability cannot be shown in nines. */
function ninesLines(
  numbers: readonly number[],
  values: readonly number[],
  scenarioAt: (voters: number, value: number) => Scenario,
): readonly Series[] {
  const lines = numbers.map((voters): Series => ({
    name: voters === 1 ? '1 node' : `${voters} nodes`,
    style: 'line',
    points: values.flatMap((value): Point[] => {
      const { unavailability } = predict(scenarioAt(voters, value));
      return unavailability === 0 ? [] : [[value, ninesOf(unavailability)]];
    }),
  }));
  return lines.filter(({ points }) => points.length > 0);
}

function startChart(scenario: Scenario, startMs: number): LineChart {
  const values = sweep(100, 600 * SECOND_MS);
  const series = ninesLines(withPair([1, 3, 5], scenario), values, (voters, value) =>
    withField(resized(scenario, voters), 'program.startMs', value),
  );
  return {
    title: 'Start time',
    subtitle: 'availability against the time that the program needs to start',
    x: timeAxis('start time', values, TIME_MARKS),
    y: ninesAxis(series),
    labels: 'end',
    series,
    here: hereIn(values, startMs, 'now'),
  };
}

/** Scales heartbeats and timeouts together, as an operator would. */
function heartbeatChart(scenario: Scenario): LineChart {
  const { heartbeatMs } = scenario.timing;
  const values = sweep(10, 2 * SECOND_MS);
  const series = ninesLines(withPair([3, 5, 7], scenario), values, (voters, value) =>
    withHeartbeat(resized(scenario, voters), value),
  );
  return {
    title: 'Heartbeat interval',
    subtitle: 'availability against the heartbeat interval, timeouts in proportion',
    x: timeAxis('heartbeat interval', values, TIME_MARKS),
    y: ninesAxis(series),
    labels: 'end',
    series,
    here: hereIn(values, heartbeatMs, 'now'),
  };
}

function withHeartbeat(scenario: Scenario, heartbeatMs: number): Scenario {
  const { timing } = scenario;
  const factor = heartbeatMs / timing.heartbeatMs;
  const scaled = {
    ...timing,
    heartbeatMs,
    tickMs: Math.min(timing.tickMs, heartbeatMs),
    silenceMsMin: timing.silenceMsMin * factor,
    silenceMsMax: timing.silenceMsMax * factor,
  };
  return { ...scenario, timing: scaled };
}

function failoverChart(scenario: Scenario): LineChart | undefined {
  if (!canFailOver(scenario)) return undefined;
  const distributions = FAILURE_KINDS.map((kind) => {
    const terms = recoveryTerms(kind, scenario);
    return { kind, of: failoverDistribution(terms) };
  });
  const fromMs = Math.min(...distributions.map(({ of }) => of.quantileMs(0.001))) * 0.5;
  const toMs = Math.max(...distributions.map(({ of }) => of.quantileMs(0.999))) * 1.3;
  const values = sweep(Math.max(fromMs, 0.01), toMs, 160);
  return {
    title: 'Failover time',
    subtitle: 'share of failovers that are complete by this time',
    x: timeAxis(
      `time since the ${scenario.program ? 'replica' : 'leader'} failed`,
      values,
      FAILOVER_MARKS,
    ),
    y: { title: 'share', kind: 'linear', format: (p) => `${Math.round(p * 100)} %`, range: [0, 1] },
    labels: 'rise',
    series: distributions.map(({ kind, of }) => ({
      name: kind,
      style: 'line',
      points: values.map((value): Point => [value, of.probabilityWithin(value)]),
    })),
    here: undefined,
  };
}

const TIME_MARKS = [10, 100, 1e3, 1e4, 6e4, 6e5, 36e5, 864e5];
const FAILOVER_MARKS = [0.1, 0.3, 1, 3, 10, 30, 100, 300, 1e3, 3e3, 1e4, 3e4, 1e5];

function timeAxis(title: string, values: readonly number[], marks: readonly number[]): Axis {
  const from = values[0] ?? 1;
  const to = values.at(-1) ?? 1;
  const within = marks.filter((mark) => mark >= from * 0.999 && mark <= to * 1.001);
  return { title, kind: 'log', format: shortDuration, range: [from, to], marks: within };
}

function shortDuration(ms: number): string {
  return formatDuration(ms)
    .replace(/^60 s$/, '1 min')
    .replace(/^60 min$/, '1 h')
    .replace(/^24 h$/, '1 day');
}

/** Nines are already logarithmic. The range spans whole nines, so that small changes look small. */
function ninesAxis(lines: readonly Series[]): Axis {
  const nines = lines.flatMap(({ points }) => points.map(([, y]) => y));
  const least = Math.floor(Math.min(...nines));
  return {
    range: [least, Math.max(least + 1, Math.ceil(Math.max(...nines)))],
    title: 'availability',
    kind: 'linear',
    format: (nines) => (isWholePercent(nines) ? ninesLabel(nines) : `${nines} nines`),
  };
}

function isWholePercent(nines: number): boolean {
  return Number.isInteger(nines) && nines >= 1 && nines <= 7;
}

/** 5 is "99.999 %". */
function ninesLabel(nines: number): string {
  return nines === 1 ? '90 %' : `99${nines > 2 ? '.' : ''}${'9'.repeat(nines - 2)} %`;
}

function hereIn(values: readonly number[], x: number, label: string): LineChart['here'] {
  const isInside = x >= (values[0] ?? x) && x <= (values.at(-1) ?? x);
  return isInside ? { x, label } : undefined;
}

/** Points spaced evenly on a logarithmic scale, including both ends. */
function sweep(from: number, to: number, points = SWEEP_POINTS): readonly number[] {
  return Array.from({ length: points }, (_, i) => from * (to / from) ** (i / (points - 1)));
}
