import { assert } from './assert.ts';
import { AdoptedSessions } from './adopted-sessions.ts';
import { StateDigest, type DigestValue } from './digest.ts';
import type { AclList, AclTable } from './acl-table.ts';
import { COST } from './memory-costs.ts';
import { CONFIG_PATH, SYSTEM_PATHS } from './path.ts';
import { Quotas } from './quotas.ts';
import type { ZnodeId } from './store/layout.ts';
import { ZnodeStore } from './store/znode-store.ts';
import { restoreZnode, saveZnode, type Undo } from './undo-log.ts';
import type { Znode } from './znode.ts';
import { PERSISTENT, type ZnodeKind } from './znode-kind.ts';

/** Notified before a znode is changed or deleted. */
export interface ChangeObserver {
  beforeChange(znode: Znode): void;
}

const NO_BYTES = new Uint8Array(0);

/** Returns true for a path that can never be deleted. */
export function isSystemPath(path: string): boolean {
  return SYSTEM_PATHS.has(path);
}

/**
 * The znode tree: an index by path, and links from parents to children. It does no validation; the
 * operations do that. Changes within a transaction can be rolled back.
 */
export class Tree {
  readonly znodes: ZnodeStore;
  readonly acls: AclTable;
  /** Imported sessions, whose ephemerals have a 64-bit owner. */
  readonly adopted = new AdoptedSessions();
  /** Stamped on new znodes, so that a snapshot in progress skips them. */
  snapshotNumber = 0;
  /** The snapshot in progress. */
  observer: ChangeObserver | undefined = undefined;
  /** The backups in progress. */
  frozen: readonly ChangeObserver[] = [];
  /**
   * Offset of zxids from log indexes. A tree restored from a backup has the zxids of another log.
   */
  zxidLead = 0;
  readonly quotas = new Quotas(this);
  /** Covers all linked znodes, and the sessions that the tree's owner adds. */
  readonly digest = new StateDigest();
  /** Containers and TTL znodes, in order of creation. */
  readonly expirable = new Set<ZnodeId>();
  private readonly ephemerals = new Map<number, Set<ZnodeId>>();
  private dataSizeNow = 0;
  private ephemeralCountNow = 0;
  private undos: Undo[] | undefined = undefined;
  /** The digest to restore on rollback. */
  private digestBefore: DigestValue = this.digest;

  /** @param znodes the initial, unlinked znodes; call `linkAll` to make a tree of them */
  constructor(znodes = new ZnodeStore()) {
    this.znodes = znodes;
    this.acls = znodes.acls;
  }

  /** As in ZooKeeper, '' also refers to the root. */
  get(path: string): Znode | undefined {
    return this.znodes.get(path === '' ? '/' : path);
  }

  /** ZooKeeper's approximate data size: characters of paths plus bytes of data. */
  get dataSize(): number {
    return this.dataSizeNow;
  }

  get ephemeralCount(): number {
    return this.ephemeralCountNow;
  }

  /** The estimated memory on the JavaScript heap. */
  get heapBytes(): number {
    return this.znodes.heapBytes + (this.ephemeralCountNow + this.expirable.size) * COST.setEntry;
  }

  ephemeralsOf(sessionId: number): Znode[] {
    return [...(this.ephemerals.get(sessionId) ?? [])].map((id) => this.znodes.at(id));
  }

  ephemeralCountOf(sessionId: number): number {
    return this.ephemerals.get(sessionId)?.size ?? 0;
  }

  /** Commands may be applied between two steps. A znode is valid only until the next one. */
  *allEphemerals(): Generator<Znode, void> {
    for (const owned of this.ephemerals.values()) yield* this.znodes.each(owned);
  }

  /** Counts a znode's descendants, in linear time except for the root. */
  countBelow(znode: Znode): number {
    if (znode.path === '/') return this.znodes.size - 1;
    let count = 0;
    for (const { numChildren } of this.znodes.subtree(znode)) count += numChildren;
    return count;
  }

  /** Adds any missing system znodes, without counting that as a change. */
  addSystemZnodes(): void {
    for (const path of SYSTEM_PATHS) {
      if (this.get(path) !== undefined) continue;
      const isConfig = path === CONFIG_PATH;
      const acl = this.acls.reuse(isConfig ? this.acls.readOnly : this.acls.open);
      const znode = this.newZnode(path, acl, 0, 0, PERSISTENT);
      this.znodes.data.put(znode, NO_BYTES);
      if (isConfig) znode.aversion = -1;
      this.insert(znode);
      if (path !== '/') this.link(this.parentOf(znode), znode);
    }
  }

