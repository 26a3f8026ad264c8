import {
  ErrorCode,
  JuteReader,
  Permission,
  ProtocolError,
  type AddWatchMode,
  type Identity,
  type SetWatches2Request,
  type SetWatchesRequest,
} from '@bellwether/protocol';
import { aclsFor, permits, type AclView } from './acl-rules.ts';
import { ApplyContext } from './apply-context.ts';
import { assert } from './assert.ts';
import { CommandType } from './command.ts';
import { digestOf, digestText, type DigestValue } from './digest.ts';
import { DigestHistory } from './digest-history.ts';
import { EventQueue } from './event-queue.ts';
import { SNAPSHOT_CHUNK_BYTES_MAX, REPLACEMENT_ZXID_MAX } from './limits.ts';
import { ExpiryScan } from './expiry.ts';
import { matchesAllPaths } from './path.ts';
import {
  applyConfiguration,
  type Configuration,
  configZnode,
  keepConfiguration,
} from './operations/configure.ts';
import { deleteExpired } from './operations/delete-expired.ts';
import { applyRequest } from './operations/request.ts';
import { attachSession, closeSession, createSession } from './operations/sessions.ts';
import { failed, type FailureCode, type Outcome, type OutcomeWanted } from './outcome.ts';
import type { QuotaExceeded } from './quotas.ts';
import { Replacement, type StepResult } from './replacement.ts';
import type { Session, SessionListener } from './session.ts';
import { SnapshotReader } from './snapshot-reader.ts';
import { copiesOf, SnapshotWriter } from './snapshot-writer.ts';
import { Tree } from './tree.ts';
import { WatchCatchUp } from './watch-catch-up.ts';
import { WatchTable, type Watcher } from './watch-table.ts';
import type { Znode, ZnodeView } from './znode.ts';

/**
 * ZooKeeper's data model as a deterministic state machine: the same commands at the same indexes
 * produce the same state and outcomes on every node. Watches are local to the node.
 */
export class Coordinator {
  /** The watches of this node's clients. */
  readonly watches = new WatchTable();
  private readonly events = new EventQueue(this.watches);
  private readonly listener: SessionListener | undefined;
  private readonly reader = new JuteReader();
  private tree = new Tree();
  private context: ApplyContext;
  private sessionsById = new Map<number, Session>();
  private snapshotWriter: SnapshotWriter | undefined = undefined;
  private restore: { reader: SnapshotReader; catchUp: WatchCatchUp } | undefined = undefined;
  private readonly replacement = new Replacement((tree, zxidMin) => this.replace(tree, zxidMin));
  private appliedIndex = 0;
  /** Digests of the state at selected earlier indexes. */
  readonly digests = new DigestHistory();

  private readonly onQuotaExceeded: (exceeded: QuotaExceeded) => void;

  /** `onQuotaExceeded` is called for each change that exceeds a quota, whether rejected or not. */
  constructor(
    listener?: SessionListener,
    onQuotaExceeded: (exceeded: QuotaExceeded) => void = () => undefined,
  ) {
    this.listener = listener;
    this.onQuotaExceeded = onQuotaExceeded;
    this.context = new ApplyContext(this.tree, this.events, onQuotaExceeded);
    this.tree.addSystemZnodes();
  }

  /** Index of the last entry applied to the state. It never decreases. */
  get lastAppliedIndex(): number {
    return this.appliedIndex;
  }

  get sessions(): ReadonlyMap<number, Session> {
    return this.sessionsById;
  }

  /** Number of znodes, including the system znodes. */
  get znodeCount(): number {
    return this.tree.znodes.size;
  }

  /** Characters of all paths and bytes of all data: ZooKeeper's approximate data size. */
  get approximateDataSize(): number {
    return this.tree.dataSize;
  }

  /** Number of distinct ACL lists, including the two built-in ones. */
  get aclListCount(): number {
    return this.tree.acls.lists().length;
  }

