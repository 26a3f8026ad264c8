import { type ClusterHealth, healthIn } from '../../src/remote/cluster-check/cluster-health.ts';
import { memberListOf } from '../../src/remote/cluster-check/configuration-text.ts';
import type { GroupReport } from '../../src/remote/reports/group-report.ts';
import type { ServerAnswer } from '../../src/remote/server-answer.ts';
import { answerOf, silence } from './support.ts';

const IDS = [1, 2, 3];

export interface Imagined {
  /** The nodes of each group; 'all' follows the cluster. */
  readonly groups: Readonly<Record<string, readonly number[] | 'all'>>;
  readonly down?: readonly number[];
  /** Changes what a node reports of a group. */
  readonly change?: (report: GroupReport, node: number) => Partial<GroupReport> | false;
}

/** The answers of three nodes. The first running node of each group leads it, if it has a quorum. */
export function answersOf({ groups, down = [], change }: Imagined): ServerAnswer[] {
  return IDS.map((node) => {
    if (down.includes(node)) return silence(node);
    const peers = IDS.filter((id) => id !== node).map((id) => {
      return { node: id, connected: !down.includes(id), silentMs: 40 };
    });
    const reports = Object.entries(groups).map(([name, place]) => {
      const report = reportOf(name, place, node, down);
      return { ...report, ...change?.(report, node) };
    });
    return { ...answerOf(node, { peers }), groups: reports };
  });
}

function reportOf(
  name: string,
  place: readonly number[] | 'all',
  node: number,
  down: readonly number[],
): GroupReport {
  const voters = place === 'all' ? IDS : place;
  const nodes = voters.filter((id) => IDS.includes(id));
  const servers = nodes.map((id) => `10.0.0.${id}:${2190 + id}`).join(',');
  const listed = { name, nodes, servers, ...(place !== 'all' && { placedOn: place }) };
  if (!nodes.includes(node)) return { ...listed, state: 'elsewhere', leader: null, sessions: null };
  const up = nodes.filter((id) => !down.includes(id));
  const leader = 2 * up.length > voters.length ? (up[0] ?? null) : null;
  const disconnected = voters.filter((id) => !up.includes(id));
  const replica = { term: 2, applied: 70, voters, disconnected };
  return {
    ...listed,
    state: leader === null ? 'noLeader' : 'serving',
    leader,
    sessions: 4,
    replica,
  };
}

export function healthOf(answers: readonly ServerAnswer[]): Promise<ClusterHealth> {
  const view = answers.find((answer) => answer.view !== undefined)?.view;
  return healthIn({ list: view && memberListOf(view), answers });
}
