/* The load of the named groups: own series for the oldest ones, and one more for all the others. */
import type { Replica } from '../replica.ts';
import { type Labels, type Metric, type Sample, totalSamples } from './metric.ts';
import { prometheusText } from './prometheus-text.ts';
import type { ScrapeTurns } from './scrape-turns.ts';

/** The label of the groups beyond the limit. No group can have this name. */
const OTHERS = { group: '(others)' };

export interface GroupScrape {
  /** The number of named groups that have their own series. */
  readonly groupsMax: number;
  readonly turns: ScrapeTurns;
}

export interface Groups<R> {
  /** All groups of the cluster, in order of creation. */
  readonly records: ReadonlyMap<string, unknown>;
  replicaOf(name: string): R | undefined;
}

/** A metric of one group's replica. */
export interface GroupDetail<R> extends Omit<Metric, 'samples'> {
  readonly samples: (replica: R, labels: Labels) => readonly Sample[];
  /** Creates the function that adds a group beyond the limit to the total. Summaries have none. */
  readonly combiner?: () => (total: number, replica: R) => number;
}

/** `valueOf` runs for every group at every scrape, so it must take constant time. */
export const groupGauge = <R>(
  name: string,
  help: string,
  valueOf: (replica: R) => number,
  combine = (total: number, value: number): number => total + value,
): GroupDetail<R> => ({
  name,
  type: 'gauge',
  help,
  samples: (replica, labels) => [{ labels, value: valueOf(replica) }],
  combiner: () => (total, replica) => combine(total, valueOf(replica)),
});

/**
 * Combines the increases, not the values: a sum would fall when a group is removed, and Prometheus
 * would count all that remains as new.
 */
export const groupCounter = <R extends object>(
  name: string,
  help: string,
  valueOf: (replica: R) => number,
): GroupDetail<R> => ({
  ...groupGauge(name, help, valueOf),
  type: 'counter',
  combiner: () => {
    const counted = new WeakMap<R, number>();
    return (total, replica) => {
      const value = valueOf(replica);
      const before = counted.get(replica) ?? 0;
      if (value !== before) counted.set(replica, value);
      // An operator can reset a replica's counters.
      return total + (value < before ? value : value - before);
    };
  },
});

/** Returns the function that formats the details of one node's groups. Calls must not overlap. */
export function groupDetailsText<R>(
  groups: Groups<R>,
  details: readonly GroupDetail<R>[],
): (scrape: GroupScrape) => Promise<string> {
  const series = details.map((detail) => ({ detail, combine: detail.combiner?.(), total: 0 }));
  return async ({ groupsMax, turns }) => {
    const names = [...groups.records.keys()];
    for (const one of series) if (one.detail.type === 'gauge') one.total = 0;
    for await (const slice of turns.slices(names.slice(groupsMax))) {
      const replicas = slice.flatMap((name) => groups.replicaOf(name) ?? []);
      for (const one of series)
        if (one.combine) one.total = replicas.reduce(one.combine, one.total);
    }
    let text = '';
    for (const { detail, combine, total } of series) {
      await turns.pause();
      const samples = names.slice(0, groupsMax).flatMap((group) => {
        const replica = groups.replicaOf(group);
        return replica === undefined ? [] : detail.samples(replica, { group });
      });
      if (combine && names.length > groupsMax) samples.push({ labels: OTHERS, value: total });
      text += prometheusText([{ ...detail, samples: () => samples }], undefined, '');
    }
    return text;
  };
}

const ofReplica = groupGauge<Replica>;

/** The details that do not depend on the protocol. */
export const REPLICA_DETAILS: readonly GroupDetail<Replica>[] = [
  ofReplica('bellwether_group_connections', 'connections of clients', ({ service }) => {
    return service.load().connections;
  }),
  ofReplica('bellwether_group_outstanding_requests', 'outstanding requests', ({ service }) => {
    return service.load().outstandingRequests;
  }),
  ofReplica(
    'bellwether_group_lag_entries',
    'on the leader: committed entries that the slowest member lacks',
    lagOf,
    Math.max,
  ),
  ofReplica('bellwether_group_log_bytes', 'bytes of the log on disk', ({ status }) => {
    return status?.logBytes ?? 0;
  }),
  groupCounter('bellwether_group_log_flushes_total', 'flushes of the log', ({ status }) => {
    return status?.flushes ?? 0;
  }),
  groupCounter('bellwether_group_log_flush_seconds_total', 'time spent on them', ({ status }) => {
    return status === undefined ? 0 : (status.flushes * status.flushMsMean) / 1000;
  }),
  {
    name: 'bellwether_group_failover_seconds',
    type: 'summary',
    help: 'from the loss of a leader until the next one serves, as this node saw it',
    samples: ({ options }, labels) => {
      const { count, sumMs } = options.consensus.failovers.totalMs;
      return totalSamples({ count, sum: sumMs / 1000 }, labels);
    },
  },
];

function lagOf({ status }: Replica): number {
  if (status === undefined) return 0;
  const { commitIndex, progress } = status.raft;
  return progress.reduce((lag, { match }) => Math.max(lag, commitIndex - match), 0);
}