  ephemeralsOf(sessionId: number): string[] {
    return this.tree.ephemeralsOf(sessionId).map((znode) => znode.path);
  }

  /** Like `ephemeralsOf`, filtered by prefix. A null, blank or `/` prefix matches all. */
  ephemeralsUnder(sessionId: number, prefix: string | null): string[] {
    const all = this.ephemeralsOf(sessionId);
    if (prefix === null || matchesAllPaths(prefix)) return all;
    return all.filter((path) => path.startsWith(prefix));
  }

  /** Starts a scan for expired containers and TTL znodes, which the leader runs periodically. */
  scanExpirable(): ExpiryScan {
    return new ExpiryScan(this.tree.znodes.each(this.tree.expirable));
  }

  /** True if there is a container or a TTL znode. */
  get hasExpirable(): boolean {
    return this.tree.expirable.size > 0;
  }

  /** Skips an entry that is not a command (no-op, membership). */
  skip(index: number): void {
    this.advance(index);
  }

  /** Applies a membership entry by updating /zookeeper/config. */
  configure(index: number, configuration: Configuration): void {
    assert(this.restore === undefined, 'nothing is applied during a restore');
    this.advance(index);
    applyConfiguration(this.tree, this.events, configuration);
    // The new members may not support a replacement in progress.
    this.replacement.drop();
    this.events.fire(index + this.tree.zxidLead);
  }

  /** Returns /zookeeper/config without an ACL check. */
  configuration(): ZnodeView {
    return configZnode(this.tree);
  }

  /** Changing the membership requires write permission on /zookeeper/config. */
  mayReconfigure(identities: readonly Identity[]): boolean {
    return permits(configZnode(this.tree).acl, Permission.write, { list: identities });
  }

  private advance(index: number): void {
    assert(index > this.appliedIndex, 'entries come in order');
    this.digests.record(this.appliedIndex, this.tree.digest);
    this.appliedIndex = index;
  }

  /**
   * Applies one command. Never throws for a bad payload: a malformed one has the outcome
   * marshallingError on every node. `timeMs` is the leader's time when it appended the entry.
   * Watchers and the session listener are called before this returns.
   */
  apply(
    index: number,
    timeMs: number,
    payload: Uint8Array,
    wanted: OutcomeWanted,
  ): Outcome | undefined {
    assert(this.restore === undefined, 'nothing is applied during a restore');
    this.advance(index);
    this.context.zxid = index + this.tree.zxidLead;
    this.context.timeMs = timeMs;
    try {
      const outcome = this.applyCommand(payload, wanted);
      if (this.events.deletedEphemerals.length > 0) this.reportDeletedEphemerals(timeMs);
      this.events.fire(this.context.zxid);
      return outcome;
    } catch (error) {
      if (!(error instanceof ProtocolError)) throw error;
      return failed(ErrorCode.marshallingError);
    }
  }

  private reportDeletedEphemerals(timeMs: number): void {
    for (const path of this.events.deletedEphemerals.splice(0)) {
      this.listener?.onEphemeralDeleted?.(path, timeMs);
    }
  }

  private applyCommand(payload: Uint8Array, wanted: OutcomeWanted): Outcome | undefined {
    const reader = this.reader.reset(payload);
    const type = reader.readByte();
    this.context.isQuotaEnforced = type === CommandType.boundRequest;
    switch (type) {
      case CommandType.request:
      case CommandType.boundRequest:
        return applyRequest(this.context, this.sessionsById, reader, payload, wanted);
      case CommandType.createSession:
        return createSession(this.context, this.sessionsById, reader, this.listener);
      case CommandType.attachSession:
        return attachSession(this.context, this.sessionsById, reader, this.listener);
      case CommandType.closeSession:
        return closeSession(this.context, this.sessionsById, reader, this.listener);
      case CommandType.deleteExpired:
        return deleteExpired(this.context, reader);
      case CommandType.replacement:
        return this.replacement.apply(payload);
      case CommandType.zxidFloor:
        return this.raiseZxids(reader.readLong());
      default:
        return failed(ErrorCode.marshallingError);
    }
  }

