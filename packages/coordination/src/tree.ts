import { assert } from './assert.ts';
import { AdoptedSessions } from './adopted-sessions.ts';
import { StateDigest, type DigestValue } from './digest.ts';
import type { AclList, AclTable } from './acl-table.ts';
import { CONFIG_PATH, SYSTEM_PATHS } from './path.ts';
import { Quotas } from './quotas.ts';
import type { ZnodeId } from './store/layout.ts';
import { ZnodeStore } from './store/znode-store.ts';
import { putBack, saveZnode, type Undo } from './undo-log.ts';
import type { Znode } from './znode.ts';
import { PERSISTENT, type ZnodeKind } from './znode-kind.ts';

/** Told of every znode that is about to change or to go, before it does. */
export interface ChangeObserver {
  beforeChange(znode: Znode): void;
}

const NO_BYTES = new Uint8Array(0);

/** Whether the path is one that may never be deleted. */
export function isSystemPath(path: string): boolean {
  return SYSTEM_PATHS.has(path);
}

/**
 * The znodes: an index by path, and links from parents to children. It only does what it is told;
 * whether that is allowed is decided by the operations. While a transaction is open, everything
 * can be undone.
 */
export class Tree {
  readonly znodes: ZnodeStore;
  readonly acls: AclTable;
  /** Sessions whose ephemerals have an owner of 64 bits. */
  readonly adopted = new AdoptedSessions();
  /** Stamped on new znodes, so that a snapshot that is under way passes over them. */
  snapshotNumber = 0;
  /** The snapshot that is under way. */
  observer: ChangeObserver | undefined = undefined;
  /** The backup that is under way. */
  frozen: ChangeObserver | undefined = undefined;
  /** By how much zxids are ahead of log indexes: a tree that came from a backup has zxids of another log. */
  zxidLead = 0;
  readonly quotas = new Quotas(this);
  /** Covers all znodes that are linked, and what the owner of the tree adds. */
  readonly digest = new StateDigest();
  /** Containers and TTL nodes: what goes by itself, in the order of creation. */
  readonly mortals = new Set<ZnodeId>();
  private readonly ephemerals = new Map<number, Set<ZnodeId>>();
  private dataSizeNow = 0;
  private undos: Undo[] | undefined = undefined;
  /** What a transaction that is undone goes back to. */
  private digestBefore: DigestValue = this.digest;

  /** @param znodes what it begins with, not linked yet: `settle` makes a tree of them */
  constructor(znodes = new ZnodeStore()) {
    this.znodes = znodes;
    this.acls = znodes.acls;
  }

  /** The znode; the root also answers to '', as in ZooKeeper. */
  get(path: string): Znode | undefined {
    return this.znodes.get(path === '' ? '/' : path);
  }

  /** What ZooKeeper calls its approximate data size: characters of paths and bytes of data. */
  get dataSize(): number {
    return this.dataSizeNow;
  }

  get ephemeralCount(): number {
    let count = 0;
    for (const owned of this.ephemerals.values()) count += owned.size;
    return count;
  }

  ephemeralsOf(sessionId: number): Znode[] {
    return [...(this.ephemerals.get(sessionId) ?? [])].map((id) => this.znodes.at(id));
  }

  /** How many znodes are below this one; takes as long as there are, but for the root. */
  countBelow(znode: Znode): number {
    if (znode.path === '/') return this.znodes.size - 1;
    let count = 0;
    for (const { numChildren } of this.znodes.subtree(znode)) count += numChildren;
    return count;
  }

  /** Adds what every ZooKeeper has from the beginning and this has not, without counting it as a change. */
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

  /** A znode that stands nowhere yet. */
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
    assert(znode.numChildren === 0, 'a znode that goes has no children');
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
   * Copies `data`, and leaves everything else as it is. Without a transaction, it is overwritten
   * where it is if it fits.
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

  /** From here on everything can be undone. */
  begin(): void {
    assert(this.undos === undefined, 'one transaction at a time');
    this.undos = [];
    this.digestBefore = { a: this.digest.a, b: this.digest.b };
  }

  /** Keeps what the transaction did. */
  commit(): void {
    assert(this.undos !== undefined, 'a transaction is open');
    for (const undo of this.undos) {
      if (undo.kind === 'deleted') this.znodes.release(undo.znode);
      else if (undo.kind === 'moved') this.znodes.data.free(undo.from);
    }
    this.undos = undefined;
  }

  /** Undoes what the transaction did, newest first. */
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
        putBack(undo.znode, undo.saved);
        return;
      default:
        undo satisfies never;
    }
  }

  /** Counts a znode of a snapshot; whoever reads that links it and puts it into the index. */
  restore(znode: Znode, kind: ZnodeKind): void {
    this.setKind(znode, kind);
    this.register(znode);
  }

  /** Links a znode to its parent, and returns that; undefined when it isn't there. */
  adopt(orphan: Znode): Znode | undefined {
    const parent = this.get(parentPathOf(orphan.path));
    if (parent !== undefined) this.link(parent, orphan);
    return parent;
  }

  /** Links and counts all that the tree began with; returns those that have no parent. */
  settle(): readonly Znode[] {
    const orphans: Znode[] = [];
    for (const znode of this.znodes.values()) {
      this.register(znode);
      if (znode.path !== '/' && this.adopt(znode) === undefined) orphans.push(znode);
    }
    return orphans;
  }

  /** Any znode but the root has a parent. */
  parentOf(znode: Znode): Znode {
    const parent = this.get(parentPathOf(znode.path));
    assert(parent !== undefined, 'every znode but the root has a parent');
    return parent;
  }

  private beforeChange(znode: Znode): void {
    this.observer?.beforeChange(znode);
    this.frozen?.beforeChange(znode);
    this.undos?.push({ kind: 'changed', znode, saved: saveZnode(znode) });
  }

  private insert(znode: Znode): void {
    this.znodes.list(znode);
    this.register(znode);
  }

  /** Counts a znode that has come. */
  private register(znode: Znode): void {
    this.dataSizeNow += (znode.bytesOfPath || znode.path.length) + znode.dataLength;
    this.digest.add(znode);
    this.quotas.onInserted(znode);
    if (znode.kind === PERSISTENT) return;
    if (znode.kind < 0) return void this.mortals.add(znode.id);
    const owned = this.ephemerals.get(znode.kind);
    if (owned !== undefined) owned.add(znode.id);
    else this.ephemerals.set(znode.kind, new Set([znode.id]));
  }

  private remove(znode: Znode, parent: Znode): void {
    this.observer?.beforeChange(znode);
    this.frozen?.beforeChange(znode);
    this.znodes.childLists.beforeRemoval(parent, znode);
    this.znodes.unlist(znode);
    this.znodes.links.remove(parent, znode.id);
    this.dataSizeNow -= znode.path.length + znode.dataLength;
    this.digest.subtract(znode);
    this.quotas.onRemoved(znode);
    if (znode.kind === PERSISTENT) return;
    if (znode.kind < 0) return void this.mortals.delete(znode.id);
    const owned = this.ephemerals.get(znode.kind);
    owned?.delete(znode.id);
    if (owned?.size === 0) this.ephemerals.delete(znode.kind);
  }

  private link(parent: Znode, child: Znode): void {
    this.znodes.links.add(parent, child.id);
  }
}

const parentPathOf = (path: string): string => path.slice(0, path.lastIndexOf('/'));
