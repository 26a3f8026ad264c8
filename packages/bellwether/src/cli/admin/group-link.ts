import { UserError } from '../../common/user-error.ts';
import type { GroupReport } from '../../remote/reports/group-report.ts';
import { AdminLink } from './admin-link.ts';
import type { ClusterOptions } from './admin-options.ts';
import { findAdmin } from './find-admin.ts';

export interface GroupOptions extends ClusterOptions {
  readonly group?: string;
}

/**
 * The admin server of a node that has the group which the options name.
 *
 * @param otherWay appended to the error message if there is no admin server
 * @throws UserError
 */
export async function linkToGroup(options: GroupOptions, otherWay: string): Promise<AdminLink> {
  const link = new AdminLink(await findAdmin(options, otherWay), options);
  if (options.group === undefined) return link;
  const group = await findGroup(link, options.group);
  if (group.state !== 'elsewhere') return link.ofGroup(group.name);
  if (options.admin !== undefined) {
    const nodes = group.nodes.join(', ');
    throw new UserError(`${link.name} does not have group ${group.name}: its nodes are ${nodes}`);
  }
  const endpoint = await findAdmin(options, otherWay, group);
  return new AdminLink(endpoint, options).ofGroup(group.name);
}

/** @throws UserError */
export async function findGroup(link: AdminLink, name: string): Promise<GroupReport> {
  const group = (await link.groups()).find((one) => one.name === name);
  if (group !== undefined) return group;
  const advice = '"bellwether groups list" shows the groups';
  throw new UserError(`${link.name}: there is no group ${JSON.stringify(name)}; ${advice}`);
}