  /** `acl` is already acquired; `data` is copied. */
  create(
    path: string,
    parent: Znode,
    data: Uint8Array | null,
    acl: AclList,
    kind: ZnodeKind,
    zxid: number,
    timeMs: number,
  ): Znode {
    this.beforeChange(parent);
    this.digest.subtractStat(parent);
    parent.onChildCreated(zxid);
    this.digest.addStat(parent);
    const znode = this.newZnode(path, acl, zxid, timeMs, kind);
    this.znodes.data.put(znode, data);
    this.undos?.push({ kind: 'created', znode });
    this.insert(znode);
    this.link(parent, znode);
    this.quotas.onCreated(znode);
    return znode;
  }

  /** Allocates a znode that is not yet indexed or linked. */
  private newZnode(
    path: string,
    acl: AclList,
    zxid: number,
    timeMs: number,
    kind: ZnodeKind,
  ): Znode {
    const znode = this.znodes.make(this.znodes.key.of(path), acl, zxid, timeMs);
    znode.snapshotNumber = this.snapshotNumber;
    this.setKind(znode, kind);
    return znode;
  }

  private setKind(znode: Znode, kind: ZnodeKind): void {
    if (kind === PERSISTENT) return;
    znode.kind = kind;
    const owner = this.adopted.ownerOf(kind);
    if (owner !== undefined) this.znodes.adoptedOwners.set(znode.id, owner);
  }

  /** `znode` may not be used afterwards. */
  delete(znode: Znode, parent: Znode, zxid: number): void {
    assert(znode.numChildren === 0, 'a deleted znode has no children');
    this.beforeChange(parent);
    this.digest.subtractStat(parent);
    this.remove(znode, parent);
    parent.pzxid = zxid;
    this.digest.addStat(parent);
    if (!this.quotas.isEmpty) this.quotas.onChanged(znode.path, -znode.dataLength, -1);
    if (this.undos === undefined) this.znodes.release(znode);
    else this.undos.push({ kind: 'deleted', znode });
  }

  /** Copies `data`. */
  setData(
    znode: Znode,
    data: Uint8Array | null,
    version: number,
    zxid: number,
    timeMs: number,
  ): void {
    const grownBytes = (data === null ? 0 : data.length) - znode.dataLength;
    this.replaceData(znode, data);
    this.digest.subtractStat(znode);
    znode.setModified(version, zxid, timeMs);
    this.digest.addStat(znode);
    if (!this.quotas.isEmpty) this.quotas.onChanged(znode.path, grownBytes, 0);
  }

  /**
   * Replaces the data with a copy of `data`, leaving the Stat unchanged. Outside a transaction it
   * is overwritten in place if it fits.
   */
  replaceData(znode: Znode, data: Uint8Array | null): void {
    this.beforeChange(znode);
    this.dataSizeNow += (data === null ? 0 : data.length) - znode.dataLength;
    this.digest.subtractData(znode);
    this.placeData(znode, data);
    this.digest.addData(znode);
  }

  private placeData(znode: Znode, data: Uint8Array | null): void {
    if (this.undos === undefined) return this.znodes.data.replace(znode, data);
    const { dataSlot, dataCode } = znode;
    this.undos.push({ kind: 'moved', znode, from: { dataSlot, dataCode } });
    this.znodes.data.put(znode, data);
  }

  /** `acl` is already acquired. */
  setAcl(znode: Znode, acl: AclList, aversion: number): void {
    assert(this.undos === undefined, 'setACL is not part of transactions');
    this.beforeChange(znode);
    this.digest.subtractStat(znode);
    this.acls.release(znode.acl);
    znode.acl = acl;
    znode.aversion = aversion;
    this.digest.addStat(znode);
  }

  /** Begins a transaction. */
  begin(): void {
    assert(this.undos === undefined, 'one transaction at a time');
    this.undos = [];
    this.digestBefore = { a: this.digest.a, b: this.digest.b };
  }

