import type { DatedCertificate, Summary } from '@bellwether/basics';
import type { FailoverReport, Leadership, NodeStatus, RepairStatus } from '@bellwether/cluster';
import type { LogIndex, NodeId } from '@bellwether/raft';
import { leaderIdAmong } from '../../common/server-id.ts';
import type {
  AdminAddress,
  BackupStatus,
  NodeView,
  ServerMode,
} from '../../remote/reports/node-view.ts';
import type { MemberConfig, NodeConfig } from '../node-config.ts';
import type { ClientLoad } from '../protocol-service.ts';
import type { NodeResources } from '../resources/node-resources.ts';

/** The settings that every kind of node has. */
export type ReportedSettings = Pick<
  NodeConfig,
  'nodeId' | 'members' | 'dataDir' | 'dataLogDir' | 'replaceDeadAfterMs' | 'groupName'
>;

/** One group on this node, whatever it replicates. */
export interface Reporter {
  report(): NodeReport;
  view(): NodeView;
  /** Calls `listener` after every change of role, term, leader or `isServing`. */
  onLeadershipChange(listener: () => void): void;
}

/**
 * The state of one replica at one moment. The view, the heartbeat, the metrics and the admin
 * commands are all projections of it.
 */
export interface NodeReport<Settings = ReportedSettings> {
  readonly settings: Settings;
  /** The latest status of the consensus; undefined while the node starts. */
  readonly status: NodeStatus | undefined;
  readonly leadership: Leadership;
  /** Undefined while the replica serves no clients. */
  readonly mode: ServerMode | undefined;
  readonly isCatchingUp: boolean;
  readonly failovers: FailoverReport | undefined;
  /** The latest membership, sorted by id. */
  readonly members: readonly MemberConfig[];
  /** 0 for the initial members. */
  readonly membersVersion: number;
  /** Removed members that still take part. */
  readonly leaving: readonly MemberConfig[];
  readonly appliedIndex: LogIndex;
  readonly load: ClientLoad;
  readonly resources: Pick<NodeResources, 'report' | 'reachedLimits'>;
  readonly uptimeMs: number;
  /** When this node began to serve as the leader, in ms since 1970; undefined on a follower. */
  readonly leadingSinceMs: number | undefined;
  readonly leaderUptimeMs: number;
  /** The time since the replica last had a serving leader; undefined while it has one. */
  readonly leaderlessMs: number | undefined;
  /** The delay of the service's event loop; sampled only while the metrics port is open. */
  readonly loopDelayMs: Summary;
  /** The certificates and revocation lists of all ports, and overdue client certificates. */
  readonly certificates: readonly CertificateReport[];
  /** Why its changed key files would not work after a restart, as `file: fault: remedy`. */
  readonly keyFault?: string | undefined;
  /** The named groups on this node. Only the default group's report has them. */
  readonly groups: readonly GroupFigures[];
  /** Undefined unless this node has a backup schedule. */
  readonly backups: BackupStatus | undefined;
  readonly admin: AdminAddress | undefined;
}

export interface CertificateReport extends DatedCertificate {
  /** Whole days until it expires. */
  readonly days: number;
}

/** A named group on this node. */
export interface GroupFigures {
  readonly name: string;
  readonly isLeader: boolean;
  /** It has a leader, and accepts clients here. */
  readonly isServing: boolean;
  /** Absent for a database or state machine. */
  readonly sessions?: number;
  readonly commits?: number;
  /** These four are present only for an open database or state machine. */
  readonly voters?: number;
  readonly votersWanted?: number | undefined;
  readonly logBytes?: number;
  readonly databaseBytes?: number | undefined;
  readonly repair?: RepairStatus | undefined;
  readonly repairs?: NodeStatus['repairs'] | undefined;
}

/** Whole days until the first of the node's own or trusted certificates expires. */
export function certificateDaysLeft({ certificates }: NodeReport): number | undefined {
  const ofNode = certificates.filter(({ use }) => use === 'own' || use === 'trusted');
  return ofNode.length === 0 ? undefined : Math.min(...ofNode.map(({ days }) => days));
}

/** The nodes that a report may name: the members, and this node, which may not be one. */
export function nodeIdsOf(report: Pick<NodeReport, 'settings' | 'members'>): readonly NodeId[] {
  return [report.settings.nodeId, ...report.members.map(({ id }) => id)];
}

/** The leader's server id. Without a leader it is 0, or -1 if a server has the id 0. */
export const leaderIdOf = (report: NodeReport): number =>
  leaderIdAmong(nodeIdsOf(report), report.leadership.leaderId);

/** The latest member list, which may be newer than the one in the status. */
type Roles = readonly Pick<MemberConfig, 'id' | 'role'>[];

/** Undefined until there is a leader and all writes of earlier terms have been applied here. */
export function modeOf(status: NodeStatus, members: Roles): ServerMode | undefined {
  const { raft, leadership } = status;
  if (!leadership.isServing) return undefined;
  if (isStandalone(status)) return 'standalone';
  if (leadership.role === 'leader') return 'leader';
  return isObserver(raft.id, status, members) ? 'observer' : 'follower';
}

/**
 * True for a node that has no vote and is not meant to get one. Raft also counts a new voter as a
 * learner until it has caught up, but ZooKeeper's tools expect the role in the member list.
 */
export function isObserver(id: NodeId, { raft }: NodeStatus, members: Roles): boolean {
  const isListedAsVoter = members.some((it) => it.id === id && it.role === 'voter');
  return !isListedAsVoter && raft.membership.learners.includes(id);
}

export function isStandalone({ raft }: NodeStatus): boolean {
  const { voters, votersOutgoing, learners } = raft.membership;
  return voters.length + votersOutgoing.length + learners.length === 1;
}
