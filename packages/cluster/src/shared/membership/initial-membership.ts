import type { Membership } from '@bellwether/raft';
import type { ConsensusMember } from '../consensus-options.ts';
import { encodeMembers } from './members-codec.ts';
import type { Member } from './members.ts';

/** A joining node knows no members until it receives the log. */
const NO_MEMBERS: Membership = { voters: [], votersOutgoing: [], learners: [] };

/** Fills in a member's defaults. */
export function memberOf({ id, host, port, role, priority, note, zone }: ConsensusMember): Member {
  const member = {
    id,
    host,
    port,
    role: role ?? 'voter',
    priority: priority ?? 1,
    note: note ?? '',
  };
  return zone === undefined ? member : { ...member, zone };
}

/** The membership with which a cluster bootstraps; empty for a joining node. */
export function initialMembershipOf(
  settings: readonly ConsensusMember[],
  start: 'founds' | 'joins',
): Membership {
  if (start === 'joins') return NO_MEMBERS;
  const members = settings.map(memberOf).sort((a, b) => a.id - b.id);
  const idsOf = (role: Member['role']): number[] =>
    members.filter((member) => member.role === role).map(({ id }) => id);
  const context = encodeMembers({ version: 0, timeMs: 0, changeId: '', members, leaving: [] });
  return { voters: idsOf('voter'), votersOutgoing: [], learners: idsOf('learner'), context };
}
