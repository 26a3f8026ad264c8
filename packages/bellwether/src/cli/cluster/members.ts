import { UserError } from '../../common/user-error.ts';
import { type ClusterHealth, describeOutage } from '../../remote/cluster-check/cluster-health.ts';
import { type MemberList, readMemberList } from '../../remote/cluster-check/configuration-text.ts';
import { findMembers, membersText } from '../../remote/cluster-check/members-report.ts';
import {
  currentMembers,
  type Joining,
  type MemberChange,
  planJoin,
  planRemoval,
  explainReconfigError,
} from '../../remote/member-change.ts';
import { type ClientOptions, withClient } from '../with-client.ts';

export interface MembersOptions extends ClientOptions {
  readonly json: boolean;
}

export interface AddOptions extends MembersOptions, Joining {}

/** @returns 1 if too few voters answer to form a quorum */
export async function listMembers(options: MembersOptions): Promise<number> {
  const { health, report } = await findMembers(options.server, options.timeout);
  if (report === undefined) throw new UserError(whyUnknown(health));
  const text = options.json
    ? `${JSON.stringify(report, undefined, 2)}\n`
    : membersText(report, health);
  process.stdout.write(text);
  return health.tolerance < 0 ? 1 : 0;
}

function whyUnknown(health: ClusterHealth): string {
  if (health.leader === null) return describeOutage(health);
  return 'this server is standalone: it has no members to show';
}

/** @throws UserError if the change is invalid or the cluster rejects it */
export async function addMember(id: number, address: string, options: AddOptions): Promise<number> {
  // Report invalid arguments before contacting a server.
  planJoin(id, address, options, []);
  const members = await currentMembers(options.server, options.timeout);
  return await decide(planJoin(id, address, options, members), options);
}

/** @throws UserError if the change is invalid or the cluster rejects it */
export async function removeMembers(
  ids: readonly number[],
  options: MembersOptions,
): Promise<number> {
  return await decide(
    planRemoval(ids, await currentMembers(options.server, options.timeout)),
    options,
  );
}

async function decide({ change, notes }: MemberChange, options: MembersOptions): Promise<number> {
  const { data } = await withClient(
    options,
    (client) => client.reconfig(change),
    explainReconfigError,
  );
  const { version, members } = readMemberList(Buffer.from(data ?? []).toString()) ?? NO_MEMBERS;
  const ids = members.map(({ id }) => id);
  const text = options.json
    ? JSON.stringify({ versionText: version, version, members: ids }, undefined, 2)
    : [...notes, `members as of version ${version}: ${ids.join(', ')}`].join('\n');
  process.stdout.write(`${text}\n`);
  return 0;
}

const NO_MEMBERS: MemberList = { version: '0', members: [] };
