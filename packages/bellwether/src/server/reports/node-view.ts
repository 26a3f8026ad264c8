import { daysLeft, overdueMs, realTime, type DatedCertificate } from '@bellwether/basics';
import type { HistoryStatus, PeerStatus, RepairStatus } from '@bellwether/cluster';
import { type Stall, stallOf } from '@bellwether/cluster/internal';
import { lastZxid } from '@bellwether/coordination';
import { type Membership, NO_NODE, type Term } from '@bellwether/raft';
import { diskSpaceOf } from '../../disk-space.ts';
import { finiteOrNull, type ZoneLayout } from '../../health/zone-layout.ts';
import { serverIdOf, withServerIds } from '../../server-id.ts';
import { serverLine } from '../members/member-note.ts';
import type { BackupStatus } from '../scheduled-backups/backup-record.ts';
import { membershipLines } from './configuration-report.ts';
import type { Inspection } from './inspection.ts';
import type { ServerMode } from './server-report.ts';
import { unimportedData } from './unimported-data.ts';

/** Where a node's admin server is. */
export interface AdminPlace {
  readonly host: string;
  readonly port: number;
  /** Below which it has its commands. */
  readonly path: string;
}

/** Another member, as this node sees it. */
export interface PeerSeen {
  readonly node: number;
  readonly connected: boolean;
  /** Since it last said how it is; null when it never has. */
  readonly silentMs: number | null;
  /** Up to where it had the committed log then; null when it never said, absent in older releases. */
  readonly committed?: number | null;
}

/** A certificate or revocation list that expires soon. A type, so that it counts as JSON. */
export type Expiry = {
  readonly use: DatedCertificate['use'];
  readonly subject: string;
  readonly daysLeft: number;
  /** It should have been renewed by now. */
  readonly isOverdue: boolean;
};

/** The history that a node holds, and the members that it refuses for holding another. */
export type HistorySeen = {
  readonly id: string | null;
  readonly description: string;
  readonly foreign: { readonly node: number; readonly description: string }[];
};

export type RepairSeen = Pick<RepairStatus, 'cause' | 'phase' | 'message'>;

const GROUP_REPAIRS_MAX = 20;

/** The log warns from then on. */
const EXPIRY_DAYS_SHOWN = 30;
const EXPIRIES_MAX = 20;

/**
 * What the word `view` and the admin command `view` tell: how this node is, and the cluster as it sees it. What is
 * told of a whole cluster is put together from the views of all its nodes.
 */
export interface NodeView {
  /** Nodes are called as people call them: see server-id.ts. */
  readonly node: number;
  /** null while no leader serves this node. */
  readonly mode: ServerMode | null;
  /** null while none is known. */
  readonly leader: number | null;
  readonly term: Term;
  /** Since when this node leads, ms since 1970 by its own clock; null when it doesn't. */
  readonly leadingSinceMs: number | null;
  /** The members as /zookeeper/config has them; empty for a node on its own. */
  readonly configuration: string;
  /** Members that still take part though they are to leave, in the same form. */
  readonly leaving: string;
  /** Who votes now: a member that joins does only once it keeps up. */
  readonly voters: readonly number[];
  /** Index of the last entry that is applied here. */
  readonly applied: number;
  /** What clients call that entry: ahead of it after a restore; absent in older releases. */
  readonly zxid?: number;
  readonly peers: readonly PeerSeen[];
  /** The peers with which this node speaks without TLS; null when it has no TLS itself. */
  readonly peersInClear: readonly number[] | null;
  /** What keeps this node from being of use though it runs. */
  readonly stall: Stall | null;
  /** The file system with the data, or with the log if less is free there; null where nobody knows. */
  readonly disk: { readonly freeBytes: number; readonly totalBytes: number } | null;
  readonly admin: AdminPlace | null;
  /** Until the first of its certificates ends; null where it has no TLS, and in older releases. */
  readonly certificateDaysLeft?: number | null;
  /** What expires within 30 days; absent when there is none, and in older releases. */
  readonly expiring?: Expiry[];
  /** Where the members are; absent in older releases. */
  readonly layout?: ZoneLayout;
  /** Named groups that live on this node and do not serve here; absent when there is none. */
  readonly groupsWaiting?: number;
  /** The named group that this view is of; absent for the default group, and in older releases. */
  readonly group?: string;
  /** The cluster's scheduled backups; absent unless this node has a schedule. */
  readonly backups?: BackupStatus;
  /** A directory with data of ZooKeeper that is not served; absent when there is none. */
  readonly unimportedData?: string;
  /** Absent in older releases. */
  readonly history?: HistorySeen;
  /** Absent unless the node is repairing itself, or needs a repair. */
  readonly repair?: RepairSeen;
  /** The same for its first 20 named groups that have one. */
  readonly groupRepairs?: (RepairSeen & { readonly group: string })[];
  /** For how long no leader has served this node; absent while one does. */
  readonly leaderlessMs?: number;
  /** Present only while the node waits in discovery, and so belongs to no cluster. */
  readonly waitsFor?: string;
}

