import { hasLeft, type NodeStatus } from '@bellwether/cluster/internal';
import { HEALTH_EXIT_CODES } from '../../common/exit-codes.ts';
import { serverIdOf } from '../../common/server-id.ts';
import { type ClusterHealth, healthIn } from '../../remote/cluster-check/cluster-health.ts';
import { memberListOf } from '../../remote/cluster-check/configuration-text.ts';
import type { GroupHealth } from '../../remote/cluster-check/group-health.ts';
import type { Problem } from '../../remote/cluster-check/problem.ts';
import { PROBLEM_CODES } from '../../remote/cluster-check/wording/worded.ts';
import type { FullView } from '../../remote/reports/node-view.ts';
import { answerFromView } from '../../remote/server-answer.ts';
import { gauge, type Metric } from './metric.ts';
import type { ScrapeTurns } from './scrape-turns.ts';

/** The assessment finds this node by its id, and contacts no address. */
const THIS_NODE = { host: '127.0.0.1', port: 0 };

export interface OwnHealth {
  readonly statuses: ReadonlySet<ClusterHealth['status']>;
  readonly problems: readonly Problem[];
  /** Undefined while the node has no leader, because it may be the one that is cut off. */
  readonly groups: readonly GroupHealth[] | undefined;
}

/**
 * Judges the cluster as `bellwether health` would if it could reach only this node. The node's
 * peers decide the state of groups that run elsewhere, so a group is reported after its last node
 * has failed.
 */
export async function ownHealth(
  { groups = [], ...view }: FullView,
  status: NodeStatus | undefined,
  turns: ScrapeTurns,
  amend = (health: ClusterHealth): ClusterHealth => health,
): Promise<OwnHealth> {
  const answer = answerFromView(THIS_NODE, view);
  const list = presentMembers(view, status);
  const assess = (some: typeof groups) =>
    healthIn({ list, answers: [{ ...answer, groups: some }] });
  const cluster = amend(await assess([]));
  const statuses = new Set([cluster.status]);
  const problems = [...cluster.problems];
  const isMember = list?.members.some(({ id }) => id === view.node) ?? true;
  if (answer.state !== 'serving' || !isMember) return { statuses, problems, groups: undefined };
  const judged: GroupHealth[] = [];
  for await (const slice of turns.slices(groups)) {
    const health = await assess(slice);
    statuses.add(health.status);
    problems.push(...health.problems.filter((it) => 'groups' in it));
    judged.push(...(health.groups ?? []));
  }
  return { statuses, problems, groups: judged };
}

/** Without the replicas that have stopped gracefully, and without addresses to look up. */
function presentMembers(view: FullView, status: NodeStatus | undefined) {
  const list = memberListOf(view);
  const left = status?.members?.members.filter((it) => hasLeft(it, status)) ?? [];
  const members = list?.members
    .filter(({ id }) => !left.some((it) => serverIdOf(it.id) === id))
    .map((member) => ({ ...member, clients: undefined }));
  return list && members && { ...list, members };
}

export const HEALTH_METRICS: readonly Metric<OwnHealth>[] = [
  gauge(
    'bellwether_health_status',
    'the health of the cluster as this node sees it: 0 healthy, 1 degraded, 2 down',
    ({ statuses }) => Math.max(...Array.from(statuses, (status) => HEALTH_EXIT_CODES[status])),
  ),
  {
    name: 'bellwether_health_problems',
    type: 'gauge',
    help: 'the problems that this node sees, by their code; each affected group counts',
    samples: ({ problems }) => {
      const counts = new Map<string, number>(PROBLEM_CODES.map((code) => [code, 0]));
      for (const it of problems) {
        counts.set(it.code, (counts.get(it.code) ?? 0) + ('groups' in it ? it.groupCount : 1));
      }
      return Array.from(counts, ([code, value]) => ({ labels: { code }, value }));
    },
  },
];
