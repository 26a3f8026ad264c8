import { isContainer, ttlOf, type Acl, type OwnerWords } from '@bellwether/protocol';
import type { AclList } from './acl-table.ts';
import { ZNODES_MAX } from './limits.ts';
import { CONFIG_PATH } from './path.ts';
import { Session } from './session.ts';
import { SnapshotError } from './snapshot-error.ts';
import { ZnodeStore } from './store/znode-store.ts';
import { childrenCreatedOf, storedOwner, storeZnode, type StoredZnode } from './stored-znode.ts';
import { Tree } from './tree.ts';
import { kindOfOwner } from './znode-kind.ts';
import type { Znode, ZnodeView } from './znode.ts';

/** A session that goes on here, with the id and the password that its client has. */
export interface ImportedSession {
  readonly clientId: bigint;
  readonly timeoutMs: number;
  readonly passwd: Uint8Array;
}

/** In place of the ids that the sessions get in the end. */
const SOME_SESSION = 1;

/**
 * A state that is put together from somewhere else, znode by znode, in any order and over and over. Until `finish`
 * nobody is anybody's child, so it may pass through what no tree can be.
 */
export class ImportedState {
  readonly sessions = new Map<number, Session>();
  private readonly znodes = new ZnodeStore();
  /** The list that was used last, since neighbours mostly have the same; one use is its own. */
  private acls: readonly Acl[] | undefined;
  private list: AclList = this.znodes.acls.reuse(this.znodes.acls.open);
  private settled: Tree | undefined;

  /** What was made of it by `finish`. */
  get tree(): Tree {
    return (this.settled ??= new Tree(this.znodes));
  }

  /** All of them, parents and children in no order. */
  allZnodes(): Iterable<ZnodeView> {
    return { [Symbol.iterator]: () => this.znodes.values() };
  }

  /** Fills `into` with the znode at the path; false when there is none. Its data is good until the next `write`. */
  read(path: string, into: StoredZnode): boolean {
    const znode = this.znodes.get(path);
    if (znode === undefined) return false;
    storeZnode(znode, into);
    return true;
  }

  /** Puts the znode in place of the one that is there, or adds it. Throws SnapshotError when there are too many. */
  write(stored: StoredZnode): void {
    const there = this.znodes.get(stored.path);
    const isSame = there !== undefined && isSameZnode(there, stored);
    if (there !== undefined && !isSame) this.znodes.unlist(there);
    const znode = isSame ? there : this.add(stored);
    if (isSame && stored.acls !== there.acl.acls) {
      this.znodes.acls.release(there.acl);
      there.acl = this.aclOf(stored.acls);
    }
    znode.setModified(stored.version, stored.mzxid, stored.mtime);
    znode.pzxid = stored.pzxid;
    znode.childrenCreated = stored.cversion;
    znode.aversion = stored.aversion;
    if (!isSameMemory(znode.data, stored.data)) this.znodes.data.replace(znode, stored.data);
    // Last, since the data that was given may be its own.
    if (there !== undefined && !isSame) this.znodes.release(there);
  }

  remove(path: string): void {
    const znode = this.znodes.get(path);
    if (znode === undefined) return;
    this.znodes.unlist(znode);
    this.znodes.release(znode);
  }

  /**
   * All is there: makes a tree of it. Sessions get ids in the order of those that their clients know, so that equal
   * states become equal.
   *
   * @returns paths of the znodes that have no parent: it is no tree then
   */
  finish(sessions: readonly ImportedSession[]): readonly string[] {
    this.znodes.acls.release(this.list);
    // Who the members are is this cluster's own affair.
    this.remove(CONFIG_PATH);
    const { tree } = this;
    const ordered = [...sessions].sort((a, b) => (a.clientId < b.clientId ? -1 : 1));
    for (const [at, { clientId, timeoutMs, passwd }] of ordered.entries()) {
      const session = new Session(at + 1, passwd, timeoutMs, 0, clientId);
      this.sessions.set(session.id, session);
      tree.adopted.add(session);
      tree.digest.addSession(session);
    }
    for (const znode of this.znodes.values()) this.complete(znode);
    const orphans = tree.settle();
    if (orphans.length === 0) tree.addSystemZnodes();
    tree.quotas.takeStockOfAll();
    return orphans.map(({ path }) => path);
  }

  private add(stored: StoredZnode): Znode {
    const { znodes } = this;
    if (znodes.size >= ZNODES_MAX) {
      throw new SnapshotError('malformed', `there are more than ${ZNODES_MAX} znodes`);
    }
    const { path, czxid, ctime } = stored;
    const znode = znodes.make(znodes.key.of(path), this.aclOf(stored.acls), czxid, ctime);
    znode.kind = isEphemeral(stored) ? SOME_SESSION : kindOfOwner(stored);
    if (isEphemeral(stored)) znodes.adoptedOwners.set(znode.id, ownerOf(stored));
    znodes.list(znode);
    return znode;
  }

  private aclOf(acls: readonly Acl[]): AclList {
    const table = this.znodes.acls;
    if (acls !== this.acls) {
      const list = table.acquire(acls);
      table.release(this.list);
      this.list = list;
      this.acls = acls;
    }
    return table.reuse(this.list);
  }

  /** Gives an ephemeral the id that its session has by now. */
  private complete(znode: Znode): void {
    znode.childrenCreated = childrenCreatedOf(znode.childrenCreated);
    const owner = znode.adoptedOwner;
    if (owner === undefined) return;
    const id = this.tree.adopted.idOf(clientIdOf(owner));
    if (id === undefined)
      throw new SnapshotError('malformed', `${znode.path} has an unknown session`);
    znode.kind = id;
  }
}

function isEphemeral(owner: OwnerWords): boolean {
  if (owner.ephemeralOwnerHigh === 0 && owner.ephemeralOwnerLow === 0) return false;
  return !isContainer(owner) && ttlOf(owner) === 0;
}

function ownerOf({ ephemeralOwnerHigh, ephemeralOwnerLow }: OwnerWords): OwnerWords {
  return { ephemeralOwnerHigh, ephemeralOwnerLow };
}

function clientIdOf({ ephemeralOwnerHigh, ephemeralOwnerLow }: OwnerWords): bigint {
  return (BigInt(ephemeralOwnerHigh >>> 0) << 32n) | BigInt(ephemeralOwnerLow);
}

/** Whether the znode that is there has only changed, and was not made anew. */
function isSameZnode(znode: Znode, stored: StoredZnode): boolean {
  const { czxid, ctime } = stored;
  if (znode.czxid !== czxid || znode.ctime !== ctime) return false;
  const owner = storedOwner(znode);
  return (
    owner.ephemeralOwnerHigh === stored.ephemeralOwnerHigh &&
    owner.ephemeralOwnerLow === stored.ephemeralOwnerLow
  );
}

/** What was read is written back as it is, unless it was replaced. */
function isSameMemory(one: Uint8Array | null, other: Uint8Array | null): boolean {
  if (one === null || other === null) return one === other;
  return (
    one.buffer === other.buffer &&
    one.byteOffset === other.byteOffset &&
    one.length === other.length
  );
}
