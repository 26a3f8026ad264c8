import type { Failover } from '@bellwether/cluster';
import { leaderIdAmong, noLeaderAmong, serverIdOf } from '../../common/server-id.ts';
import { nodeIdsOf, type NodeReport } from './node-report.ts';

/** What the word `fovr` and the admin command `failovers` tell, in JSON. */
export interface FailoversJson {
  readonly node: number;
  /** What stands for "no leader" among their leaders; 0 when it is absent. */
  readonly noLeader?: -1;
  /** Oldest first. */
  readonly failovers: readonly Failover[];
}

/** The newest changes of leadership that this node has seen. */
export function failoversJson(report: NodeReport): FailoversJson {
  const nodeIds = nodeIdsOf(report);
  const failovers = (report.failovers?.recent ?? []).map((failover) => ({
    ...failover,
    oldLeaderId: leaderIdAmong(nodeIds, failover.oldLeaderId),
    newLeaderId: leaderIdAmong(nodeIds, failover.newLeaderId),
  }));
  const node = serverIdOf(report.settings.nodeId);
  const noLeader = noLeaderAmong(nodeIds);
  return { node, ...(noLeader === 0 ? {} : { noLeader }), failovers };
}
