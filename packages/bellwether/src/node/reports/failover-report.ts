import type { Failover } from '@bellwether/cluster';
import { leaderIdAmong, noLeaderAmong, serverIdOf } from '../../common/server-id.ts';
import { nodeIdsOf, type NodeReport } from './node-report.ts';

/** The JSON of the four-letter word `fovr` and the admin command `failovers`. */
export interface FailoversJson {
  readonly node: number;
  /** Absent for the default group. */
  readonly group?: string;
  /** The leader id that means "no leader"; 0 when absent. */
  readonly noLeader?: -1;
  /** Oldest first. */
  readonly failovers: readonly Failover[];
}

/** The latest leader changes that this node has seen. */
export function failoversJson(report: NodeReport): FailoversJson {
  const nodeIds = nodeIdsOf(report);
  const failovers = (report.failovers?.recent ?? []).map((failover) => ({
    ...failover,
    oldLeaderId: leaderIdAmong(nodeIds, failover.oldLeaderId),
    newLeaderId: leaderIdAmong(nodeIds, failover.newLeaderId),
  }));
  const node = serverIdOf(report.settings.nodeId);
  const noLeader = noLeaderAmong(nodeIds);
  const { groupName: group } = report.settings;
  return { node, ...(group && { group }), ...(noLeader === 0 ? {} : { noLeader }), failovers };
}
