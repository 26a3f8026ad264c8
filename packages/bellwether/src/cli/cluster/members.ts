import { UserError } from '../../common/user-error.ts';
import { type ClusterHealth, describeOutage } from '../../remote/cluster-check/cluster-health.ts';
import { type MemberList, readMemberList } from '../../remote/cluster-check/configuration-text.ts';
import { stillInGroups } from '../../remote/cluster-check/member-verdict.ts';
import { findMembers, membersText } from '../../remote/cluster-check/members-report.ts';
import type { Obstacle } from '../../remote/cluster-check/stop-verdict.ts';
import {
  type CheckedChange,
  checkedChange,
  type Joining,
  notesAfter,
  planJoin,
  planRemoval,
  explainReconfigError,
} from '../../remote/member-change.ts';
import { type ClientOptions, withClient } from '../with-client.ts';
import { awaitMembers, INCOMPLETE } from './await-members.ts';

export interface MembersOptions extends ClientOptions {
  readonly json: boolean;
}

export interface AddOptions extends MembersOptions, Joining {}

/** @returns 1 if too few voters answer to form a quorum */
export async function listMembers(options: MembersOptions): Promise<number> {
  const found = await findMembers(options.server, options.timeout);
  const { health, report = found.alone } = found;
  if (report === undefined) {
    const error = whyUnknown(health);
    // Exit code 1 also comes with a report, so its readers expect these fields.
    const outage = { members: [], tolerance: health.tolerance, problems: health.problems, error };
    if (options.json) process.stdout.write(`${JSON.stringify(outage, undefined, 2)}\n`);
    throw new UserError(error);
  }
  const text = options.json
    ? `${JSON.stringify(report, undefined, 2)}\n`
    : membersText(report, health);
  process.stdout.write(text);
  return health.tolerance < 0 ? 1 : 0;
}

function whyUnknown(health: ClusterHealth): string {
  if (health.leader === null) return describeOutage(health);
  return 'these servers do not report their members';
}

/** @throws UserError if the change is invalid or the cluster rejects it */
export async function addMember(id: number, address: string, options: AddOptions): Promise<number> {
  // Report invalid arguments before contacting a server.
  planJoin(id, address, options, []);
  const checked = await checkedChange(options.server, options.timeout, (members) => {
    return planJoin(id, address, options, members);
  });
  return printChange(checked, await reconfigure(checked, options), options);
}

/**
 * Returns when no named group needs the removed nodes any more.
 *
 * @throws UserError if the change is invalid, rejected, or incomplete at the timeout
 */
export async function removeMembers(
  ids: readonly number[],
  options: MembersOptions,
): Promise<number> {
  const { server, timeout } = options;
  const checked = await checkedChange(server, timeout, (members, leaving) =>
    planRemoval(ids, members, leaving),
  );
  const list = await reconfigure(checked, options);
  const { nodes, groups = [] } = checked.health;
  const isDown = (id: number): boolean =>
    nodes.some(({ node, state }) => node === id && state === 'silent');
  const obstacleIn = (health: ClusterHealth): Obstacle | undefined =>
    stillInGroups(health, (node) => ids.includes(node) && !isDown(node));
  // The wait is short and expected, so it is not announced.
  if (groups.length > 0) {
    await awaitMembers({ ...options, wait: timeout }, INCOMPLETE, obstacleIn, () => {});
  }
  return printChange(checked, list, options);
}

async function reconfigure(
  { change }: CheckedChange,
  options: MembersOptions,
): Promise<MemberList> {
  const { data } = await withClient(
    options,
    (client) => client.reconfig(change),
    explainReconfigError,
  );
  return readMemberList(Buffer.from(data ?? []).toString()) ?? NO_MEMBERS;
}

function printChange(checked: CheckedChange, list: MemberList, options: MembersOptions): number {
  const { version, members } = list;
  const notes = notesAfter(checked, list);
  const ids = members.map(({ id }) => id);
  const text = options.json
    ? JSON.stringify({ versionText: version, version, members: ids }, undefined, 2)
    : [...notes, `members as of version ${version}: ${ids.join(', ')}`].join('\n');
  process.stdout.write(`${text}\n`);
  return 0;
}

const NO_MEMBERS: MemberList = { version: '0', members: [] };
