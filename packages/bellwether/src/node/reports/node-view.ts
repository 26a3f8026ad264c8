import { accessSync, constants } from 'node:fs';
import { type DatedCertificate, daysLeft, overdueMs, realTime } from '@bellwether/basics';
import type { HistoryStatus, WitnessStatus } from '@bellwether/cluster';
import type { LinkStatus, PeerStatus, RepairStatus } from '@bellwether/cluster';
import { hasStuckDisk, otherNodeIn, residentBytes, stallOf } from '@bellwether/cluster/internal';
import { type Membership, NO_NODE } from '@bellwether/raft';
import { disksOf } from '../../common/disk-space.ts';
import { memoryLimits } from '../../common/memory-limits.ts';
import { serverIdOf, withServerIds } from '../../common/server-id.ts';
import { finiteOrNull, type ZoneLayout } from '../../remote/cluster-check/zone-layout.ts';
import type {
  CertificateExpiry,
  HistoryView,
  LinkView,
  NodeView,
  PairReport,
  PeerView,
  RepairView,
  WitnessReport,
} from '../../remote/reports/node-view.ts';
import { memberLines } from '../members/member-note.ts';
import { atPresentAddresses } from '../members/moved-members.ts';
import { certificateDaysLeft, type NodeReport } from './node-report.ts';

const GROUP_REPAIRS_MAX = 20;
const REACHED_LIMITS_MAX = 20;
/** The log warns from the same day on. */
const EXPIRY_DAYS_SHOWN = 30;
const EXPIRIES_MAX = 20;

/** The view without the protocol's own fields. */
export function viewOf(report: NodeReport): NodeView {
  const { status, mode, settings, leadingSinceMs, backups } = report;
  const { leaderId = NO_NODE, term = 0 } = status?.leadership ?? {};
  const groupsWaiting = report.groups.filter(({ isServing }) => !isServing).length;
  const expiring = expiringIn(report.certificates);
  const { data, log } = disksOf(settings);
  const unwritable =
    status?.history?.disk && [settings.dataDir, settings.dataLogDir].find(deniesWrites);
  return {
    node: serverIdOf(settings.nodeId),
    mode: mode ?? null,
    leader: leaderId === NO_NODE ? null : serverIdOf(leaderId),
    term,
    leadingSinceMs: leadingSinceMs ?? null,
    ...membersFields(report),
    leaving: memberLines(report.leaving).join('\n'),
    ...(status?.moved && { present: presentLines(report) }),
    voters: status === undefined ? [] : votersIn(status.raft.membership),
    applied: report.appliedIndex,
    peers: status?.peers.map(peerViewOf) ?? [],
    peersInClear: status?.peersInClear?.map(serverIdOf) ?? null,
    stall: (status && stallOf(status.vitals)) ?? null,
    disk: (log && log.freeBytes < (data?.freeBytes ?? Infinity) ? log : data) ?? null,
    ...(unwritable && { unwritable }),
    admin: report.admin ?? null,
    certificateDaysLeft: certificateDaysLeft(report) ?? null,
    ...(expiring.length > 0 && { expiring }),
    ...(report.keyFault && { keyFault: report.keyFault }),
    layout: layoutOf(report),
    ...(groupsWaiting > 0 && { groupsWaiting }),
    ...(settings.groupName !== undefined && { group: settings.groupName }),
    ...(report.isCatchingUp && { isCatchingUp: true }),
    ...(status?.consensusSilentMs !== undefined && { isConsensusSilent: true }),
    ...(backups && { backups }),
    ...(status?.witness && { witness: witnessReportOf(status.witness) }),
    ...dataFields(report),
    ...resourceFields(report),
  };
}

/** A missing directory does not count, because the node writes it back. */
function deniesWrites(directory: string | undefined): boolean {
  try {
    if (directory !== undefined) accessSync(directory, constants.W_OK | constants.X_OK);
    return false;
  } catch (error) {
    return ['EACCES', 'EPERM', 'EROFS'].includes((error as NodeJS.ErrnoException).code ?? '');
  }
}

const presentLines = ({ members, leaving, status, settings }: NodeReport): string =>
  memberLines(atPresentAddresses([...members, ...leaving], status, settings)).join('\n');

function dataFields({ status, groups, leaderlessMs }: NodeReport): Partial<NodeView> {
  const groupRepairs = groups
    .flatMap(({ name, repair }) => (repair ? [{ group: name, ...repairViewOf(repair) }] : []))
    .slice(0, GROUP_REPAIRS_MAX);
  return {
    ...(status?.history && { history: historyViewOf(status.history) }),
    ...(status?.repair && { repair: repairViewOf(status.repair) }),
    ...(status?.divergence && { divergence: status.divergence }),
    ...(groupRepairs.length > 0 && { groupRepairs }),
    ...(leaderlessMs !== undefined && { leaderlessMs: Math.round(leaderlessMs) }),
  };
}

