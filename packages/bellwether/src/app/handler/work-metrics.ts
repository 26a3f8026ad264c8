/* Metrics by name. They describe the whole application, so every replica reports the same values. */
import { gauge, type Metric, type Sample } from '../../node/metrics/metric.ts';
import type { CronFigures, RoleFigures } from '../../objects/jobs/job-figures.ts';
import type { QueueStatus } from '../../objects/queues/queue-status.ts';

export interface Named<Figures> {
  readonly figures: ReadonlyMap<string, Figures>;
  /** The number of further names. */
  readonly omitted: number;
}

export interface JobFigures extends RoleFigures {
  /** False if no replica offers to run it. It is then not overdue, paused or held back. */
  readonly isOffered: boolean;
}

interface Kinds {
  readonly queue: QueueStatus;
  readonly cron: JobFigures & CronFigures;
  readonly singleton: JobFigures;
}

export type WorkReport = { readonly [Kind in keyof Kinds]: Named<Kinds[Kind]> };
type WorkMetric = Metric<WorkReport | undefined>;

/** The kind is also the label for the name. A metric that ends in `_total` is a counter. */
const metricOf =
  <Kind extends keyof Kinds>(kind: Kind) =>
  (
    suffix: string,
    help: string,
    samplesOf: (figures: Kinds[Kind]) => readonly Sample[],
  ): WorkMetric => ({
    name: `bellwether_${kind}_${suffix}`,
    type: suffix.endsWith('_total') ? 'counter' : 'gauge',
    help,
    samples: (report) => {
      const named: Named<Kinds[Kind]> | undefined = report?.[kind];
      return [...(named?.figures ?? [])].flatMap(([name, figures]) =>
        samplesOf(figures).map(({ labels, value }) => ({
          labels: { [kind]: name, ...labels },
          value,
        })),
      );
    },
  });

const [queue, cron, singleton] = [metricOf('queue'), metricOf('cron'), metricOf('singleton')];

const one = (value: number): readonly Sample[] => [{ value }];
const flag = (value: boolean): readonly Sample[] => one(Number(value));
const seconds = (ms: number | undefined): readonly Sample[] =>
  ms === undefined ? [] : one(ms / 1_000);
const by = (label: string, values: Readonly<Record<string, number>>): readonly Sample[] =>
  Object.entries(values).map(([key, value]) => ({ labels: { [label]: key }, value }));

export const WORK_METRICS: readonly WorkMetric[] = [
  gauge(
    'bellwether_app_work_readable',
    '1 if this scrape has the metrics of queues, cron jobs and singletons',
    (report) => Number(report !== undefined),
  ),
  {
    name: 'bellwether_app_work_omitted',
    type: 'gauge',
    help: 'names that have no series, by kind',
    samples: (report) =>
      report === undefined
        ? []
        : Object.entries(report).map(([kind, { omitted }]) => ({
            labels: { kind },
            value: omitted,
          })),
  },
  queue('items', 'items by state', ({ waiting, running, delayed, suspects, failed }) =>
    by('state', { waiting, running, delayed, suspect: suspects, failed }),
  ),
  queue('oldest_age_seconds', 'wait of the oldest item that is due', (it) =>
    seconds(it.oldestAgeMs),
  ),
  queue('workers', 'processes that take items', (it) => one(it.workers)),
  queue('paused', '1 while it is paused', (it) => flag(it.isPaused)),
  queue('runs_total', 'runs by outcome', ({ totals }) =>
    by('outcome', { succeeded: totals.done, failed: totals.failedRuns }),
  ),
  queue('failed_items_total', 'items that entered the failed set', (it) =>
    one(it.totals.failedItems),
  ),
  queue('expired_items_total', 'failed items that expired', (it) => one(it.totals.expiredItems)),
  queue('last_success_timestamp_seconds', 'end of the last successful run', (it) =>
    seconds(it.lastSuccessAt?.getTime()),
  ),
  cron('runs_total', 'runs by outcome', ({ totals: { succeeded, failed, interrupted } }) =>
    by('outcome', { succeeded, failed, interrupted }),
  ),
  cron('skipped_ticks_total', 'ticks that were dropped', (it) => one(it.totals.skipped)),
  cron('overdue_seconds', 'lateness of the oldest waiting tick', (it) =>
    seconds(it.isOffered ? it.overdueMs : 0),
  ),
  cron('paused', '1 while it is paused', (it) => flag(it.isOffered && it.isPaused)),
  cron('last_success_timestamp_seconds', 'end of the last successful run', (it) =>
    seconds(it.lastSuccessMs),
  ),
  singleton('failures_total', 'starts that ended with an error', (it) => one(it.failures)),
  ...[cron, singleton].flatMap((metric) => [
    metric('crashes_total', 'processes that died while they ran it', (it: JobFigures) =>
      one(it.crashes),
    ),
    metric('held_back', '1 while it is held back after a crash', (it: JobFigures) =>
      flag(it.isOffered && it.heldSinceMs !== undefined),
    ),
  ]),
];
