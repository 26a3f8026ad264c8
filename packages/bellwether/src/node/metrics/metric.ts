import type { Measured } from '@bellwether/basics';
import type { NodeReport } from '../reports/node-report.ts';

export type Labels = Readonly<Record<string, string>>;

/** One line of Prometheus' text format. */
export interface Sample {
  /** Appended to the metric's name: `_count`, `_sum` or `_bucket`. */
  readonly suffix?: string;
  readonly labels?: Readonly<Record<string, string | number>>;
  readonly value: number;
}

/** A metric whose values are read from a report at each scrape. */
export interface Metric<Report = NodeReport> {
  readonly name: string;
  readonly type: 'gauge' | 'counter' | 'summary' | 'histogram';
  readonly help: string;
  /** Empty where the metric does not apply, such as a leader's metric on a follower. */
  readonly samples: (report: Report) => readonly Sample[];
}

const single =
  (type: 'gauge' | 'counter') =>
  <Report = NodeReport>(
    name: string,
    help: string,
    valueOf: (report: Report) => number | undefined,
  ): Metric<Report> => ({
    name,
    type,
    help,
    samples: (report) => {
      const value = valueOf(report);
      return value === undefined ? [] : [{ value }];
    },
  });

export const gauge = single('gauge');
export const counter = single('counter');

/** The quantiles of a summary. ZooKeeper exports only the median of some. */
export type Detail = 'median' | 'quantiles';

type Shown = Pick<Measured, 'count' | 'sum' | 'p50' | 'p90' | 'p99'>;

export function samplesOf(measured: Shown, detail: Detail, labels: Labels): readonly Sample[] {
  const { p50, p90, p99 } = measured;
  const quantiles = detail === 'median' ? { '0.5': p50 } : { '0.5': p50, '0.9': p90, '0.99': p99 };
  return [
    ...Object.entries<number>(quantiles).map(([quantile, value]) => {
      return { labels: { ...labels, quantile }, value };
    }),
    ...totalSamples(measured, labels),
  ];
}

export const totalSamples = (
  { count, sum }: Pick<Measured, 'count' | 'sum'>,
  labels: Labels,
): readonly Sample[] => [
  { suffix: '_count', labels, value: count },
  { suffix: '_sum', labels, value: sum },
];

/** The samples of a summary that was measured in ms, converted to seconds. */
export function secondsOf(ms: Measured, labels: Labels): readonly Sample[] {
  const { count, sum, p50, p90, p99 } = ms;
  const seconds = { count, sum: sum / 1e3, p50: p50 / 1e3, p90: p90 / 1e3, p99: p99 / 1e3 };
  return samplesOf(seconds, 'quantiles', labels);
}