  private raiseZxids(floor: number): Outcome | undefined {
    if (floor > REPLACEMENT_ZXID_MAX) return failed(ErrorCode.marshallingError);
    this.tree.zxidLead = Math.max(this.tree.zxidLead, floor);
    return undefined;
  }

  /**
   * Swaps in a new tree. No watch fires, because all sessions end. A snapshot in progress continues
   * with the old tree.
   */
  private replace(tree: Tree, zxidMin: number): StepResult {
    const ended = this.sessionsById;
    const zxid = Math.max(zxidMin, this.context.zxid);
    tree.zxidLead = zxid - this.appliedIndex;
    keepConfiguration(this.tree, tree);
    this.install({ tree, sessions: new Map() });
    for (const session of ended.values()) this.listener?.onSessionClosed(session, 'expired');
    return { kind: 'replaced', zxid, sessionsEnded: ended.size };
  }

  /** Returns the znode or an error code. Sets a data watch if `watcher` is given. */
  getData(
    path: string,
    identities: readonly Identity[],
    watcher: Watcher | undefined,
  ): ZnodeView | FailureCode {
    const znode = this.readable(path, identities);
    if (typeof znode === 'number') return znode;
    if (watcher !== undefined) this.watches.add('data', path, watcher);
    return znode;
  }

  /** Returns the znode or an error code. The watch is set even if the result is noNode. */
  exists(
    path: string,
    identities: readonly Identity[],
    watcher: Watcher | undefined,
  ): ZnodeView | FailureCode {
    if (path.includes('\0')) return ErrorCode.badArguments;
    const znode = this.readable(path, identities);
    if (znode === ErrorCode.noAuth) return znode;
    if (watcher !== undefined) this.watches.add('data', path, watcher);
    return znode;
  }

  /** Serves getChildren and getChildren2. Returns the znode or an error code. */
  getChildren(
    path: string,
    identities: readonly Identity[],
    watcher: Watcher | undefined,
  ): ZnodeView | FailureCode {
    const znode = this.readable(path, identities);
    if (typeof znode === 'number') return znode;
    if (watcher !== undefined) this.watches.add('child', path, watcher);
    return znode;
  }

  /** Returns the ACLs and the znode, or an error code. */
  getAcl(path: string, identities: readonly Identity[]): AclView | FailureCode {
    const znode = this.tree.get(path);
    if (znode === undefined) return ErrorCode.noNode;
    const who = { list: identities };
    const mayRead = permits(znode.acl, Permission.read | Permission.admin, who);
    return mayRead ? { acls: aclsFor(znode.acl, who), znode } : ErrorCode.noAuth;
  }

  /** Serves getAllChildrenNumber. Returns the number of descendants or an error code. */
  countBelow(path: string, identities: readonly Identity[]): { total: number } | FailureCode {
    const znode = this.readable(path, identities);
    return typeof znode === 'number' ? znode : { total: this.tree.countBelow(znode) };
  }

  /**
   * Reports the path of each znode that a command creates, changes or deletes, even if that is then
   * rolled back. A restore reports nothing. The observer must not call the coordinator.
   *
   * @returns a function that ends this
   */
  observe(observer: (path: string) => void): () => void {
    const { events } = this;
    events.observers = [...events.observers, observer];
    return () => void (events.observers = events.observers.filter((each) => each !== observer));
  }

  /** Adds a persistent watch. The znode need not exist. */
  addWatch(mode: AddWatchMode, path: string, watcher: Watcher): void {
    this.watches.addPersistent(mode, path, watcher);
  }

