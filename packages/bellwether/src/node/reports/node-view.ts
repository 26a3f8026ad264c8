import { type DatedCertificate, daysLeft, overdueMs, realTime } from '@bellwether/basics';
import type { HistoryStatus, PeerStatus, RepairStatus } from '@bellwether/cluster';
import { stallOf } from '@bellwether/cluster/internal';
import { lastZxid } from '@bellwether/coordination';
import { type Membership, NO_NODE } from '@bellwether/raft';
import { diskSpaceOf } from '../../common/disk-space.ts';
import { serverIdOf, withServerIds } from '../../common/server-id.ts';
import { finiteOrNull, type ZoneLayout } from '../../remote/cluster-check/zone-layout.ts';
import type {
  CertificateExpiry,
  HistoryView,
  NodeView,
  PeerView,
  RepairView,
} from '../../remote/reports/node-view.ts';
import { membershipLines } from '../../zookeeper/reports/configuration-report.ts';
import type { Inspection } from '../../zookeeper/reports/inspection.ts';
import { unimportedData } from '../../zookeeper/reports/unimported-data.ts';
import { serverLine } from '../members/member-note.ts';

const GROUP_REPAIRS_MAX = 20;
/** The log warns from the same day on. */
const EXPIRY_DAYS_SHOWN = 30;
const EXPIRIES_MAX = 20;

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

function historySeen({ id, description, foreign }: HistoryStatus): HistoryView {
  const refused = foreign.map((it) => ({
    node: serverIdOf(it.nodeId),
    description: it.description,
  }));
  return { id: id ?? null, description, foreign: refused };
}

const repairSeen = ({ cause, phase, message }: RepairStatus): RepairView => ({
  cause,
  phase,
  message: withServerIds(message),
});

function expiringIn(certificates: readonly DatedCertificate[]): CertificateExpiry[] {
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

export function peerSeen({ nodeId, connected, vitals, silentMs }: PeerStatus): PeerView {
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
