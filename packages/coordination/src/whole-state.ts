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
 * Queries over a coordinator's whole state, for servers and tools. They are functions rather than
 * methods, because a program that substitutes its own object for a coordinator would lack them.
 */

/** Maps a client's 64-bit session id to the internal id; undefined unless it was imported. */
export function adoptedSession(coordinator: Coordinator, clientId: bigint): number | undefined {
  return coordinator['tree'].adopted.idOf(clientId);
}

/** Counts the ephemeral znodes of all sessions. */
export function ephemeralCount(coordinator: Coordinator): number {
  return coordinator['tree'].ephemeralCount;
}

export function ephemeralCountOf(coordinator: Coordinator, sessionId: number): number {
  return coordinator['tree'].ephemeralCountOf(sessionId);
}

/** Yields all ephemerals without visiting other znodes. Commands may be applied meanwhile. */
export function allEphemerals(coordinator: Coordinator): Iterable<ZnodeView> {
  return coordinator['tree'].allEphemerals();
}

/** Returns the internal id of the session that owns the ephemeral at `path`. */
export function ownerOf(coordinator: Coordinator, path: string): number | undefined {
  const kind = coordinator['tree'].get(path)?.kind ?? 0;
  return kind > 0 ? kind : undefined;
}

/** Returns a znode regardless of its ACL. */
export function znodeAt(coordinator: Coordinator, path: string): ZnodeView | undefined {
  return coordinator['tree'].get(path);
}

/** Returns all znodes in no particular order. */
export function allZnodes(coordinator: Coordinator): Iterable<ZnodeView> {
  const { znodes } = coordinator['tree'];
  return { [Symbol.iterator]: () => znodes.values() };
}

/** Installs an imported state as the state at `index`. */
export function beginWith(coordinator: Coordinator, state: ImportedState, index: number): void {
  coordinator['install'](state);
  coordinator['appliedIndex'] = index;
}

/** Returns the zxid of the last entry. It equals the index until a backup is restored online. */
export function lastZxid(coordinator: Coordinator): number {
  return coordinator['appliedIndex'] + coordinator['tree'].zxidLead;
}

/** Returns false while the state is being restored from a snapshot. */
export function isComplete(coordinator: Coordinator): boolean {
  return coordinator['restore'] === undefined;
}

/** Returns a frozen view of the complete state. The caller must release it. */
export function freeze(coordinator: Coordinator): FrozenState {
  return new FrozenState(coordinator['tree'], coordinator.sessions.values(), lastZxid(coordinator));
}

/** Returns the coordinator's staged replacement tree. */
export function replacementOf(coordinator: Coordinator): Pick<Replacement, 'id' | 'onStep'> {
  return coordinator['replacement'];
}

/** Returns true if the caller has all five permissions on the root. */
export function ownsRoot(coordinator: Coordinator, list: readonly Identity[]): boolean {
  const acl = coordinator['tree'].get('/')?.acl;
  return acl !== undefined && grantsAll(acl, list);
}

/** Returns true if the parent's ACL allows the caller to delete the znode at `path`. */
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

/** Counts the znodes, other than /zookeeper/config, on which a caller lacks a permission. */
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
