/* The result of `bellwether health` for an application, as JSON and as text. */
import { HEALTH_EXIT_CODES } from '../../common/exit-codes.ts';
import { oneLine } from '../../common/log/line-format.ts';
import { digits } from '../../common/text/digits.ts';
import { groupNoun } from '../../common/text/group-noun.ts';
import { textTable } from '../../common/text/text-table.ts';
import type { ClusterHealth } from './cluster-health.ts';
import type { GroupHealth } from './group-health.ts';
import { problemLines, VERDICTS } from './health-text.ts';
import { type NodeHealth, stateText } from './node-health.ts';
import { ALIVE, toleranceText, votersText } from './quorum.ts';
import { witnessLines } from './witness-health.ts';
import { groupTitle, type ReplicaNames } from './wording/voice.ts';

/** The nodes are the replicas, with their peer addresses as `clients`. */
export interface AppHealth extends ClusterHealth {
  readonly application: string;
  readonly names: ReplicaNames;
}

export const appHealthExitCode = ({ status }: AppHealth): number => HEALTH_EXIT_CODES[status];

/** Renders the report for a terminal. Names cannot control the terminal. */
export function appHealthText(health: AppHealth): string {
  const { nodes, groups = [], notes = [], problems } = health;
  const replicas = tableOf(
    REPLICA_HEADINGS,
    nodes.map((node) => replicaCells(node, health)),
  );
  const ofKind = (kind: GroupHealth['kind']): readonly string[] => {
    const rows = groups.filter((it) => it.kind === kind).map((it) => groupCells(it, health));
    return tableOf([groupNoun(kind), ...GROUP_HEADINGS], rows);
  };
  return [headline(health), ...programLines(health), quorumLine(health), ...witnessLines(health)]
    .concat(notes)
    .concat(replicas, ofKind('folder'), ofKind('sqlite'), ofKind('machine'))
    .concat(problemLines(problems))
    .map((line) => `${oneLine(line)}\n`)
    .join('');
}

const REPLICA_HEADINGS = ['replica', 'address', 'role', 'behind', 'state'];
const GROUP_HEADINGS = ['state', 'leader', 'copies', 'failures tolerated', 'size'];

function tableOf(headings: readonly string[], rows: readonly string[][]): readonly string[] {
  if (rows.length === 0) return [];
  return ['', ...textTable([headings, ...rows.map((cells) => cells.map(oneLine))])];
}

const nameOf = (node: number | null, { names }: AppHealth): string =>
  node === null ? '-' : (names[node] ?? String(node));

function headline(health: AppHealth): string {
  const { status, application, leader, groups = [] } = health;
  const down = groups.filter(({ state }) => state === 'down').map(groupTitle);
  const [verdict, app] = [VERDICTS[status], `application "${application}"`];
  if (leader === null) return `${verdict}: ${app} has no leader`;
  if (health.program?.isDown) return `${verdict}: the program of ${app} is not serving`;
  if (down.length > 0) return `${verdict}: ${down.join(', ')}; the rest of ${app} is serving`;
  return `${verdict}: replica ${nameOf(leader.node, health)} leads ${app}`;
}

const programLines = ({ program }: AppHealth): readonly string[] =>
  program?.summary ? [program.summary] : [];

function quorumLine(health: AppHealth): string {
  const { tolerance, leader } = health;
  const effect = leader === null ? 'no writes until there is a leader' : toleranceText(tolerance);
  return `${votersText(health)}; ${effect}`;
}

function replicaCells(replica: NodeHealth, health: AppHealth): string[] {
  const { node, clients, role, behind } = replica;
  return [
    nameOf(node, health),
    clients === null || clients.endsWith(':0') ? '-' : clients,
    node === health.leader?.node ? 'leader' : (role ?? '-'),
    behind === null ? '-' : digits(behind),
    stateText(replica),
  ];
}

function groupCells(group: GroupHealth, health: AppHealth): string[] {
  const { name, state, leader, members, tolerance, bytes } = group;
  if (members.length === 0) return [name, 'not open', '-', '-', '-', '-'];
  const serving = members.filter((member) => ALIVE.has(member.state));
  return [
    name,
    state,
    nameOf(leader, health),
    `${serving.length} of ${members.length}`,
    state === 'down' ? '-' : String(tolerance),
    bytes === undefined ? '-' : `${(bytes / 2 ** 20).toFixed(1)} MiB`,
  ];
}
