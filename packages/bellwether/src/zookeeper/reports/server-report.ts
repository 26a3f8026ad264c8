import type { DatedCertificate } from '@bellwether/basics';
import type { FailoverReport, NodeStatus, RepairStatus } from '@bellwether/cluster';
import { type Coordinator, ephemeralCount, lastZxid } from '@bellwether/coordination';
import type { WatchEventType } from '@bellwether/protocol';
import type { DiskSpace } from '../../common/disk-space.ts';
import { REPORTED_VERSION } from '../../common/release.ts';
import { openFileCount, openFileLimit } from '../../node/reports/open-files.ts';
import type { BackupStatus, ServerMode } from '../../remote/reports/node-view.ts';
import type { ServerStats } from '../connections/server-stats.ts';
import type { SizeStats } from '../connections/size-stats.ts';

/** What `srvr` and `mntr` tell, taken at one moment. */
export interface ServerReport {
  /** The named groups that live on this node. */
  readonly groups?: readonly GroupFigures[] | undefined;
  /** undefined unless this node has a schedule. */
  readonly backups?: BackupStatus | undefined;
  /** Asks the system for the space of `dataDir` (data), and of a `dataLogDir` (log). */
  readonly disks?: (() => Readonly<Record<string, DiskSpace | undefined>>) | undefined;
  readonly version: string;
  /** undefined while no leader serves this node. */
  readonly mode: ServerMode | undefined;
  readonly stats: ServerStats;
  readonly status: NodeStatus | undefined;
  readonly failovers: FailoverReport | undefined;
  readonly connections: number;
  readonly outstandingRequests: number;
  readonly zxid: number;
  readonly znodes: number;
  /** Bytes of paths and data, as ZooKeeper counts them. */
  readonly dataBytes: number;
  readonly watches: number;
  /** Changes of this type that clients of this node watched, and how many watches they fired. */
  readonly firedWatches: (type: WatchEventType) => {
    readonly changes: number;
    readonly watches: number;
  };
  readonly ephemerals: number;
  readonly sessions: number;
  /** Those of read-only clients, which this node alone knows. */
  readonly localSessions: number;
  /** Those of this node's ports, and whole days until each ends. */
  readonly certificates: readonly CertificateReport[];
  /** Until the first certificate ends; undefined where there is no TLS. */
  readonly certificateDaysLeft: number | undefined;
  readonly openFiles: number;
  readonly openFilesMax: number;
  readonly uptimeMs: number;
  /** Voters; undefined when the node is on its own. */
  readonly quorumSize: number | undefined;
  /** undefined unless this node leads others. */
  readonly learners: LearnersReport | undefined;
}

export interface CertificateReport extends DatedCertificate {
  readonly days: number;
}

export interface LearnersReport {
  /** All that follow: ZooKeeper counts observers among them here. */
  readonly learners: number;
  readonly followers: number;
  readonly syncedFollowers: number;
  readonly syncedObservers: number;
  readonly pendingSyncs: number;
  readonly leaderUptimeMs: number;
  readonly proposalBytes: SizeStats;
}

/** What reports are made of besides the replicated state. */
export interface ReportSource extends Pick<ServerReport, 'groups' | 'backups' | 'disks'> {
  readonly coordinator: Coordinator;
  readonly stats: ServerStats;
  readonly status: NodeStatus | undefined;
  readonly failovers: FailoverReport | undefined;
  readonly mode: ServerMode | undefined;
  readonly certificates?: readonly CertificateReport[];
  readonly connections: number;
  readonly localSessions: number;
  readonly outstandingRequests: number;
  readonly pendingSyncs: number;
  readonly uptimeMs: number;
  readonly leaderUptimeMs: number;
}

/** Takes the report. */
export function reportOf(source: ReportSource): ServerReport {
  const { coordinator, status, mode, certificates = [] } = source;
  return {
    version: REPORTED_VERSION,
    mode,
    stats: source.stats,
    status,
    failovers: source.failovers,
    certificates,
    groups: source.groups,
    backups: source.backups,
    disks: source.disks,
    certificateDaysLeft: firstEnd(certificates),
    connections: source.connections,
    outstandingRequests: source.outstandingRequests,
    zxid: lastZxid(coordinator),
    znodes: coordinator.znodeCount,
    dataBytes: coordinator.approximateDataSize,
    watches: coordinator.watches.watchCount,
    firedWatches: (type) => coordinator.watches.fired.of(type),
    ephemerals: ephemeralCount(coordinator),
    sessions: coordinator.sessions.size,
    localSessions: source.localSessions,
    openFiles: openFileCount(),
    openFilesMax: openFileLimit(),
    uptimeMs: source.uptimeMs,
    quorumSize: status === undefined || isAlone(status) ? undefined : votersOf(status),
    learners: mode === 'leader' && status !== undefined ? learnersOf(source, status) : undefined,
  };
}

/** undefined where there is none. */
export function firstEnd(certificates: readonly CertificateReport[]): number | undefined {
  const ofNode = certificates.filter(({ use }) => use === 'own' || use === 'trusted');
  return ofNode.length === 0 ? undefined : Math.min(...ofNode.map(({ days }) => days));
}

/** undefined while there is no leader whose earlier writes are all applied here. */
export function modeOf(status: NodeStatus): ServerMode | undefined {
  const { raft, leadership } = status;
  if (!leadership.isServing) return undefined;
  if (isAlone(status)) return 'standalone';
  if (leadership.role === 'leader') return 'leader';
  return raft.membership.learners.includes(raft.id) ? 'observer' : 'follower';
}

function votersOf({ raft }: NodeStatus): number {
  return raft.membership.voters.length;
}

function isAlone({ raft }: NodeStatus): boolean {
  const { voters, votersOutgoing, learners } = raft.membership;
  return voters.length + votersOutgoing.length + learners.length === 1;
}

function learnersOf(source: ReportSource, { raft }: NodeStatus): LearnersReport {
  const others = raft.progress.filter((progress) => progress.nodeId !== raft.id);
  const live = others.filter((progress) => progress.recentlyActive);
  const synced = live.filter((progress) => progress.state === 'replicate');
  return {
    learners: live.length,
    followers: live.filter((progress) => !progress.isLearner).length,
    syncedFollowers: synced.filter((progress) => !progress.isLearner).length,
    syncedObservers: synced.filter((progress) => progress.isLearner).length,
    pendingSyncs: source.pendingSyncs,
    leaderUptimeMs: source.leaderUptimeMs,
    proposalBytes: source.stats.proposalBytes,
  };
}

/** A named group on this node. */
export interface GroupFigures {
  readonly name: string;
  readonly isLeader: boolean;
  /** It has a leader, and accepts clients here. */
  readonly isServing: boolean;
  readonly sessions: number;
  readonly commits: number;
  readonly repair?: RepairStatus | undefined;
  readonly repairs?: NodeStatus['repairs'] | undefined;
}
