import type { ZooServer } from '../../common/server-line.ts';
import { textTable } from '../../common/text/text-table.ts';
import { nameOf, type Server } from '../ask-word.ts';
import { type ClusterHealth, healthIn } from './cluster-health.ts';
import { type ListedMember, type MemberList, readMemberList } from './configuration-text.ts';
import { type NodeHealth, type NodeState, stateText } from './node-health.ts';
import { type Observation, observe } from './observation.ts';
import { toleranceText, votersText } from './quorum.ts';
import type { ReasonCode } from './reasons.ts';
import { witnessLines } from './witness-health.ts';
import { withZoneColumn, zoneLines, type ZonesReport } from './zones-report.ts';

export interface ReportedMember extends ZooServer {
  readonly id: number;
  /** @deprecated the same as `role` */
  readonly kind: ZooServer['role'];
  /** null if it has no zone. */
  readonly zone: string | null;
  /** Its client address; null if unknown. */
  readonly clients: string | null;
  readonly state: 'serving' | 'no answer' | 'not known';
  /** As in the health report, where a node without a leader is `waiting`. */
  readonly condition: NodeState;
  readonly reasonCode?: ReasonCode;
  /** A description of `state`. */
  readonly detail: string;
  /** Present while it has yet to get its vote. */
  readonly isJoining?: true;
}

/** The result of `bellwether members`. */
export interface MembersReport {
  /** The version of /zookeeper/config, in hexadecimal. */
  readonly versionText: string;
  /** @deprecated the same as `versionText`; the library's `version` is a number */
  readonly version: string;
  readonly members: readonly ReportedMember[];
  /** The number of further voter failures tolerated; negative without a quorum. */
  readonly tolerance: number;
  /** Absent unless a node has a witness. */
  readonly witness?: ClusterHealth['witness'];
  /** null when no member has a zone. */
  readonly placement: ZonesReport | null;
}

/** The member report, with the cluster's health. */
export interface FoundMembers {
  readonly health: ClusterHealth;
  /** undefined if the server is standalone, or no server answers. */
  readonly report: MembersReport | undefined;
  /** The report of a standalone server, which is a cluster of one. */
  readonly alone?: MembersReport | undefined;
}

/**
 * Fetches the member list and the state of each member.
 *
 * @param timeoutMs overall timeout
 */
export async function findMembers(
  servers: readonly Server[],
  timeoutMs: number,
): Promise<FoundMembers> {
  const observation = await observe(servers, timeoutMs);
  const health = await healthIn(observation);
  const { list } = observation;
  if (list !== undefined) return { health, report: reportOf(list, health) };
  const sole = soleMember(observation);
  const nodes = health.nodes.map((it) => ({ ...it, node: it.node ?? 0 }));
  return { health, report: undefined, alone: sole && reportOf(sole, { ...health, nodes }) };
}

function reportOf({ version, members }: MemberList, health: ClusterHealth): MembersReport {
  const staying = members.filter(({ phase }) => phase !== 'leaves');
  return {
    versionText: version,
    version,
    members: staying.map((member) => reportedMember(member, health.nodes)),
    tolerance: health.tolerance,
    ...(health.witness && { witness: health.witness }),
    placement: health.placement,
  };
}

/** A server without a peer port, or one that does not report it, is listed with the port 0. */
function soleMember({ answers }: Observation): MemberList | undefined {
  const answer = answers.find(({ mode }) => mode === 'standalone');
  if (answer === undefined) return undefined;
  const { view, id = 0, server } = answer;
  const member: ListedMember = {
    id,
    host: server.host,
    port: 0,
    electionPort: 0,
    role: 'voter',
    clientAddress: undefined,
    clientPort: server.port,
    secureClient: undefined,
    otherAddresses: [],
    clients: server,
    votes: true,
    phase: 'member',
  };
  return readMemberList(view?.soleMember ?? '') ?? { version: '0', members: [member] };
}

const STATES: Readonly<Record<NodeState, ReportedMember['state']>> = {
  serving: 'serving',
  waiting: 'no answer',
  silent: 'no answer',
  heard: 'not known',
  unknown: 'not known',
};

function reportedMember(member: ListedMember, nodes: readonly NodeHealth[]): ReportedMember {
  const { clients, votes: _, phase, ...line } = member;
  const found = nodes.find(({ node }) => node === member.id);
  const state = STATES[found?.state ?? 'unknown'];
  const detail = found === undefined ? state : stateText(found);
  return {
    ...line,
    kind: line.role,
    zone: found?.zone ?? null,
    clients: found?.clients ?? (clients === undefined ? null : nameOf(clients)),
    state,
    condition: found?.state ?? 'unknown',
    ...(found?.reasonCode && { reasonCode: found.reasonCode }),
    detail: phase === 'joins' ? `${detail}, joins` : detail,
    ...(phase === 'joins' && { isJoining: true }),
  };
}

const HEADINGS = ['node', 'address', 'clients', 'role', 'state'];

/** Renders the members and the failure tolerance. */
export function membersText({ version, members }: MembersReport, health: ClusterHealth): string {
  const table = textTable(withZoneColumn([HEADINGS, ...members.map(cellsOf)], members));
  const outlook = `${votersText(health)}; ${toleranceText(health.tolerance)}`;
  const [gravest] = health.problems;
  const summary =
    health.leader === null && gravest !== undefined
      ? `${gravest.what}; ${gravest.advice}`
      : `version ${version}; ${outlook}`;
  const zones = health.leader === null ? [] : zoneLines(health.placement);
  return [...table, summary, ...witnessLines(health), ...zones].map((line) => `${line}\n`).join('');
}

function cellsOf(member: ReportedMember): readonly string[] {
  const { id, clients, role, detail } = member;
  return [String(id), member.port === 0 ? '-' : nameOf(member), clients ?? '-', role, detail];
}
