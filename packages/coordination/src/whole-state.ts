import { Permission, type Identity } from '@bellwether/protocol';
import { permits } from './acl-rules.ts';
import type { AclList } from './acl-table.ts';
import type { Coordinator } from './coordinator.ts';
import { FrozenState } from './frozen-state.ts';
import type { ImportedState } from './imported-state.ts';
import { CONFIG_PATH } from './path.ts';
import type { Replacement } from './replacement.ts';
import type { ZnodeView } from './znode.ts';

/*
 * What servers and tools ask of a coordinator's state as a whole. They are no members of it: a program that has put
 * an object of its own in a coordinator's place would lack them.
 */

/** By what the session that its client calls so goes here; undefined unless ZooKeeper made it. */
export function adoptedSession(coordinator: Coordinator, clientId: bigint): number | undefined {
  return coordinator['tree'].adopted.idOf(clientId);
}

/** Counts the ephemeral znodes of all sessions. */
export function ephemeralCount(coordinator: Coordinator): number {
  return coordinator['tree'].ephemeralCount;
}

/** Parents and children in no order. */
export function allZnodes(coordinator: Coordinator): Iterable<ZnodeView> {
  const { znodes } = coordinator['tree'];
  return { [Symbol.iterator]: () => znodes.values() };
}

/** Begins with a state that came from elsewhere, as if `index` had made it. */
export function beginWith(coordinator: Coordinator, state: ImportedState, index: number): void {
  coordinator['install'](state);
  coordinator['appliedIndex'] = index;
}

/** What clients know the newest entry by: its index, until a backup is restored into the running cluster. */
export function lastZxid(coordinator: Coordinator): number {
  return coordinator['appliedIndex'] + coordinator['tree'].zxidLead;
}

/** Whether the state can be looked at: it can't while it comes from a snapshot. */
export function isWhole(coordinator: Coordinator): boolean {
  return coordinator['restore'] === undefined;
}

/** Keeps the state, which is whole, readable as it is now. Release it. */
export function freeze(coordinator: Coordinator): FrozenState {
  return new FrozenState(coordinator['tree'], coordinator.sessions.values(), lastZxid(coordinator));
}

/** The tree that is to take the place of this one, as far as it has come. */
export function replacementOf(coordinator: Coordinator): Pick<Replacement, 'id' | 'onStep'> {
  return coordinator['replacement'];
}

/** Whether a caller has each of the five permissions on the root. */
export function ownsRoot(coordinator: Coordinator, list: readonly Identity[]): boolean {
  const acl = coordinator['tree'].get('/')?.acl;
  return acl !== undefined && grantsAll(acl, list);
}

/** Whether a caller may delete the znode at `path`, which the ACL of its parent decides. */
export function mayDelete(
  coordinator: Coordinator,
  path: string,
  list: readonly Identity[],
): boolean {
  const parent = coordinator['tree'].get(path.slice(0, path.lastIndexOf('/')) || '/');
  return parent !== undefined && permits(parent.acl, Permission.delete, { list });
}

/** Counts the znodes whose data, children or password hashes are hidden from a caller. */
export function countUnreadable(coordinator: Coordinator, list: readonly Identity[]): number {
  return countZnodes(coordinator, (acl) => {
    const hasHashes = acl.acls.some(({ scheme }) => scheme === 'digest');
    if (hasHashes && !permits(acl, Permission.admin, { list })) return true;
    return !permits(acl, Permission.read, { list });
  });
}

/** Counts the znodes on which a caller lacks a permission, except the list of members. */
export function countUnowned(coordinator: Coordinator, list: readonly Identity[]): number {
  const isUnowned = (acl: AclList): boolean => !grantsAll(acl, list);
  const members = coordinator['tree'].get(CONFIG_PATH)?.acl;
  return countZnodes(coordinator, isUnowned) - (members && isUnowned(members) ? 1 : 0);
}

/** Visits each distinct ACL once, however many znodes share it. */
function countZnodes(coordinator: Coordinator, isCounted: (acl: AclList) => boolean): number {
  const { acls } = coordinator['tree'];
  return acls.lists().reduce((sum, acl) => sum + (isCounted(acl) ? acls.znodeCount(acl) : 0), 0);
}

function grantsAll(acl: AclList, list: readonly Identity[]): boolean {
  const { read, write, create, delete: remove, admin } = Permission;
  return [read, write, create, remove, admin].every((one) => permits(acl, one, { list }));
}
