import type { FailoverReport } from '@bellwether/cluster';
import {
  DURATION_BOUNDS_MS,
  type DurationCounts,
  FAILOVER_PHASES,
} from '@bellwether/cluster/internal';
import type { NodeReport } from '../reports/node-report.ts';
import type { Labels, Metric, Sample } from './metric.ts';

/**
 * Every cause and phase is exported from the start, because Prometheus sees no increase in a series
 * that appears with its first failover.
 */
export const FAILOVER_METRICS: readonly Metric[] = [
  ofFailovers(
    'bellwether_failover_seconds',
    'from the loss of a leader until the next one serves, as this node saw it, by cause',
    ({ byCauseMs }) => [...byCauseMs].flatMap(([cause, counts]) => histogram(counts, { cause })),
  ),
  ofFailovers(
    'bellwether_failover_phase_seconds',
    'the phases of a failover: suspect, confirm, elect, catchUp, serve',
    ({ phasesMs }) => FAILOVER_PHASES.flatMap((phase) => histogram(phasesMs[phase], { phase })),
  ),
];

/** Caches the samples until the next failover. */
function ofFailovers(
  name: string,
  help: string,
  samplesOf: (failovers: FailoverReport) => readonly Sample[],
): Metric {
  const known = new WeakMap<FailoverReport, readonly Sample[]>();
  const samples = ({ failovers }: NodeReport): readonly Sample[] => {
    if (failovers === undefined) return [];
    const all = known.get(failovers) ?? samplesOf(failovers);
    known.set(failovers, all);
    return all;
  };
  return { name, type: 'histogram', help, samples };
}

/** Cumulative buckets. */
function histogram({ buckets, count, sumMs }: DurationCounts, labels: Labels): readonly Sample[] {
  let below = 0;
  const samples = buckets.map((inBucket, at): Sample => {
    below += inBucket;
    const bound = DURATION_BOUNDS_MS[at];
    const le = bound === undefined ? '+Inf' : bound / 1000;
    return { suffix: '_bucket', labels: { ...labels, le }, value: below };
  });
  return [
    ...samples,
    { suffix: '_sum', labels, value: sumMs / 1000 },
    { suffix: '_count', labels, value: count },
  ];
}