export function nodeView(inspection: Inspection): NodeView {
  const { coordinator, status, mode, settings, leadingSinceMs, adminPlace } = inspection;
  const { nodeId, dataDir, dataLogDir = dataDir } = settings;
  const { leaderId = NO_NODE, term = 0 } = status?.leadership ?? {};
  const groupsWaiting = inspection.groups().filter(({ isServing }) => !isServing).length;
  const expiring = expiringIn(inspection.certificates());
  const backups = inspection.scheduledBackups();
  const unimported = unimportedData(settings, lastZxid(coordinator));
  return {
    node: serverIdOf(nodeId),
    mode: mode ?? null,
    leader: leaderId === NO_NODE ? null : serverIdOf(leaderId),
    term,
    leadingSinceMs: leadingSinceMs ?? null,
    configuration: configurationSeen(inspection),
    leaving: inspection.leaving.map((one) => serverLine(one, serverIdOf(one.id))).join('\n'),
    voters: status === undefined ? [] : votersIn(status.raft.membership),
    applied: coordinator.lastAppliedIndex,
    zxid: lastZxid(coordinator),
    peers: status?.peers.map(peerSeen) ?? [],
    peersInClear: status?.peersInClear?.map(serverIdOf) ?? null,
    stall: (status && stallOf(status.vitals)) ?? null,
    disk: fullerOf(diskSpaceOf(dataDir) ?? null, diskSpaceOf(dataLogDir) ?? null),
    admin: adminPlace ?? null,
    certificateDaysLeft: inspection.certificateDaysLeft ?? null,
    ...(expiring.length > 0 && { expiring }),
    layout: layoutOf(inspection),
    ...(groupsWaiting > 0 && { groupsWaiting }),
    ...(settings.groupName !== undefined && { group: settings.groupName }),
    ...(backups && { backups }),
    ...(unimported !== undefined && { unimportedData: unimported }),
    ...dataSeen(inspection),
  };
}

function dataSeen(inspection: Inspection): Partial<NodeView> {
  const { status, leaderlessMs } = inspection;
  const groupRepairs = inspection
    .groups()
    .flatMap(({ name, repair }) => (repair ? [{ group: name, ...repairSeen(repair) }] : []))
    .slice(0, GROUP_REPAIRS_MAX);
  return {
    ...(status?.history && { history: historySeen(status.history) }),
    ...(status?.repair && { repair: repairSeen(status.repair) }),
    ...(groupRepairs.length > 0 && { groupRepairs }),
    ...(leaderlessMs !== undefined && { leaderlessMs: Math.round(leaderlessMs) }),
  };
}

function historySeen({ id, description, foreign }: HistoryStatus): HistorySeen {
  const refused = foreign.map((it) => ({
    node: serverIdOf(it.nodeId),
    description: it.description,
  }));
  return { id: id ?? null, description, foreign: refused };
}

const repairSeen = ({ cause, phase, message }: RepairStatus): RepairSeen => ({
  cause,
  phase,
  message: withServerIds(message),
});

function expiringIn(certificates: readonly DatedCertificate[]): Expiry[] {
  const nowMs = realTime.wallMs();
  const soon = certificates
    .toSorted((a, b) => a.endMs - b.endMs)
    .map((each) => {
      const { use, subject } = each;
      return { use, subject, daysLeft: daysLeft(each, nowMs), isOverdue: overdueMs(each) <= nowMs };
    })
    .filter((each) => each.daysLeft < EXPIRY_DAYS_SHOWN);
  // Clients' certificates must not push the node's own out of the list.
  const ofClients = soon.filter(({ use }) => use === 'client').slice(0, EXPIRIES_MAX);
  return [...soon.filter(({ use }) => use !== 'client').slice(0, EXPIRIES_MAX), ...ofClients];
}

/** Where the members are, and who of them votes now. */
function layoutOf({ status, settings }: Inspection): ZoneLayout {
  const { members = [], leaving = [] } = status?.members ?? {};
  const { voters = [] } = status?.raft.membership ?? {};
  const all = [...members, ...leaving.filter(({ id }) => voters.includes(id))];
  const nodes = all.map(({ id, zone = null, priority }) => {
    return { node: serverIdOf(id), zone, votes: voters.includes(id), mayLead: priority > 0 };
  });
  nodes.sort((a, b) => a.node - b.node);
  return { nodes, replaceDeadAfterMs: finiteOrNull(settings.replaceDeadAfterMs) };
}

function votersIn({ voters, votersOutgoing }: Membership): readonly number[] {
  const all = new Set([...voters, ...votersOutgoing].map(serverIdOf));
  return [...all].sort((a, b) => a - b);
}

export function peerSeen({ nodeId, connected, vitals, silentMs }: PeerStatus): PeerSeen {
  const ageMs = silentMs ?? vitals?.ageMs;
  const rounded = ageMs === undefined ? null : Math.round(ageMs);
  const committed = vitals?.vitals.commit ?? null;
  return { node: serverIdOf(nodeId), connected, silentMs: rounded, committed };
}

function configurationSeen(inspection: Inspection): string {
  const { members, membersVersion } = inspection;
  if (members.length < 2) return '';
  return [...membershipLines(inspection), `version=${membersVersion.toString(16)}`].join('\n');
}

function fullerOf(one: NodeView['disk'], other: NodeView['disk']): NodeView['disk'] {
  if (one === null || other === null) return one ?? other;
  return other.freeBytes < one.freeBytes ? other : one;
}
