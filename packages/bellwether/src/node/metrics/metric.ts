import type { MonitorValue } from '../../zookeeper/reports/monitor-value.ts';
import type { ServerReport } from '../../zookeeper/reports/server-report.ts';

/** One value of a metric, as Prometheus reads it. */
export interface Sample {
  /** Behind the name of the metric: `_count`, `_sum`, `_bucket`. */
  readonly suffix?: string;
  readonly labels?: Readonly<Record<string, string | number>>;
  readonly value: number;
}

/** Where a value comes from, and what is said of it. Nothing is computed before somebody asks. */
export interface Metric {
  readonly name: string;
  readonly type: 'gauge' | 'counter' | 'summary' | 'histogram';
  readonly help: string;
  /** None: there is no such thing at the moment, as on a follower what only a leader has. */
  readonly samples: (report: ServerReport) => readonly Sample[];
}

/** One that `mntr` tells too. */
export interface MonitoredMetric extends Metric {
  readonly monitored: (report: ServerReport) => readonly MonitorValue[];
}

type ValueOf = (report: ServerReport) => number | undefined;
/** How `mntr` writes a number: Java prints some with a fraction, whole or not. */
type Form = 'whole' | 'fraction';

export function gauge(
  name: string,
  help: string,
  valueOf: ValueOf,
  form: Form = 'whole',
): MonitoredMetric {
  return single({ name, type: 'gauge', help }, valueOf, form);
}

export const counter = (name: string, help: string, valueOf: ValueOf): MonitoredMetric =>
  single({ name, type: 'counter', help }, valueOf, 'whole');

function single(
  what: Pick<Metric, 'name' | 'type' | 'help'>,
  valueOf: ValueOf,
  form: Form,
): MonitoredMetric {
  return {
    ...what,
    samples: (report) => {
      const value = valueOf(report);
      return value === undefined ? [] : [{ value }];
    },
    monitored: (report) => {
      const value = valueOf(report);
      if (value === undefined) return [];
      return [[what.name, form === 'whole' ? Math.round(value) : { fraction: value }]];
    },
  };
}