  /** Restores watches after a reconnect: fires those that missed a change, registers the rest. */
  setWatches(request: SetWatchesRequest | SetWatches2Request, watcher: Watcher): void {
    this.watches.setWatches(request, this.tree, watcher);
  }

  private readable(path: string, identities: readonly Identity[]): Znode | FailureCode {
    const znode = this.tree.get(path);
    if (znode === undefined) return ErrorCode.noNode;
    const isOpen = (znode.acl.worldPerms & Permission.read) !== 0;
    if (isOpen || permits(znode.acl, Permission.read, { list: identities })) return znode;
    return ErrorCode.noAuth;
  }

  /** Returns the state digest in hexadecimal. It is maintained incrementally, so this is O(1). */
  digest(): string {
    return digestText(this.tree.digest);
  }

  /** Recomputes the digest from all znodes. It differs from `digest` only if memory is corrupt. */
  digestFromScratch(): string {
    return digestText(digestOf(this.tree.znodes.values(), this.sessionsById.values()));
  }

  /** Returns the digest after the entry at `index`, if that is the latest or was kept. */
  digestAt(index: number): DigestValue | undefined {
    if (this.restore !== undefined) return undefined;
    return index === this.appliedIndex ? this.tree.digest : this.digests.at(index);
  }

  /**
   * Starts a snapshot of the current state, superseding any in progress. Commands may be applied
   * between calls of `next()`.
   *
   * @param chunkBytesMax maximum chunk size; at most SNAPSHOT_CHUNK_BYTES_MAX
   * @param chunks with `lent`, a chunk's buffer is reused once the next chunk is requested
   */
  snapshot(
    chunkBytesMax = SNAPSHOT_CHUNK_BYTES_MAX,
    chunks: 'copied' | 'lent' = 'copied',
  ): Iterator<Uint8Array> {
    assert(this.restore === undefined, 'no snapshot is taken during a restore');
    this.snapshotWriter?.supersede();
    const { tree, sessionsById, appliedIndex: index } = this;
    const { steps } = this.replacement;
    this.snapshotWriter = new SnapshotWriter(tree, sessionsById, steps, index, chunkBytesMax);
    return chunks === 'lent' ? this.snapshotWriter : copiesOf(this.snapshotWriter);
  }

  /**
   * Discards the state but keeps the watches. Do not serve reads until the restore has ended,
   * because they would see partial state.
   */
  restoreBegin(): void {
    const before = this.restore?.catchUp ?? new WatchCatchUp(this.watches, this.tree);
    this.snapshotWriter?.supersede();
    this.snapshotWriter = undefined;
    this.replacement.drop();
    const reader = new SnapshotReader((step) => void this.replacement.take(step));
    this.restore = { reader, catchUp: before };
    this.install(reader);
  }

  /** Adds a chunk produced by `snapshot()`. Throws SnapshotError `malformed`. */
  restoreChunk(chunk: Uint8Array): void {
    assert(this.restore !== undefined, 'a restore has begun');
    this.restore.reader.add(chunk);
  }

  /**
   * Completes the restore at `index`, and fires watches for changes since the previous state. The
   * session listener is not called; read `sessions` instead. Index 0 is the empty state and needs
   * no chunks. Throws SnapshotError.
   */
  restoreEnd(index: number): void {
    assert(this.restore !== undefined, 'a restore has begun');
    const { reader, catchUp } = this.restore;
    if (index > 0) reader.finish();
    else this.install({ tree: new Tree(), sessions: new Map() });
    if (index === 0) this.tree.addSystemZnodes();
    this.restore = undefined;
    this.appliedIndex = index;
    catchUp.fire(this.tree, index + this.tree.zxidLead);
  }

  private install({ tree, sessions }: Pick<SnapshotReader, 'tree' | 'sessions'>): void {
    this.digests.clear();
    this.tree = tree;
    this.sessionsById = sessions;
    this.context = new ApplyContext(this.tree, this.events, this.onQuotaExceeded);
  }
}
