import { ephemeralOwnerOf } from '../owner-kind.ts';
import { Replay, type Proof, type ReplayTree } from '../replay.ts';
import type { SnapshotSink } from '../snapshot-reader.ts';
import type { Transaction } from '../transaction.ts';
import { isSameDigest, TreeDigest } from '../znode-digest.ts';
import { ZnodeRecord } from '../znode-record.ts';
import { epochOf, firstZxidOf } from '../zxid.ts';

/** A `Replay` leaks an entry per session that had ephemerals, so it is replaced after this many. */
const CLOSED_SESSIONS_MAX = 10_000;

/** A continuous replay that can be queried at any time, with memory bounded by the tree's size. */
export class LiveReplay<Tree extends ReplayTree> implements SnapshotSink {
  readonly tree: Tree;
  /** Everything up to here is applied. */
  zxid: number;
  /** Time of the last transaction in ms since the Unix epoch, or 0. */
  timeMs = 0;
  /** As of the last transaction that had a digest. */
  digest: Proof['digest'] = 'unknown';
  readonly #tracked: TrackedTree;
  #replay: Replay;
  #closedSessions = 0;

  /** @param zxid the zxid of the initial snapshot */
  constructor(tree: Tree, zxid: number) {
    this.tree = tree;
    this.zxid = zxid;
    this.#tracked = new TrackedTree(tree);
    this.#replay = this.#newReplay();
  }

  /** Session timeouts in ms, by id. */
  get sessions(): ReadonlyMap<bigint, number> {
    return this.#replay.sessions;
  }

  /** Znodes whose ACL appears in neither the snapshot's table nor a transaction. */
  get withoutAcl(): ReadonlySet<string> {
    return this.#tracked.withoutAcl;
  }

  get znodeCount(): number {
    return this.#tracked.count;
  }

  onSession(id: bigint, timeoutMs: number): void {
    this.#replay.onSession(id, timeoutMs);
  }

  onZnode(znode: ZnodeRecord): void {
    this.#replay.onZnode(znode);
  }

  /** Starts without a snapshot. */
  beginEmpty(): void {
    this.#replay.beginEmpty();
  }

  /** Returns false, changing nothing, if earlier transactions are missing. */
  apply(transaction: Transaction): boolean {
    const { zxid, digest, change } = transaction;
    if (zxid > Math.max(this.zxid, firstZxidOf(epochOf(zxid))) + 1) return false;
    this.#replay.apply(transaction);
    if (zxid < this.zxid) return true;
    this.zxid = zxid;
    this.timeMs = Math.max(this.timeMs, transaction.timeMs);
    if (digest !== undefined) {
      this.digest = isSameDigest(this.#tracked.digest, digest) ? 'matches' : 'differs';
    }
    if (change.type === 'closeSession' && ++this.#closedSessions >= CLOSED_SESSIONS_MAX)
      this.#renew();
    return true;
  }

  /** Ends the replay, and removes ephemerals that have no session. */
  finish(): void {
    this.#replay.finish();
  }

  #newReplay(): Replay {
    const replay = new Replay(this.#tracked);
    replay.onSnapshotEnd(this.zxid, { digest: undefined, lastZxid: undefined });
    return replay;
  }

  #renew(): void {
    const replay = this.#newReplay();
    for (const [id, timeoutMs] of this.sessions) replay.onSession(id, timeoutMs);
    const znode = new ZnodeRecord();
    // Copy the set and the data, because each znode is removed and added again.
    for (const path of Array.from(this.#tracked.ephemerals)) {
      this.tree.read(path, znode);
      znode.data &&= new Uint8Array(znode.data);
      replay.onZnode(znode);
    }
    this.#replay = replay;
    this.#closedSessions = 0;
  }
}

/** Wraps a tree with the bookkeeping that must outlive a `Replay`. */
class TrackedTree implements ReplayTree {
  readonly digest = new TreeDigest();
  /** Paths of the ephemeral znodes. */
  readonly ephemerals = new Set<string>();
  readonly withoutAcl = new Set<string>();
  count = 0;
  readonly #tree: ReplayTree;
  readonly #before = new ZnodeRecord();

  constructor(tree: ReplayTree) {
    this.#tree = tree;
  }

  read(path: string, into: ZnodeRecord): boolean {
    return this.#tree.read(path, into);
  }

  write(znode: ZnodeRecord): void {
    this.#forget(znode.path);
    this.count++;
    this.digest.add(znode);
    if (ephemeralOwnerOf(znode) !== undefined) this.ephemerals.add(znode.path);
    if (znode.acls.length === 0) this.withoutAcl.add(znode.path);
    this.#tree.write(znode);
  }

  remove(path: string): void {
    this.#forget(path);
    this.#tree.remove(path);
  }

  #forget(path: string): void {
    if (!this.#tree.read(path, this.#before)) return;
    this.count--;
    this.digest.subtract(this.#before);
    this.ephemerals.delete(path);
    this.withoutAcl.delete(path);
  }
}
