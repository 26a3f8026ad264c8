import { digits } from '../../common/text/digits.ts';
import { formatDuration } from '../../common/text/duration.ts';
import { textTable } from '../../common/text/text-table.ts';
import type { ClusterHealth } from './cluster-health.ts';
import { linksText } from './plaintext-links.ts';
import { type NodeHealth, stateText } from './node-health.ts';
import { nodeName } from './problems.ts';
import { toleranceText } from './quorum.ts';
import { withZoneColumn, zoneLines } from './zones-report.ts';

const HEADINGS = ['node', 'clients', 'role', 'behind', 'state'];

/** Renders the report for a terminal, most important facts first. */
export function healthText(health: ClusterHealth, nowMs = Date.now()): string {
  const { nodes, problems } = health;
  const table = textTable(withZoneColumn([HEADINGS, ...nodes.map(cellsOf)], nodes));
  const advice = problems.flatMap(({ what, advice: todo }) => [`! ${what}`, `  ${todo}`]);
  const links = linksText(health.plaintextLinks);
  return [leaderLine(health, nowMs), toleranceLine(health)]
    .concat(links === undefined ? [] : [links], health.expiring ?? [], '', table)
    .concat(advice.length === 0 ? [] : ['', ...advice])
    .concat(health.status === 'down' ? [] : zoneLines(health.placement))
    .map((line) => `${line}\n`)
    .join('');
}

const VERDICTS = { well: 'healthy', impaired: 'degraded', down: 'down' } as const;

function leaderLine({ leader, nodes, status }: ClusterHealth, nowMs: number): string {
  const verdict = VERDICTS[status];
  if (leader === null) return `${verdict}: no leader`;
  if (nodes.length === 1 && nodes[0]?.mode === 'standalone') return `${verdict}: standalone server`;
  if (leader.node === null && leader.clients === null) {
    return `${verdict}: the leader was not contacted; list all servers in --server`;
  }
  const name = nodeName(leader);
  if (leader.sinceMs === null) return `${verdict}: ${name} is the leader`;
  const since = new Date(leader.sinceMs).toISOString().replace(/\.\d+Z/, 'Z');
  return `${verdict}: ${name} is the leader since ${since} (${formatDuration(Math.max(0, nowMs - leader.sinceMs))})`;
}

function toleranceLine(health: ClusterHealth): string {
  const { nodes, voters, votersAlive, tolerance, toleranceMax } = health;
  if (nodes.every(({ state }) => state === 'silent')) return 'no server answers';
  const alive = `${votersAlive} of ${voters} voters up`;
  if (tolerance < 0) return `${alive}; no quorum`;
  const tolerated = toleranceText(tolerance);
  const instead = tolerance < toleranceMax ? ` (${toleranceMax} when all are up)` : '';
  return `${alive}; ${tolerated}${instead}`;
}

const ROLES: Readonly<Record<string, string>> = { observer: 'learner' };

function cellsOf(node: NodeHealth): readonly string[] {
  const { clients, mode, phase, behind } = node;
  const role = mode === null ? (node.role ?? '-') : (ROLES[mode] ?? mode);
  return [
    node.node === null ? '-' : String(node.node),
    clients ?? '-',
    phase === 'joins' || phase === 'leaves' ? `${role}, ${phase}` : role,
    behind === null ? '-' : digits(behind),
    stateText(node),
  ];
}
