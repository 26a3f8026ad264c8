/* Adds to the node's report what only the application knows: its name, and the use of its groups. */
import { hostname } from 'node:os';
import { realTime } from '@bellwether/basics';
import { machineOf } from '../../node/groups/machine-report.ts';
import type { EmbeddedNode } from '../../node/handler/embedded-node.ts';
import { KnownNames } from '../../node/handler/known-names.ts';
import { peerViews } from '../../node/peer-views.ts';
import { type FailoversJson, failoversJson } from '../../node/reports/failover-report.ts';
import { MachineReporter } from '../../node/reports/machine-reporter.ts';
import type { GroupFigures } from '../../node/reports/node-report.ts';
import type { ClusterHealth } from '../../remote/cluster-check/cluster-health.ts';
import { worded } from '../../remote/cluster-check/wording/worded.ts';
import type { GroupReport } from '../../remote/reports/group-report.ts';
import type { ServerParts } from '../embedded/server-parts.ts';
import { type AppGroups, problemOf } from '../groups/app-groups.ts';
import { outboxNotes } from '../groups/outbox-reports.ts';
import { longRunNotes } from './long-runs.ts';
import { readReport, withReport } from './program-report.ts';

/** Starts answering the checks of the other replicas. */
export function appNodeOf({ node, groups, settings, votersDeclared }: ServerParts): EmbeddedNode {
  const { defaultGroup } = node;
  const groupReports = () => withUse(node.groups.report(), groups);
  const failoversOf = (group: true | string): FailoversJson | null => {
    if (group === true) return failoversJson(defaultGroup.report());
    const open = machineOf(node.groups.keeper, group);
    return open ? failoversJson(new MachineReporter(open, { groupName: group }).report()) : null;
  };
  const views = peerViews(defaultGroup, ({ failovers }) => ({
    view: defaultGroup.view(),
    groups: groupReports(),
    name: settings.replicaName ?? hostname(),
    ...(failovers !== undefined && { failovers: failoversOf(failovers) }),
  }));
  const notes = () => [
    ...outboxNotes(groups),
    ...longRunNotes(settings.name, defaultGroup.service.coordinator, realTime.wallMs()),
  ];
  const amend = (health: ClusterHealth) =>
    withVoterCount(withReport(health, readReport(settings.report)), votersDeclared);
  const names = new KnownNames(views);
  const { keeper } = node.groups;
  return { product: 'app', defaultGroup, keeper, views, names, groupReports, notes, amend };
}

/**
 * A replica that has never joined, or that the others have removed, is not a member, so no other check misses it.
 *
 * @param wanted the voters that the declared size of the application asks for
 */
function withVoterCount(health: ClusterHealth, wanted = 0): ClusterHealth {
  const { status, voters, tolerance, problems } = health;
  if (status !== 'well' || tolerance > 0 || voters >= wanted) return health;
  const problem = worded({ code: 'votersMissing', voters, wanted });
  return { ...health, status: 'impaired', problems: [...problems, problem] };
}

/** A group that the program has closed still votes, and one that has failed is no longer open. */
function withUse(reports: readonly GroupReport[], groups: AppGroups | undefined): GroupReport[] {
  const unusable = groups?.all.filter((it) => it.state === 'closed' || it.failure !== undefined);
  const problems = new Map(unusable?.map((group) => [group.name, problemOf(group)]));
  const votersWanted = groups?.node?.voters.wanted;
  const used = new Set(groups?.all.filter((it) => !problemOf(it)).map(({ name }) => name));
  return reports.map((report) => {
    const { name } = report;
    return { ...report, votersWanted, problem: problems.get(name), isInUse: used.has(name) };
  });
}

const USERS_MS_MAX = 5_000;

/** The replicas on which the program can use this group, or which are too busy to deny it. */
export async function usersOf(
  { keeper, views }: Pick<EmbeddedNode, 'keeper' | 'views'>,
  group: string,
): Promise<readonly string[]> {
  const { consensus } = keeper!.node;
  const ask = async ({ id }: { readonly id: number }): Promise<readonly string[]> => {
    const answer = await views.ask(id, {}, USERS_MS_MAX);
    if (answer?.groups?.some((it) => it.name === group && it.isInUse)) return [String(answer.name)];
    const peer = consensus.status.peers.find((it) => it.nodeId === id && it.connected);
    return answer === undefined && peer ? [`${peer.address} (presumably: it does not answer)`] : [];
  };
  return (await Promise.all((consensus.status.members?.members ?? []).map(ask))).flat();
}

/** The groups that the program has asked for. One serves if it lets the replica be ready. */
export function figuresOfApp(open: readonly GroupFigures[], groups: AppGroups): GroupFigures[] {
  const figures = new Map(open.map((group) => [group.name, group]));
  return groups.all.map((group) => ({
    name: group.name,
    isLeader: false,
    ...figures.get(group.name),
    isServing: problemOf(group) === undefined,
    votersWanted: groups.node?.voters.wanted,
  }));
}
