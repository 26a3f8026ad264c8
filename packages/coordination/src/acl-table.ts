import { OPEN_ACL, READ_ACL, type Acl } from '@bellwether/protocol';
import { assert } from './assert.ts';
import { hashOfAcl } from './digest.ts';
import { aclListCost } from './memory-costs.ts';

/** A list of ACLs that any number of znodes share. */
export interface AclList {
  /** Identifies the list in this node's memory and snapshots while it is in use. */
  readonly id: number;
  readonly acls: readonly Acl[];
  /** The permission bits of world:anyone. */
  readonly worldPerms: number;
  /** A hash of the contents, for the digest. */
  readonly hash: number;
}

interface Shared {
  readonly key: string;
  readonly list: AclList;
  /** Reference count; the list is freed at 0. */
  uses: number;
}

/** Interns ACL lists, since a million znodes typically share a handful. */
export class AclTable {
  /** The estimated memory of all lists. */
  bytes = 0;
  private readonly byKey = new Map<string, Shared>();
  private readonly byId: (Shared | undefined)[] = [];
  private readonly freeIds: number[] = [];
  /** Grants everything to everyone. Never freed. */
  readonly open: AclList = this.acquire(OPEN_ACL);
  /** Grants read access to everyone. Never freed. */
  readonly readOnly: AclList = this.acquire(READ_ACL);

  /** Returns the interned list with these contents, and increments its reference count. */
  acquire(acls: readonly Acl[]): AclList {
    if (acls === OPEN_ACL && this.open !== undefined) return this.reuse(this.open);
    const key = keyOf(acls);
    const shared = this.byKey.get(key) ?? this.add(key, acls);
    shared.uses++;
    return shared.list;
  }

  has(acls: readonly Acl[]): boolean {
    return acls === OPEN_ACL || this.byKey.has(keyOf(acls));
  }

  /** Increments a list's reference count. */
  reuse(list: AclList): AclList {
    this.shared(list).uses++;
    return list;
  }

  /** Decrements a list's reference count. */
  release(list: AclList): void {
    const shared = this.shared(list);
    assert(shared.uses > 0, 'a released ACL is in use');
    shared.uses--;
    if (shared.uses > 0) return;
    this.byId[list.id] = undefined;
    this.freeIds.push(list.id);
    this.byKey.delete(shared.key);
    this.bytes -= aclListCost(list.acls);
  }

  /** Returns the list with this id, which must be in use. */
  at(id: number): AclList {
    return this.byId[id]!.list;
  }

  lists(): AclList[] {
    return [...this.byKey.values()].map((shared) => shared.list);
  }

  znodeCount(list: AclList): number {
    const isPinned = list === this.open || list === this.readOnly;
    return this.shared(list).uses - (isPinned ? 1 : 0);
  }

  private shared(list: AclList): Shared {
    const shared = this.byId[list.id];
    assert(shared !== undefined && shared.list === list, 'the ACL list belongs to this table');
    return shared;
  }

  private add(key: string, acls: readonly Acl[]): Shared {
    const hash = hashOfAcl(key);
    const id = this.freeIds.pop() ?? this.byId.length;
    const list = { id, acls, worldPerms: worldPerms(acls), hash };
    const shared = { key, list, uses: 0 };
    this.byKey.set(key, shared);
    this.byId[id] = shared;
    this.bytes += aclListCost(acls);
    return shared;
  }
}

function keyOf(acls: readonly Acl[]): string {
  return JSON.stringify(acls.map(({ perms, scheme, id }) => [perms, scheme, id]));
}

function worldPerms(acls: readonly Acl[]): number {
  let perms = 0;
  for (const acl of acls) {
    if (acl.scheme === 'world' && acl.id === 'anyone') perms |= acl.perms;
  }
  return perms;
}
