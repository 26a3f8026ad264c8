import type { Failover, FailoverReport } from '@bellwether/cluster';
import {
  DURATION_BOUNDS_MS,
  type DurationCounts,
  FAILOVER_PHASES,
} from '@bellwether/cluster/internal';
import { leaderIdAmong, noLeaderAmong, serverIdOf } from '../../common/server-id.ts';
import type { Inspection } from '../../zookeeper/reports/inspection.ts';
import type { MonitorValue } from '../../zookeeper/reports/monitor-value.ts';

/** What the word `fovr` and the admin command `failovers` tell, in JSON. */
export interface FailoversJson {
  readonly node: number;
  /** What stands for "no leader" among their leaders; 0 when it is absent. */
  readonly noLeader?: -1;
  /** Oldest first. */
  readonly failovers: readonly Failover[];
}

/** The newest changes of leadership that this node has seen. */
export function failoversJson(inspection: Inspection): FailoversJson {
  const { nodeIds, settings } = inspection;
  const failovers = (inspection.failovers?.recent ?? []).map((failover) => ({
    ...failover,
    oldLeaderId: leaderIdAmong(nodeIds, failover.oldLeaderId),
    newLeaderId: leaderIdAmong(nodeIds, failover.newLeaderId),
  }));
  const node = serverIdOf(settings.nodeId);
  const noLeader = noLeaderAmong(nodeIds);
  return { node, ...(noLeader === 0 ? {} : { noLeader }), failovers };
}

/**
 * For `mntr`: summaries in the form that ZooKeeper has for its times, and the total as a histogram,
 * whose buckets count everything up to their bound.
 */
export function failoverValues({ totalMs, phasesMs }: FailoverReport): MonitorValue[] {
  return [
    ...summary('failover_time', totalMs),
    ...FAILOVER_PHASES.flatMap((phase) =>
      summary(`failover_${nameOf(phase)}_time`, phasesMs[phase]),
    ),
    ...histogram('failover_time', totalMs),
  ];
}

/** `catchUp` becomes `catch_up`. */
const nameOf = (phase: string): string => phase.replace(/[A-Z]/g, (c) => `_${c.toLowerCase()}`);

function summary(name: string, { count, sumMs, minMs, maxMs }: DurationCounts): MonitorValue[] {
  return [
    [`avg_${name}`, { fraction: count === 0 ? 0 : sumMs / count }],
    [`min_${name}`, { fraction: minMs }],
    [`max_${name}`, { fraction: maxMs }],
    [`cnt_${name}`, count],
    [`sum_${name}`, { fraction: sumMs }],
  ];
}

function histogram(name: string, { buckets }: DurationCounts): MonitorValue[] {
  let count = 0;
  return buckets.map((inBucket, at) => {
    count += inBucket;
    return [`${name}_le_${DURATION_BOUNDS_MS[at] ?? 'inf'}`, count];
  });
}
