import type { NodeStatus } from '@bellwether/cluster';
import { type Coordinator, ephemeralCount, lastZxid } from '@bellwether/coordination';
import type { WatchEventType } from '@bellwether/protocol';
import { isObserver, isStandalone, type NodeReport } from '../../node/reports/node-report.ts';
import { openFileCount, openFileLimit } from '../../node/reports/open-files.ts';
import type { ServerStats } from '../connections/server-stats.ts';
import type { SizeStats } from '../connections/size-stats.ts';

/** The node's report, with the figures of the tree and its clients that `srvr` and `mntr` add. */
export interface ServerReport extends NodeReport {
  readonly stats: ServerStats;
  readonly zxid: number;
  readonly znodes: number;
  /** The bytes of paths and data, as ZooKeeper counts them. */
  readonly dataBytes: number;
  readonly watches: number;
  /** The watched changes of one type on this node, and the number of watches that they fired. */
  readonly firedWatches: (type: WatchEventType) => {
    readonly changes: number;
    readonly watches: number;
  };
  readonly ephemerals: number;
  /** The sessions of read-only clients, which only this node knows. */
  readonly localSessions: number;
  readonly openFiles: number;
  readonly openFilesMax: number;
  /** The number of voters; undefined for a standalone node. */
  readonly quorumSize: number | undefined;
  /** Undefined unless this node is the leader of others. */
  readonly learners: LearnersReport | undefined;
}

export interface LearnersReport {
  /** Followers and observers together, as in ZooKeeper. */
  readonly learners: number;
  readonly followers: number;
  readonly syncedFollowers: number;
  /** Participants that are in sync, but have yet to get their vote. */
  readonly syncedNonVotingFollowers: number;
  readonly syncedObservers: number;
  readonly pendingSyncs: number;
  readonly leaderUptimeMs: number;
  readonly proposalBytes: SizeStats;
}

export interface ReportSource {
  readonly coordinator: Coordinator;
  readonly stats: ServerStats;
  readonly localSessions: number;
  readonly pendingSyncs: number;
}

export function serverReportOf(node: NodeReport, source: ReportSource): ServerReport {
  const { coordinator } = source;
  const { status, mode } = node;
  return {
    ...node,
    stats: source.stats,
    zxid: lastZxid(coordinator),
    znodes: coordinator.znodeCount,
    dataBytes: coordinator.approximateDataSize,
    watches: coordinator.watches.watchCount,
    firedWatches: (type) => coordinator.watches.fired.of(type),
    ephemerals: ephemeralCount(coordinator),
    localSessions: source.localSessions,
    openFiles: openFileCount(),
    openFilesMax: openFileLimit(),
    quorumSize: !status || isStandalone(status) ? undefined : status.raft.membership.voters.length,
    learners: mode === 'leader' && status ? learnersOf(node, source, status) : undefined,
  };
}

function learnersOf(node: NodeReport, source: ReportSource, status: NodeStatus): LearnersReport {
  const { raft } = status;
  const others = raft.progress.filter((progress) => progress.nodeId !== raft.id);
  const live = others.filter((progress) => progress.recentlyActive);
  const synced = live.filter((progress) => progress.state === 'replicate');
  const withoutVote = synced.filter((progress) => progress.isLearner);
  const observers = withoutVote.filter(({ nodeId }) => isObserver(nodeId, status, node.members));
  return {
    learners: live.length,
    followers: live.filter((progress) => !progress.isLearner).length,
    syncedFollowers: synced.filter((progress) => !progress.isLearner).length,
    syncedNonVotingFollowers: withoutVote.length - observers.length,
    syncedObservers: observers.length,
    pendingSyncs: source.pendingSyncs,
    leaderUptimeMs: node.leaderUptimeMs,
    proposalBytes: source.stats.proposalBytes,
  };
}
