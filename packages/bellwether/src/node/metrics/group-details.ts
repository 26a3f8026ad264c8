/* The load of the named groups: own series for the oldest ones, and one more for all the others. */
import type { NodeGroups } from '../groups/node-groups.ts';
import type { ProtocolService } from '../protocol-service.ts';
import type { Replica } from '../replica.ts';
import { type Labels, type Metric, type Sample, totalSamples } from './metric.ts';
import { prometheusText } from './prometheus-text.ts';

/** The label of the groups beyond the limit. No group can have this name. */
const OTHERS = { group: '(others)' };

/** A metric of one group's replica. */
export interface GroupDetail<R> extends Omit<Metric, 'samples'> {
  readonly samples: (replica: R, labels: Labels) => readonly Sample[];
  /** Creates the function that combines the groups beyond the limit. Summaries have none. */
  readonly combiner?: () => (replicas: readonly R[]) => number;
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
  combiner: () => (replicas) => replicas.reduce((total, one) => combine(total, valueOf(one)), 0),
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
    let total = 0;
    return (replicas) => {
      for (const replica of replicas) {
        const value = valueOf(replica);
        const before = counted.get(replica) ?? 0;
        // An operator can reset a replica's counters.
        total += value < before ? value : value - before;
        if (value !== before) counted.set(replica, value);
      }
      return total;
    };
  },
});

/** Formats the details of one node's groups. */
export function groupDetailsText<S extends ProtocolService>(
  groups: Pick<NodeGroups<S>, 'records' | 'replicaOf'>,
  details: readonly GroupDetail<Replica<S>>[],
): (groupsMax: number) => string {
  const metrics = details.map(metricOf);
  return (groupsMax) => {
    const names = [...groups.records.keys()];
    const own = names.slice(0, groupsMax).flatMap((group) => {
      const replica = groups.replicaOf(group);
      return replica === undefined ? [] : [{ replica, labels: { group } }];
    });
    const beyond = names.slice(groupsMax).map((name) => groups.replicaOf(name));
    const others = beyond.length === 0 ? undefined : beyond.filter((it) => it !== undefined);
    return prometheusText(metrics, { own, others }, '');
  };
}

interface Replicas<R> {
  readonly own: readonly { readonly replica: R; readonly labels: Labels }[];
  /** Undefined if all groups of the cluster are within the limit. */
  readonly others: readonly R[] | undefined;
}

function metricOf<R>({ samples, combiner, ...description }: GroupDetail<R>): Metric<Replicas<R>> {
  const combine = combiner?.();
  return {
    ...description,
    samples: ({ own, others }) => [
      ...own.flatMap(({ replica, labels }) => samples(replica, labels)),
      ...(combine && others ? [{ labels: OTHERS, value: combine(others) }] : []),
    ],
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
