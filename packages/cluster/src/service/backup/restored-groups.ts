/*
 * A restored or recovered catalogue has no initial members, since the new cluster's may differ.
 * Each node proposes the current members, and the first proposal for a group wins. A group of an
 * application instead starts alone, on the first replica that opens it and has its snapshot.
 */
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { CatalogueCommand, GroupRecord } from '../groups/catalogue.ts';
import { foundersAmong } from '../groups/group-plans.ts';
import type { Member } from '../../shared/membership/members.ts';
import { GROUPS_FOLDER } from './initial-directory.ts';

export const hasFounders = ({ founders }: GroupRecord): boolean => founders.length > 0;

/** The group stays on its nodes if the cluster has all of them, and a voter among them. */
function nodesAmong(
  nodes: GroupRecord['nodes'],
  members: readonly Pick<Member, 'id' | 'role'>[],
): GroupRecord['nodes'] {
  const present = members.filter(({ id }) => nodes?.includes(id));
  const fits = present.length === nodes?.length && present.some(({ role }) => role === 'voter');
  return fits ? nodes : undefined;
}

export function bootstrapCommand(
  group: GroupRecord,
  members: readonly Member[],
  membersOf: (group: GroupRecord, members: readonly Member[]) => readonly Member[],
): CatalogueCommand {
  const nodes = nodesAmong(group.nodes, members);
  const founders = foundersAmong(membersOf({ ...group, nodes }, members));
  return { type: 'found', name: group.name, id: group.id, nodes, founders };
}

/** A node without a restored group's snapshot would bootstrap it empty, so it must join instead. */
export function mayBootstrap({ id, isRestored }: GroupRecord, dataDirectory: string): boolean {
  if (isRestored !== true) return true;
  const directory = join(dataDirectory, GROUPS_FOLDER, String(id));
  return (
    existsSync(directory) && readdirSync(directory).some((name) => /\.(state|snap)$/.test(name))
  );
}
