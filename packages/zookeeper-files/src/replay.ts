import { ephemeralOwnerOf, modernTtlOwner, ownerOfCreated } from './owner-kind.ts';
import type { SnapshotEnd } from './snapshot-end.ts';
import type { SnapshotSink } from './snapshot-reader.ts';
import type { Change, Transaction } from './transaction.ts';
import { isSameDigest, TreeDigest } from './znode-digest.ts';
import { UNKNOWN_ACL, ZnodeRecord } from './znode-record.ts';
import { epochOf, firstZxidOf } from './zxid.ts';

/** The tree that a replay fills: a map from paths to records, without parent-child links. */
export interface ReplayTree {
  /** Fills `into` with the znode at `path`, or returns false if there is none. */
  read(path: string, into: ZnodeRecord): boolean;
  /** Adds or replaces a znode, copying its data. */
  write(znode: ZnodeRecord): void;
  remove(path: string): void;
}

/** Transactions between these two are missing. */
export interface Gap {
  readonly after: number;
  readonly before: number;
}

const NEW_PATHS = ['/', '/zookeeper', '/zookeeper/quota'];
const NO_BYTES = new Uint8Array(0);
/** Marks a transaction that does not include the parent's cversion. */
const NOT_RECORDED = -1;

/** The result of verifying the replayed tree against the server's digests. */
export interface Proof {
  /** `unknown` if the last change has no digest, as before 3.6. */
  readonly digest: 'matches' | 'differs' | 'unknown';
  /** The last zxid at which the digest matched, if any. */
  readonly matchedAt: number | undefined;
}

/** The result of a replay. */
export interface ReplayEnd {
  readonly lastZxid: number;
  /** As in `Replay`. */
  readonly lastTimeMs: number;
  readonly proof: Proof;
  readonly gaps: readonly Gap[];
  /** Ephemerals that were removed because their session no longer exists. */
  readonly ownerless: readonly string[];
  /** Znodes whose ACL appears in neither the snapshot's table nor a transaction. */
  readonly withoutAcl: readonly string[];
}

/**
 * Rebuilds a tree from a snapshot and the transactions after it. ZooKeeper's snapshots are fuzzy:
 * they hold everything up to their zxid, plus any subset of the changes made while they were
 * written. So each transaction may meet a tree that already reflects it, or later ones.
 */
export class Replay implements SnapshotSink {
  /** Session timeouts in ms, by id. */
  readonly sessions = new Map<bigint, number>();
  readonly #tree: ReplayTree;
  readonly #digest = new TreeDigest();
  readonly #owned = new Map<bigint, Set<string>>();
  readonly #withoutAcl = new Set<string>();
  readonly #gaps: Gap[] = [];
  readonly #znode = new ZnodeRecord();
  readonly #parent = new ZnodeRecord();
  /** Everything up to here is in the snapshot. */
  #snapshotZxid = 0;
  #lastZxid = 0;
  /** Time of the last transaction in ms since the Unix epoch, or 0. */
  lastTimeMs = 0;
  #proof: Proof['digest'] = 'unknown';
  #matchedAt: number | undefined;

  constructor(tree: ReplayTree) {
    this.#tree = tree;
  }

  onSession(id: bigint, timeoutMs: number): void {
    this.sessions.set(id, timeoutMs);
  }

