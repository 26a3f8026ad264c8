import { setTimeout as sleep } from 'node:timers/promises';
import { EXIT_DONE, EXIT_FAILED, EXIT_USAGE } from '../../common/exit-codes.ts';
import { textTable } from '../../common/text/text-table.ts';
import { UserError } from '../../common/user-error.ts';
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
const STATES: Readonly<Record<GroupReport['state'], string>> = {
  serving: 'serving',
  moving: 'moving',
  noLeader: 'no leader',
  noPort: 'port in use',
  opening: 'opening',
  elsewhere: 'on other nodes',
};

const isWell = ({ state }: GroupReport): boolean => state === 'serving' || state === 'elsewhere';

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
  const query = new URLSearchParams(action === 'list' ? {} : { [action]: name });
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
async function onceWell(link: AdminLink, name: string, timeoutMs: number): Promise<GroupReport[]> {
  const untilMs = performance.now() + timeoutMs;
  for (let polls = 1; ; polls += 1) {
    const found = (await link.groups()).filter((group) => group.name === name);
    const waiting = found.find((group) => !isWell(group));
    if (waiting === undefined || performance.now() > untilMs) return found;
    if (polls % 50 === 10) process.stderr.write(`waiting for ${name}: ${STATES[waiting.state]}\n`);
    await sleep(POLL_MS);
  }
}

function tableOf(groups: readonly GroupReport[]): string {
  const rows = groups.map(({ name, state, leader, nodes, sessions, servers }) =>
    [name, STATES[state], leader ?? '-', nodes.join(','), sessions ?? '-', servers].map(String),
  );
  const repairs = groups.flatMap(({ name, repair }) => (repair ? `${name}: ${repair}` : []));
  const headings = ['group', 'state', 'leader', 'nodes', 'sessions', 'servers'];
  return [...textTable([headings, ...rows]), ...repairs].join('\n');
}
