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

/** An imported session, with the id and password that its client has. */
export interface ImportedSession {
  readonly clientId: bigint;
  readonly timeoutMs: number;
  readonly passwd: Uint8Array;
}

/** Placeholder owner until `finish` assigns the session ids. */
const PLACEHOLDER_SESSION = 1;

/**
 * Builds a state from an external source. Znodes may be written repeatedly and in any order: they
 * are not linked until `finish`, so intermediate states need not be valid trees.
 */
export class ImportedState {
  readonly sessions = new Map<number, Session>();
  private readonly znodes = new ZnodeStore();
  /** Caches the last ACL list, which neighbouring znodes usually share. Holds one reference. */
  private acls: readonly Acl[] | undefined;
  private list: AclList = this.znodes.acls.reuse(this.znodes.acls.open);
  private settled: Tree | undefined;

  /** The tree that `finish` completes. */
  get tree(): Tree {
    return (this.settled ??= new Tree(this.znodes));
  }

  /** Returns all znodes in no particular order. */
  allZnodes(): Iterable<ZnodeView> {
    return { [Symbol.iterator]: () => this.znodes.values() };
  }

  /**
   * Fills `into` with the znode at `path`, or returns false if there is none. Its data is valid
   * until the next `write`.
   */
  read(path: string, into: StoredZnode): boolean {
    const znode = this.znodes.get(path);
    if (znode === undefined) return false;
    storeZnode(znode, into);
    return true;
  }

  /** Adds or replaces a znode. Throws SnapshotError if there are too many. */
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
    // Release last, because `stored.data` may be a view of the old znode's data.
    if (there !== undefined && !isSame) this.znodes.release(there);
  }

  remove(path: string): void {
    const znode = this.znodes.get(path);
    if (znode === undefined) return;
    this.znodes.unlist(znode);
    this.znodes.release(znode);
  }

  /**
   * Links the znodes into a tree. Internal session ids follow the order of the clients' ids, so
   * that equal inputs give equal states.
   *
   * @returns the paths of znodes without a parent; if there are any, the tree is invalid
   */
  finish(sessions: readonly ImportedSession[]): readonly string[] {
    this.znodes.acls.release(this.list);
    // This cluster has its own membership.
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
    const orphans = tree.linkAll();
    if (orphans.length === 0) tree.addSystemZnodes();
    tree.quotas.recountAll();
    return orphans.map(({ path }) => path);
  }

  private add(stored: StoredZnode): Znode {
    const { znodes } = this;
    if (znodes.size >= ZNODES_MAX) {
      throw new SnapshotError('malformed', `there are more than ${ZNODES_MAX} znodes`);
    }
    const { path, czxid, ctime } = stored;
    const znode = znodes.make(znodes.key.of(path), this.aclOf(stored.acls), czxid, ctime);
    znode.kind = isEphemeral(stored) ? PLACEHOLDER_SESSION : kindOfOwner(stored);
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

  /** Assigns an ephemeral znode its session's internal id. */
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

/** Returns true if the existing znode was modified rather than recreated. */
function isSameZnode(znode: Znode, stored: StoredZnode): boolean {
  const { czxid, ctime } = stored;
  if (znode.czxid !== czxid || znode.ctime !== ctime) return false;
  const owner = storedOwner(znode);
  return (
    owner.ephemeralOwnerHigh === stored.ephemeralOwnerHigh &&
    owner.ephemeralOwnerLow === stored.ephemeralOwnerLow
  );
}

/** Detects data that was read and is being written back unchanged. */
function isSameMemory(one: Uint8Array | null, other: Uint8Array | null): boolean {
  if (one === null || other === null) return one === other;
  return (
    one.buffer === other.buffer &&
    one.byteOffset === other.byteOffset &&
    one.length === other.length
  );
}
