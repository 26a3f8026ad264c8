import { type InspectedCluster, missingCopyOf, missingVoteOf } from '@bellwether/cluster/internal';
import { NODE_LIMITS } from '../limits.ts';
import {
  isCurrent,
  PHASE_TEXTS,
  type ProbedReplica,
  ReplicaCondition,
} from './replica-condition.ts';

const conditions = new WeakMap<InspectedCluster, ReplicaCondition<ProbedReplica>>();

/** Why a running state machine is not ready, by the rules of a server; undefined if it is. */
export function problemOfMachine(
  cluster: InspectedCluster,
  groupName?: string,
): string | undefined {
  const condition = conditions.get(cluster) ?? conditionOf(cluster, groupName);
  conditions.set(cluster, condition);
  if (condition.phase !== 'serving') return condition.text;
  const missing = missingCopyOf(cluster.status) ?? missingVoteOf(cluster.status);
  return missing ? `${PHASE_TEXTS.rebuilding}: ${missing}` : cluster.inspection.database?.problem();
}

function conditionOf(cluster: InspectedCluster, groupName: string | undefined) {
  const { times } = cluster.inspection;
  const replica: ProbedReplica = {
    settings: { groupName },
    service: cluster,
    isRestoring: false,
    get leadership() {
      return cluster.leadership;
    },
    get status() {
      return cluster.status;
    },
    get isIsolated() {
      return (times.report().leaderlessMs ?? 0) >= NODE_LIMITS.isolatedAfterMs;
    },
  };
  // An idle named group sends no heartbeats.
  return new ReplicaCondition(replica, () =>
    groupName === undefined ? isCurrent(replica) : cluster.status.lacksCopy !== true,
  );
}
