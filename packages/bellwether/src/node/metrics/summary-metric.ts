import { type Measured, Summary } from '@bellwether/basics';
import type { MonitorValue } from '../../zookeeper/reports/monitor-value.ts';
import type { ServerReport } from '../../zookeeper/reports/server-report.ts';
import type { MonitoredMetric, Sample } from './metric.ts';

/** What is told of the distribution: ZooKeeper tells the median alone of some. */
type Detail = 'median' | 'quantiles';
type Labels = Readonly<Record<string, string>>;

const NOTHING = new Summary().measured;
/** What is in a line of `mntr`. Agents give up where they find anything else. */
const PLAIN = /^[\w.-]+$/;

/** Times in ms, unless the name says otherwise. */
export function summary(
  name: string,
  help: string,
  of: (report: ServerReport) => Measured | Summary | undefined,
  detail: Detail = 'median',
): MonitoredMetric {
  const measuredIn = (report: ServerReport): Measured => plain(of(report) ?? NOTHING);
  return {
    name,
    type: 'summary',
    help,
    samples: (report) => samplesOf(measuredIn(report), detail, {}),
    monitored: (report) => valuesOf(name, measuredIn(report), detail),
  };
}

/** One for each key. */
export function summaries(
  name: string,
  help: string,
  of: (report: ServerReport) => Iterable<readonly [key: string, Measured | Summary]>,
  detail: Detail = 'median',
): MonitoredMetric {
  return {
    name,
    type: 'summary',
    help,
    samples: (report) =>
      [...of(report)].flatMap(([key, one]) => samplesOf(plain(one), detail, { key })),
    monitored: (report) =>
      [...of(report)]
        .filter(([key]) => PLAIN.test(key))
        .flatMap(([key, one]) => valuesOf(`${key}_${name}`, plain(one), detail)),
  };
}

/** A summary of which only the mean can be told. */
export function totals(
  name: string,
  help: string,
  of: (report: ServerReport) => { readonly count: number; readonly sum: number },
): MonitoredMetric {
  return {
    name,
    type: 'summary',
    help,
    samples: (report) => totalSamples(of(report), {}),
    monitored: (report) => {
      const { count, sum } = of(report);
      return [
        [`avg_${name}`, { fraction: count === 0 ? 0 : sum / count }],
        ...totalValues(name, { count, sum }),
      ];
    },
  };
}

const plain = (one: Measured | Summary): Measured => (one instanceof Summary ? one.measured : one);

type Shown = Pick<Measured, 'count' | 'sum' | 'p50' | 'p90' | 'p99'>;

export function samplesOf(measured: Shown, detail: Detail, labels: Labels): readonly Sample[] {
  const { p50, p90, p99 } = measured;
  const median = { labels: { ...labels, quantile: '0.5' }, value: p50 };
  if (detail === 'median') return [median, ...totalSamples(measured, labels)];
  return [
    median,
    { labels: { ...labels, quantile: '0.9' }, value: p90 },
    { labels: { ...labels, quantile: '0.99' }, value: p99 },
    ...totalSamples(measured, labels),
  ];
}

const totalSamples = (
  { count, sum }: { readonly count: number; readonly sum: number },
  labels: Labels,
): readonly Sample[] => [
  { suffix: '_count', labels, value: count },
  { suffix: '_sum', labels, value: sum },
];

/** In ZooKeeper's form, and once more by the names that Prometheus has, for agents that ask for those. */
function valuesOf(name: string, measured: Measured, detail: Detail): readonly MonitorValue[] {
  const { count, sum, min, max, p50, p95, p99, p999 } = measured;
  const whole = (value: number): number => (Number.isNaN(value) ? 0 : Math.round(value));
  const quantiles: readonly MonitorValue[] = [
    [`p50_${name}`, whole(p50)],
    [`p95_${name}`, whole(p95)],
    [`p99_${name}`, whole(p99)],
    [`p999_${name}`, whole(p999)],
  ];
  return [
    [`avg_${name}`, { fraction: count === 0 ? 0 : sum / count }],
    [`min_${name}`, whole(min)],
    [`max_${name}`, whole(max)],
    ...totalValues(name, measured),
    ...(detail === 'quantiles' ? quantiles : []),
  ];
}

function totalValues(
  name: string,
  { count, sum }: { readonly count: number; readonly sum: number },
): readonly MonitorValue[] {
  const all = Math.round(sum);
  return [
    [`cnt_${name}`, count],
    [`sum_${name}`, all],
    [`${name}_count`, count],
    [`${name}_sum`, all],
  ];
}

/** Times in seconds. */
export const secondsOf = (
  { count, sum, p50, p90, p99 }: Measured,
  labels: Labels,
): readonly Sample[] => {
  const of = (ms: number): number => ms / 1_000;
  const inSeconds = { count, sum: of(sum), p50: of(p50), p90: of(p90), p99: of(p99) };
  return samplesOf(inSeconds, 'quantiles', labels);
};