function resourceFields({ resources, status }: NodeReport): Partial<NodeView> {
  const quotas = resources.report();
  const reachedLimits = [...resources.reachedLimits].slice(0, REACHED_LIMITS_MAX);
  const ofConsensus = status?.loop?.residentBytes;
  return {
    ...(quotas.length > 0 && { quotas }),
    ...(reachedLimits.length > 0 && { reachedLimits }),
    ...(ofConsensus !== undefined && {
      memory: { bytes: ofConsensus + (residentBytes() ?? 0), bytesMax: memoryLimits().memoryBytes },
    }),
  };
}

export const pairReportOf = ({ isArmed, refusal }: WitnessStatus): PairReport => ({
  ...(isArmed && { isArmed }),
  ...(refusal !== undefined && { refusal: withServerIds(refusal) }),
});

function witnessReportOf(witness: WitnessStatus): WitnessReport {
  const { description, problem } = witness;
  return { description, ...(problem !== undefined && { problem }), ...pairReportOf(witness) };
}

function historyViewOf(history: HistoryStatus): HistoryView {
  const { id, description, foreign, disk, mayStartAlone } = history;
  const refused = foreign.map((it) => ({
    node: serverIdOf(it.nodeId),
    description: it.description,
  }));
  return {
    id: id ?? null,
    description,
    foreign: refused,
    ...(disk && { disk }),
    ...(mayStartAlone && { mayStartAlone }),
  };
}

const repairViewOf = ({ cause, finding, phase, message }: RepairStatus): RepairView => ({
  cause,
  ...(finding && { finding }),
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

function layoutOf({ status, settings }: NodeReport): ZoneLayout {
  const { members = [], leaving = [] } = status?.members ?? {};
  const { voters = [] } = status?.raft.membership ?? {};
  const all = [...members, ...leaving.filter(({ id }) => voters.includes(id))];
  const nodes = all.map(({ id, zone = null, priority }) => {
    return { node: serverIdOf(id), zone, votes: voters.includes(id), mayLead: priority > 0 };
  });
  nodes.sort((a, b) => a.node - b.node);
  return {
    nodes,
    replaceDeadAfterMs: finiteOrNull(settings.replaceDeadAfterMs),
    ...(status?.witness && { witness: status.witness.isArmed ? 'armed' : 'unarmed' }),
  };
}

export function votersIn({ voters, votersOutgoing }: Membership): readonly number[] {
  const all = new Set([...voters, ...votersOutgoing].map(serverIdOf));
  return [...all].sort((a, b) => a - b);
}

export function peerViewOf(peer: PeerStatus): PeerView {
  const { nodeId, connected, vitals, silentMs, link, addressFault } = peer;
  const ageMs = silentMs ?? vitals?.ageMs;
  const rounded = ageMs === undefined ? null : Math.round(ageMs);
  const committed = vitals?.vitals.commit ?? null;
  const other = otherNodeIn(addressFault?.reason ?? link?.refusal);
  const view = {
    node: serverIdOf(nodeId),
    connected,
    silentMs: rounded,
    committed,
    ...(connected && hasStuckDisk(peer) && { hasStuckDisk: true }),
    ...(other !== undefined && { answeredBy: serverIdOf(other) }),
    ...(addressFault && {
      addressFault: { ...addressFault, reason: withServerIds(addressFault.reason) },
    }),
  };
  return link === undefined ? view : { ...view, link: linkViewOf(link) };
}

const linkViewOf = ({ state, via, roundTripMs, detours, refusal }: LinkStatus): LinkView => ({
  state,
  via: via.map(serverIdOf),
  roundTripMs: roundTripMs === undefined ? null : Number(roundTripMs.toFixed(2)),
  ...(refusal !== undefined && { refusal: withServerIds(refusal) }),
  ...(detours && {
    detours: detours.map((one) => ({ to: serverIdOf(one.to), via: one.via.map(serverIdOf) })),
  }),
});

/** As on ZooKeeper, the configuration of a standalone server is empty. */
function membersFields({
  members,
  membersVersion,
}: NodeReport): Pick<NodeView, 'configuration' | 'soleMember'> {
  const text = [...memberLines(members), `version=${membersVersion.toString(16)}`].join('\n');
  if (members.length > 1) return { configuration: text };
  return { configuration: '', ...(members.length === 1 && { soleMember: text }) };
}
