import { digits } from '../../common/text/digits.ts';
import { formatDuration } from '../../common/text/duration.ts';
import { textTable } from '../../common/text/text-table.ts';
import type { ClusterHealth } from './cluster-health.ts';
import { linksText } from './plaintext-links.ts';
import { type NodeHealth, stateText } from './node-health.ts';
import type { Words } from './problem.ts';
import { toleranceText, votersText } from './quorum.ts';
import { witnessLines } from './witness-health.ts';
import { groupNames, nodeName } from './wording/voice.ts';
import { withZoneColumn, zoneLines } from './zones-report.ts';

const HEADINGS = ['node', 'clients', 'role', 'behind', 'state'];

/** Renders the report for a terminal, most important facts first. */
export function healthText(health: ClusterHealth, nowMs = Date.now()): string {
  const { nodes, problems } = health;
  const table = textTable(
    withZoneColumn([HEADINGS, ...nodes.map((node) => cellsOf(node, health))], nodes),
  );
  const links = linksText(health.plaintextLinks);
  const isSilent = nodes.every(({ state }) => state === 'silent');
  const subject = health.group === undefined ? '' : `group ${health.group} is `;
  return [subject + leaderLine(health, nowMs)]
    .concat(
      isSilent && health.group === undefined ? [] : toleranceLine(health),
      witnessLines(health),
      groupsLine(health),
    )
    .concat(links === undefined ? [] : [links], health.expiring ?? [], health.notes ?? [])
    .concat('', table)
    .concat(problemLines(problems))
    .concat(health.leader === null ? [] : zoneLines(health.placement))
    .map((line) => `${line}\n`)
    .join('');
}

/** A paragraph with each problem and its remedy; empty without problems. */
export function problemLines(problems: readonly Words[]): readonly string[] {
  const lines = problems.flatMap(({ what, advice }) => [`! ${what}`, `  ${advice}`]);
  return lines.length === 0 ? [] : ['', ...lines];
}

export const VERDICTS = { well: 'healthy', impaired: 'degraded', down: 'down' } as const;

function leaderLine(health: ClusterHealth, nowMs: number): string {
  const { leader, nodes, status, tolerance, groups = [] } = health;
  const verdict = VERDICTS[status];
  if (health.isRefused) return "unknown: the servers and this command's TLS settings do not match";
  if (nodes.every(({ state }) => state === 'silent')) return `${verdict}: no server answers`;
  if (leader === null) return `${verdict}: no leader`;
  if (tolerance < 0) return `${verdict}: no majority can write`;
  const down = groups.filter(({ state }) => state === 'down').map(({ name }) => name);
  if (down.length > 0) return `${verdict}: ${groupNames(down)}; the default group is serving`;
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
  const { nodes, tolerance, toleranceMax } = health;
  const alive = votersText(health);
  if (tolerance < 0) return `${alive}; no quorum`;
  if (health.leader === null) {
    const isGuess = nodes.some(({ role, state }) => role === 'voter' && state === 'unknown');
    return `${isGuess ? 'at most ' : ''}${alive}; no writes until they have a leader`;
  }
  if (isUnasked(health)) return `${alive}, according to their peers`;
  const tolerated = toleranceText(tolerance);
  const instead = tolerance < toleranceMax ? ` (${toleranceMax} when all are up)` : '';
  const scope = health.status === 'down' ? ' in the default group' : '';
  return `${alive}; ${tolerated}${scope}${instead}`;
}

const isUnasked = ({ nodes }: ClusterHealth): boolean =>
  nodes.every(({ state }) => state !== 'serving');

const GROUP_STATES = ['down', 'degraded', 'unknown', 'healthy'] as const;

function groupsLine({ groups = [] }: ClusterHealth): readonly string[] {
  const counts = GROUP_STATES.flatMap((state) => {
    const { length } = groups.filter((group) => group.state === state);
    return length === 0 ? [] : [`${digits(length)} ${state}`];
  });
  const fragile = groups.filter(
    ({ isPinned, tolerance, state }) => state !== 'down' && isPinned && tolerance === 0,
  );
  const names = groupNames(fragile.map(({ name }) => name));
  const warning = fragile.length === 0 ? '' : `; ${toleranceText(0)} in ${names}`;
  return groups.length === 0 ? [] : [`named groups: ${counts.join(', ')}${warning}`];
}

const ROLES: Readonly<Record<string, string>> = { observer: 'learner' };

function cellsOf(node: NodeHealth, { group, leader }: ClusterHealth): readonly string[] {
  const { clients, mode, phase, behind, state, reason } = node;
  const isHeardToLead = state === 'heard' && node.node === leader?.node;
  const hearsay = isHeardToLead ? 'leader' : (node.role ?? '-');
  const role = mode === null ? hearsay : (ROLES[mode] ?? mode);
  return [
    node.node === null ? '-' : String(node.node),
    clients ?? '-',
    phase === 'joins' || phase === 'leaves' ? `${role}, ${phase}` : role,
    behind === null ? '-' : digits(behind),
    (group !== undefined && state === 'waiting' ? reason : null) ?? stateText(node),
  ];
}
