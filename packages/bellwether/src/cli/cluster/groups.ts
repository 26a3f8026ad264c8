import { setTimeout as sleep } from 'node:timers/promises';
import { EXIT_DONE, EXIT_FAILED, EXIT_USAGE } from '../../common/exit-codes.ts';
import { textTable } from '../../common/text/text-table.ts';
import { UserError } from '../../common/user-error.ts';
import type { ListedGroup } from '../../remote/cluster-check/group-health.ts';
import { problemsOfGroups } from '../../remote/cluster-check/group-problems.ts';
import { problemLines } from '../../remote/cluster-check/health-text.ts';
import { worded } from '../../remote/cluster-check/wording/worded.ts';
import type { GroupReport } from '../../remote/reports/group-report.ts';
import { AdminLink } from '../admin/admin-link.ts';
import type { ClusterOptions } from '../admin/admin-options.ts';
import { findAdmin } from '../admin/find-admin.ts';

export type GroupsAction = 'list' | 'add' | 'move' | 'remove';

export interface GroupsOptions extends ClusterOptions {
  readonly port?: number;
  readonly nodes?: readonly number[];
  readonly yes?: boolean;
  readonly json: boolean;
}

const POLL_MS = 100;
/** An older release ignores it, and reports only its own replicas. */
const WITH_HEALTH = new URLSearchParams({ health: 'true' });
const STATES: Readonly<Record<GroupReport['state'], string>> = {
  serving: 'serving',
  moving: 'moving',
  noLeader: 'no leader',
  catchingUp: 'catching up',
  noPort: 'port in use',
  opening: 'opening',
  elsewhere: 'on other nodes',
};

const isWell = ({ state, health }: ListedGroup): boolean =>
  (state === 'serving' || state === 'elsewhere') && health?.state !== 'down';

/** @throws UserError */
export async function runGroups(
  action: GroupsAction,
  name: string,
  options: GroupsOptions,
): Promise<number> {
  if (action === 'remove' && options.yes !== true) {
    throw new UserError('this erases all znodes of the group: add --yes to confirm', EXIT_USAGE);
  }
  const link = new AdminLink(await findAdmin(options, ''), options);
  const query = new URLSearchParams(action === 'list' ? WITH_HEALTH : { [action]: name });
  if (options.port !== undefined) query.set('port', String(options.port));
  if (options.nodes !== undefined) query.set('nodes', options.nodes.join(','));
  const all = await link.groups(query);
  const groups = action === 'list' ? all : await onceWell(link, name, options.timeout);
  const none = action === 'remove' ? `group ${name} was removed` : 'there are no groups';
  const text = groups.length === 0 ? none : tableOf(groups);
  process.stdout.write(`${options.json ? JSON.stringify({ groups }, undefined, 2) : text}\n`);
  return groups.every(isWell) ? EXIT_DONE : EXIT_FAILED;
}

/** Waits until the named group is serving or the timeout expires, and returns it if it exists. */
async function onceWell(
  link: AdminLink,
  name: string,
  timeoutMs: number,
): Promise<readonly ListedGroup[]> {
  const untilMs = performance.now() + timeoutMs;
  for (let polls = 1; ; polls += 1) {
    const found = (await link.groups(WITH_HEALTH)).filter((group) => group.name === name);
    const waiting = found.find((group) => !isWell(group));
    if (waiting === undefined || performance.now() > untilMs) return found;
    if (polls % 50 === 10) process.stderr.write(`waiting for ${name}: ${stateOf(waiting)}\n`);
    await sleep(POLL_MS);
  }
}

/** A fault of the contacted node's replica says more than "degraded". */
function stateOf({ state, health }: ListedGroup): string {
  if (health?.state === 'down') return 'down';
  if (state !== 'serving' && state !== 'elsewhere') return STATES[state];
  if (health?.state === 'degraded') return 'degraded';
  return STATES[health?.state === 'healthy' ? 'serving' : state];
}

function tableOf(groups: readonly ListedGroup[]): string {
  const rows = groups.map((group) => {
    const { name, health } = group;
    const { nodes, servers } = health ?? group;
    const { leader, sessions } = group.state === 'elsewhere' ? (health ?? group) : group;
    return [name, stateOf(group), leader ?? '-', nodes.join(','), sessions ?? '-', servers];
  });
  const repairs = groups.flatMap(({ name, repair }) => (repair ? `${name}: ${repair}` : []));
  const healths = groups.flatMap(({ health }) => health ?? []);
  const problems = problemLines(problemsOfGroups(healths).map((it) => worded(it)));
  const headings = ['group', 'state', 'leader', 'nodes', 'sessions', 'servers'];
  const table = textTable([headings, ...rows.map((row) => row.map(String))]);
  return [...table, ...repairs, ...problems].join('\n');
}