  onZnode(znode: ZnodeRecord): void {
    if (this.#tree.read(znode.path, this.#parent)) this.#remove(this.#parent);
    this.#add(znode);
  }

  /** Starts without a snapshot, from the znodes of a new server. */
  beginEmpty(): void {
    for (const path of NEW_PATHS) {
      const znode = new ZnodeRecord();
      znode.path = path;
      znode.data = NO_BYTES;
      this.#add(znode);
    }
  }

  /** Call after the snapshot has been read. `zxid` comes from its file name. */
  onSnapshotEnd(zxid: number, { digest }: SnapshotEnd): void {
    this.#snapshotZxid = zxid;
    this.#lastZxid = zxid;
    if (digest !== undefined) this.#compare(digest.digest, digest.zxid);
  }

  /** Applies the next transaction. Start at the beginning of the log with the snapshot's zxid. */
  apply(transaction: Transaction): void {
    const { zxid, change, timeMs, digest } = transaction;
    this.lastTimeMs = Math.max(this.lastTimeMs, timeMs);
    if (zxid < this.#snapshotZxid) return this.#applyEarlier(transaction);
    // Rejected malformed requests repeat a zxid, and a read-only server counts from 1.
    if (zxid < this.#lastZxid) return;
    this.#checkForGap(zxid);
    this.#lastZxid = zxid;
    this.#change(transaction, change);
    if (digest !== undefined) this.#compare(digest, zxid);
    else if (!changesNothing(change)) this.#proof = 'unknown';
  }

  /** Call after the last transaction. Removes ephemerals that have no session. */
  finish(): ReplayEnd {
    const ownerless: string[] = [];
    for (const [id, paths] of this.#owned) {
      if (!this.sessions.has(id)) for (const path of paths) this.#settle(path, ownerless);
    }
    return {
      lastZxid: this.#lastZxid,
      lastTimeMs: this.lastTimeMs,
      proof: { digest: this.#proof, matchedAt: this.#matchedAt },
      gaps: this.#gaps,
      ownerless: ownerless.sort(),
      withoutAcl: [...this.#withoutAcl].sort(),
    };
  }

  /**
   * ZooKeeper writes the sessions before it takes the snapshot's zxid, so a session that began just
   * before that may appear only in the log.
   */
  #applyEarlier({ sessionId, change }: Transaction): void {
    if (change.type === 'createSession') this.sessions.set(sessionId, change.timeoutMs);
    else if (change.type === 'closeSession') this.sessions.delete(sessionId);
  }

  /** Within an epoch, zxids are consecutive; rejected requests use one too. */
  #checkForGap(zxid: number): void {
    const last = this.#lastZxid;
    const epoch = epochOf(zxid);
    const isFirst = last === 0 && epoch <= 1;
    const next = epoch === epochOf(last) ? last + 1 : firstZxidOf(epoch) + 1;
    const isStartMissing = last === 0 && !isFirst;
    if (zxid > next || isStartMissing) this.#gaps.push({ after: last, before: zxid });
  }

  #change(transaction: Transaction, change: Change): void {
    const { zxid, timeMs, sessionId } = transaction;
    switch (change.type) {
      case 'createSession':
        return void this.sessions.set(sessionId, change.timeoutMs);
      case 'closeSession':
        return this.#closeSession(sessionId, change.paths ?? [], zxid);
      case 'create':
        return this.#create(transaction, change);
      case 'delete':
        return this.#delete(change.path, zxid);
      case 'setData':
        return this.#update(change.path, (znode) => {
          znode.data = change.data;
          znode.version = change.version;
          znode.mzxid = zxid;
          znode.mtime = timeMs;
        });
      case 'setACL':
        return this.#update(change.path, (znode) => {
          znode.acls = change.acls;
          znode.aversion = change.version;
        });
      case 'multi':
        if (changesNothing(change)) return;
        for (const each of change.changes) this.#change(transaction, each);
        return;
      case 'check':
      case 'error':
        return;
      default:
        change satisfies never;
    }
  }

  /** Ignores a missing parent: the snapshot already reflects its later deletion. */
  #create(transaction: Transaction, change: Extract<Change, { readonly type: 'create' }>): void {
    const { zxid, timeMs } = transaction;
    const { path } = change;
    const parent = this.#parent;
    if (!this.#tree.read(parentOf(path), parent)) return;
    const { parentCversion = NOT_RECORDED } = change;
    const created = parentCversion === NOT_RECORDED ? parent.cversion + 1 : parentCversion;
    if (created > parent.cversion) {
      this.#digest.subtract(parent);
      parent.cversion = created;
      parent.pzxid = Math.max(parent.pzxid, zxid);
      this.#digest.add(parent);
      this.#tree.write(parent);
    }
    // The snapshot already has this znode, but its ACL may be missing from the table.
    if (this.#tree.read(path, this.#znode)) {
      return this.#update(path, (znode) => void (znode.acls = change.acls));
    }
    const znode = new ZnodeRecord();
    znode.path = path;
    znode.data = change.data;
    znode.acls = change.acls;
    const owner = ownerOfCreated(change, transaction.sessionId);
    znode.ephemeralOwnerHigh = owner.ephemeralOwnerHigh;
    znode.ephemeralOwnerLow = owner.ephemeralOwnerLow;
    znode.czxid = znode.mzxid = znode.pzxid = zxid;
    znode.ctime = znode.mtime = timeMs;
    this.#add(znode);
  }

  /**
   * Keeps any children, which belong to a later znode at the same path. Updates the parent even if
   * the znode is already gone.
   */
  #delete(path: string, zxid: number): void {
    if (this.#tree.read(path, this.#znode)) this.#remove(this.#znode);
    this.#update(parentOf(path), (parent) => {
      parent.pzxid = Math.max(parent.pzxid, zxid);
    });
  }

  #closeSession(id: bigint, paths: readonly string[], zxid: number): void {
    this.sessions.delete(id);
    const owned = this.#owned.get(id) ?? [];
    for (const path of new Set([...paths, ...owned])) this.#delete(path, zxid);
  }

  #update(path: string, change: (znode: ZnodeRecord) => void): void {
    const znode = this.#znode;
    if (!this.#tree.read(path, znode)) return;
    this.#digest.subtract(znode);
    change(znode);
    this.#digest.add(znode);
    if (znode.acls !== UNKNOWN_ACL) this.#withoutAcl.delete(path);
    this.#tree.write(znode);
  }

  #add(znode: ZnodeRecord): void {
    this.#digest.add(znode);
    this.#tree.write(znode);
    if (znode.acls === UNKNOWN_ACL) this.#withoutAcl.add(znode.path);
    const owner = ephemeralOwnerOf(znode);
    if (owner === undefined) return;
    const owned = this.#owned.get(owner);
    if (owned === undefined) this.#owned.set(owner, new Set([znode.path]));
    else owned.add(znode.path);
  }

  #remove(znode: ZnodeRecord): void {
    this.#digest.subtract(znode);
    this.#tree.remove(znode.path);
    this.#withoutAcl.delete(znode.path);
    const owner = ephemeralOwnerOf(znode);
    if (owner !== undefined) this.#owned.get(owner)?.delete(znode.path);
  }

  /** Removes an ephemeral without a session, unless it is really a TTL znode from 3.5.3. */
  #settle(path: string, ownerless: string[]): void {
    const znode = this.#znode;
    if (!this.#tree.read(path, znode)) return;
    this.#remove(znode);
    const owner = modernTtlOwner(znode);
    if (owner === undefined) return void ownerless.push(path);
    Object.assign(znode, owner);
    this.#add(znode);
  }

  #compare(digest: { readonly high: number; readonly low: number }, zxid: number): void {
    const isSame = isSameDigest(this.#digest, digest);
    this.#proof = isSame ? 'matches' : 'differs';
    if (isSame) this.#matchedAt = zxid;
  }
}

/** A multi is atomic, although the operations before a failed one look successful. */
function changesNothing(change: Change): boolean {
  if (change.type === 'multi') return change.changes.some(({ type }) => type === 'error');
  return change.type === 'error' || change.type === 'check' || change.type === 'createSession';
}

function parentOf(path: string): string {
  return path.slice(0, path.lastIndexOf('/')) || '/';
}
