import type { ZooServer } from '../../common/server-line.ts';
import { textTable } from '../../common/text/text-table.ts';
import { nameOf, type Server } from '../ask-word.ts';
import { type ClusterHealth, healthIn } from './cluster-health.ts';
import type { ListedMember } from './configuration-text.ts';
import { type NodeHealth, type NodeState, stateText } from './node-health.ts';
import { observe } from './observation.ts';
import { withZoneColumn, zoneLines, type ZonesReport } from './zones-report.ts';

export interface ReportedMember extends ZooServer {
  readonly id: number;
  /** @deprecated the same as `role` */
  readonly kind: ZooServer['role'];
  /** null where it has named none. */
  readonly zone: string | null;
  /** Where clients reach it; null where nobody has said. */
  readonly clients: string | null;
  readonly state: 'serving' | 'no answer' | 'not known';
  /** What is behind `state`, in words. */
  readonly detail: string;
}

/** Who the members of a cluster are: what `bellwether members` shows. */
export interface MembersReport {
  /** The version of the list, as /zookeeper/config has it: hexadecimal. */
  readonly versionText: string;
  /** @deprecated the same as `versionText`; the library's `version` is a number */
  readonly version: string;
  readonly members: readonly ReportedMember[];
  /** How many voters more may fail; below 0 nothing can be decided. */
  readonly tolerance: number;
  /** null when no member has a zone. */
  readonly placement: ZonesReport | null;
}

/** The same, with how the cluster was found. */
export interface FoundMembers {
  readonly health: ClusterHealth;
  /** undefined where no server knows any: it is on its own, or nobody answers. */
  readonly report: MembersReport | undefined;
}

/**
 * Asks a cluster who its members are, and each of them how it is.
 *
 * @param timeoutMs of all of it
 */
export async function findMembers(
  servers: readonly Server[],
  timeoutMs: number,
): Promise<FoundMembers> {
  const observation = await observe(servers, timeoutMs);
  const health = await healthIn(observation);
  const { list } = observation;
  if (list === undefined) return { health, report: undefined };
  const members = list.members.filter(({ phase }) => phase !== 'leaves');
  return {
    health,
    report: {
      versionText: list.version,
      version: list.version,
      members: members.map((member) => reportedMember(member, health.nodes)),
      tolerance: health.tolerance,
      placement: health.placement,
    },
  };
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
    detail: phase === 'joins' ? `${detail}, joins` : detail,
  };
}

const HEADINGS = ['node', 'address', 'clients', 'role', 'state'];

/** For people: the members, and how many may be lost. */
export function membersText({ version, members }: MembersReport, health: ClusterHealth): string {
  const { voters, votersAlive, tolerance } = health;
  const table = textTable(withZoneColumn([HEADINGS, ...members.map(cellsOf)], members));
  const outlook = `of ${voters} voters ${votersAlive} are there: ${tolerance} more may be lost`;
  const [gravest] = health.problems;
  const summary =
    health.status === 'down' && gravest !== undefined
      ? `${gravest.what}; ${gravest.advice}`
      : `version ${version}; ${outlook}`;
  const zones = health.status === 'down' ? [] : zoneLines(health.placement);
  return [...table, summary, ...zones].map((line) => `${line}\n`).join('');
}

function cellsOf(member: ReportedMember): readonly string[] {
  const { id, clients, role, detail } = member;
  return [String(id), nameOf(member), clients ?? '-', role, detail];
}