  commit(): void {
    assert(this.undos !== undefined, 'a transaction is open');
    for (const undo of this.undos) {
      if (undo.kind === 'deleted') this.znodes.release(undo.znode);
      else if (undo.kind === 'moved') this.znodes.data.free(undo.from);
    }
    this.undos = undefined;
  }

  /** Undoes the transaction's changes in reverse order. */
  rollback(): void {
    assert(this.undos !== undefined, 'a transaction is open');
    const undos = this.undos;
    this.undos = undefined;
    for (let i = undos.length - 1; i >= 0; i--) this.undo(undos[i]!);
    this.digest.set(this.digestBefore);
  }

  private undo(undo: Undo): void {
    switch (undo.kind) {
      case 'created':
        this.remove(undo.znode, this.parentOf(undo.znode));
        this.znodes.release(undo.znode);
        return;
      case 'deleted':
        this.insert(undo.znode);
        this.link(this.parentOf(undo.znode), undo.znode);
        return;
      case 'moved':
        this.dataSizeNow += this.znodes.data.lengthAt(undo.from) - undo.znode.dataLength;
        this.znodes.data.free(undo.znode);
        undo.znode.dataSlot = undo.from.dataSlot;
        undo.znode.dataCode = undo.from.dataCode;
        return;
      case 'changed':
        restoreZnode(undo.znode, undo.saved);
        return;
      default:
        undo satisfies never;
    }
  }

  /** Registers a znode from a snapshot. The caller must link and index it. */
  restore(znode: Znode, kind: ZnodeKind): void {
    this.setKind(znode, kind);
    this.register(znode);
  }

  /** Links a znode to its parent. Returns the parent, or undefined if it is missing. */
  adopt(orphan: Znode): Znode | undefined {
    const parent = this.get(parentPathOf(orphan.path));
    if (parent !== undefined) this.link(parent, orphan);
    return parent;
  }

  /** Links and registers the initial znodes. Returns those without a parent. */
  linkAll(): readonly Znode[] {
    const orphans: Znode[] = [];
    for (const znode of this.znodes.values()) {
      this.register(znode);
      if (znode.path !== '/' && this.adopt(znode) === undefined) orphans.push(znode);
    }
    return orphans;
  }

  /** Must not be called for the root. */
  parentOf(znode: Znode): Znode {
    const parent = this.get(parentPathOf(znode.path));
    assert(parent !== undefined, 'every znode but the root has a parent');
    return parent;
  }

  private beforeChange(znode: Znode): void {
    this.observer?.beforeChange(znode);
    for (const state of this.frozen) state.beforeChange(znode);
    this.undos?.push({ kind: 'changed', znode, saved: saveZnode(znode) });
  }

  private insert(znode: Znode): void {
    this.znodes.list(znode);
    this.register(znode);
  }

  /** Adds a znode to the size, digest, quota and ownership records. */
  private register(znode: Znode): void {
    this.dataSizeNow += (znode.bytesOfPath || znode.path.length) + znode.dataLength;
    this.digest.add(znode);
    this.quotas.onInserted(znode);
    if (znode.kind === PERSISTENT) return;
    if (znode.kind < 0) return void this.expirable.add(znode.id);
    this.ephemeralCountNow++;
    const owned = this.ephemerals.get(znode.kind);
    if (owned !== undefined) owned.add(znode.id);
    else this.ephemerals.set(znode.kind, new Set([znode.id]));
  }

  private remove(znode: Znode, parent: Znode): void {
    this.observer?.beforeChange(znode);
    for (const state of this.frozen) state.beforeChange(znode);
    this.znodes.childLists.beforeRemoval(parent, znode);
    this.znodes.unlist(znode);
    this.znodes.links.remove(parent, znode.id);
    this.dataSizeNow -= znode.path.length + znode.dataLength;
    this.digest.subtract(znode);
    this.quotas.onRemoved(znode);
    if (znode.kind === PERSISTENT) return;
    if (znode.kind < 0) return void this.expirable.delete(znode.id);
    this.ephemeralCountNow--;
    const owned = this.ephemerals.get(znode.kind);
    owned?.delete(znode.id);
    if (owned?.size === 0) this.ephemerals.delete(znode.kind);
  }

  private link(parent: Znode, child: Znode): void {
    this.znodes.links.add(parent, child.id);
  }
}

const parentPathOf = (path: string): string => path.slice(0, path.lastIndexOf('/'));
