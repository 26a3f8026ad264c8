import { type Measured, Summary } from '@bellwether/basics';
import {
  counter,
  type Detail,
  gauge,
  type Metric,
  samplesOf,
  totalSamples,
} from '../../node/metrics/metric.ts';
import type { MonitorValue } from '../reports/monitor-value.ts';
import type { ServerReport } from '../reports/server-report.ts';

/** A metric under ZooKeeper's name, which `mntr` reports too. */
export interface MonitoredMetric extends Metric<ServerReport> {
  readonly monitored: (report: ServerReport) => readonly MonitorValue[];
}

type ValueOf = (report: ServerReport) => number | undefined;

/** Java prints some numbers with a fraction, even when they are whole. */
type Form = 'whole' | 'fraction';

export const monitoredGauge = (name: string, help: string, of: ValueOf, form: Form = 'whole') =>
  monitoredValue(gauge(name, help, of), of, form);

export const monitoredCounter = (name: string, help: string, of: ValueOf) =>
  monitoredValue(counter(name, help, of), of, 'whole');

function monitoredValue(metric: Metric<ServerReport>, of: ValueOf, form: Form): MonitoredMetric {
  return {
    ...metric,
    monitored: (report) => {
      const value = of(report);
      if (value === undefined) return [];
      return [[metric.name, form === 'whole' ? Math.round(value) : { fraction: value }]];
    },
  };
}

const NOTHING = new Summary().measured;
/** The characters allowed in a name of `mntr`. Monitoring agents fail on any other. */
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

/** A summary with one series per key. */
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

/** A summary with only a count and a sum. */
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

/** The values under ZooKeeper's names, and again under Prometheus' names, which some agents use. */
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
