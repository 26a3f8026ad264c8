import type { NodeId } from '@bellwether/raft';
import type { Member, Members } from './members.ts';

/** A change that names only the members that it affects. */
export interface MembersEdit {
  /** New members, and members with new settings. */
  readonly joining?: readonly Member[];
  readonly leaving?: readonly NodeId[];
}

/** The target membership, and how far it has been reached. */
export interface MembersState extends Pick<Members, 'members' | 'leaving'> {
  /** The nodes that vote at present. */
  readonly voters: readonly NodeId[];
}

/**
 * Applies an edit to the target membership.
 *
 * An edit that both gives and takes votes is a replacement, which the new voters record in
 * `replaces`. If one of them is withdrawn before it votes, the old voters stay, unless the edit has
 * another successor for them or names them itself.
 */
export function editedMembers(state: MembersState, edit: MembersEdit): Member[] {
  const { members, voters } = state;
  const { joining = [], leaving = [] } = edit;
  const named = new Set([...leaving, ...joining.map(({ id }) => id)]);
  const edited = [...members.filter(({ id }) => !named.has(id)), ...joining];
  const [before, after] = [votersAmong(members), votersAmong(edited)];
  const votes = (id: NodeId): boolean => voters.includes(id);
  const awaiting = (successor: NodeId): NodeId[] => {
    const { replaces = [] } = members.find(({ id }) => id === successor) ?? {};
    return replaces.filter((id) => votes(id) && !after.includes(id));
  };
  const isUnnamed = (id: NodeId): boolean => !named.has(id);

  const dropped = before.filter((id) => !after.includes(id));
  const successors = votersAmong(joining).filter((id) => !votes(id));
  const unreplaced = dropped
    .filter((id) => !votes(id))
    .flatMap(awaiting)
    .filter(isUnnamed);
  const kept = successors.length === 0 ? unreplaced : [];
  const replacedBy = (id: NodeId): readonly NodeId[] => {
    if (votes(id) || !after.includes(id)) return [];
    if (isUnnamed(id)) return awaiting(id).filter((old) => isUnnamed(old) && !kept.includes(old));
    return [...new Set([...awaiting(id), ...dropped.filter(votes), ...unreplaced])];
  };

  const returning = state.leaving.filter(({ id }) => kept.includes(id));
  return [...edited, ...returning].map((given) => {
    const { replaces: _, ...member } = given;
    if (kept.includes(member.id)) return { ...member, role: 'voter' };
    const replaces = replacedBy(member.id);
    return replaces.length === 0 ? member : { ...member, replaces };
  });
}

const votersAmong = (members: readonly Member[]): NodeId[] =>
  members.filter(({ role }) => role === 'voter').map(({ id }) => id);
