import { realTime, sleep } from '@bellwether/basics';
import type { LogIndex, NodeId } from '@bellwether/raft';
import { isDiskFull, isFileLoss, isOutOfDescriptors } from '@bellwether/storage';
import { EMBEDDING_LIMITS } from '../../shared/embedding/limits.ts';
import { entryId, machineFailure } from '../embedding/machine-failure.ts';
import type { Applied, Machine } from '../embedding/machine.ts';
import type { Replica } from '../embedding/replica.ts';
import { snapshotHeader, versionOfSnapshot } from '../embedding/snapshot-frames.ts';
import { ClusterError, isClusterError, StateDamaged } from '../../shared/errors.ts';
import type { OnEvent } from '../../shared/log-note.ts';
import { NO_DESCRIPTORS } from '../../shared/repair/texts.ts';
import { REPAIR_LIMITS } from '../../shared/repair/limits.ts';
import { SnapshotFailure } from '../../shared/service.ts';
import type {
  CommittedBatch,
  CommittedEntry,
  DurableEvents,
  StoredLog,
} from '../../shared/service.ts';
import type { CommitContext, DurableStateMachine } from '../../shared/state-machine.ts';
import { DurableState } from './durable-state.ts';
import { isLocalFailure, isStateDamaged } from './local-failure.ts';
import type { StateDirectory } from '../../service/state-directory.ts';
import { StateRescue } from './state-rescue.ts';

export interface DurableOptions {
  readonly directory: StateDirectory;
  readonly selfRepair: boolean;
  readonly onEvent: OnEvent;
}

interface Parts<Command, Result, Query, Answer> {
  readonly stateMachine: DurableStateMachine<Command, Result, Query, Answer>;
  readonly machine: Machine<Command, Result, Query, Answer>;
  readonly replica: Replica<Command, Result, Query, Answer>;
}

/** The service, as its durable replica sees it. */
interface Owner<Result> {
  readonly id: NodeId;
  readonly hasFailed: () => boolean;
  readonly fail: (error: ClusterError) => void;
  /** An entry is stored. `applied` is undefined if its result is not known. */
  readonly settle: (entry: CommittedEntry, applied: Applied<Result> | undefined) => void;
  /** The state is readable, and has every entry up to `index`. */
  readonly onProgress: (index: LogIndex) => void;
  readonly onRestored: (index: LogIndex) => void;
  /** Requests a peer's state. Returns false if there will be none. */
  readonly rebuild: (reason: string) => boolean;
}

/**
 * Keeps a durable state machine in step with the log. The consensus delivers every entry after its
 * newest snapshot, and those that the state already has are skipped here.
 */
export class DurableReplica<Command, Result, Query, Answer> implements DurableEvents {
  readonly #machine: Machine<Command, Result, Query, Answer>;
  readonly #replica: Replica<Command, Result, Query, Answer>;
  readonly #owner: Owner<Result>;
  readonly #options: DurableOptions;
  readonly #state: DurableState;
  readonly #closing = new AbortController();
  /** The event that is being handled. Events never overlap. */
  #work: Promise<unknown> = Promise.resolve();
  /** Set while an event waits for the state's files to be written back, or would have to. */
  #rescuing: Promise<void> | undefined;
  #checkTimer: NodeJS.Timeout | undefined;
  #deliveredIndex: LogIndex = 0;
  /** Set while the closed state has entries that the log has lost. It may be of another history. */
  #aheadReason: string | undefined;
  /** Found by a flush, and repaired at the next entry. */
  #flushDamage: Error | undefined;
  #restoreFailure: { readonly error: unknown } | undefined;
  /** Time spent on entries since the event loop was last given a turn. */
  #busyMs = 0;
  #hasUncommitted = false;
  #isWaitingForSpace = false;
  #closed: Promise<void> | undefined;

  constructor(
    { stateMachine, machine, replica }: Parts<Command, Result, Query, Answer>,
    options: DurableOptions,
    owner: Owner<Result>,
  ) {
    this.#machine = machine;
    this.#replica = replica;
    this.#owner = owner;
    this.#options = options;
    this.#state = new DurableState(stateMachine, machine, options.directory);
  }

  get isStopped(): boolean {
    return this.#closed !== undefined || this.#owner.hasFailed();
  }

  get isReadable(): boolean {
    return this.#state.isOpen;
  }

  /** True if the state waits for a leader to replace it. */
  get isAhead(): boolean {
    return this.#aheadReason !== undefined;
  }

  async open(log: StoredLog): Promise<string | undefined> {
    let problem: string | undefined;
    await this.#handle('open()', async () => {
      if (log.header !== undefined) this.#machine.require(versionOfSnapshot(log.header));
      this.#deliveredIndex = log.snapshotIndex;
      problem = await this.#openAt(log);
      if (problem === undefined) return;
      await this.#state.close();
      if (log.isCheckpoint && !(log.hasPeers && this.#options.selfRepair)) this.#failLost(problem);
    });
    this.#planCheck();
    return problem;
  }

  apply(batch: CommittedBatch): Promise<void> {
    const entries: CommittedEntry[] = [];
    while (batch.next()) {
      const { index, term, kind, isOwn, origin, sequence, timeMs, payload } = batch;
      entries.push({ index, term, kind, isOwn, origin, sequence, timeMs, payload });
    }
    return this.#handle('commit()', async () => {
      await this.#replaceIfAhead();
      this.#deliveredIndex = batch.index;
      let at = 0;
      while (at < entries.length && this.#isRunning) at = await this.#applyRun(entries, at);
      for (const entry of entries.slice(at)) this.#owner.settle(entry, undefined);
    });
  }

  /** The only chunk of a checkpoint is the header, which has the state machine's version. */
  async *checkpoint(): AsyncGenerator<Uint8Array> {
    this.#checkRunning();
    try {
      await this.#state.flush();
    } catch (cause) {
      if (this.#checkFiles()) throw new SnapshotFailure('the state has lost its files', { cause });
      if (isStateDamaged(cause)) this.#flushDamage = cause;
      // A later flush could succeed without having written what this one lost.
      else if (!isDiskFull(cause) && !isClusterError(cause, 'STOPPED')) {
        this.#owner.fail(this.#failure('flush()', cause));
      }
      throw new SnapshotFailure(`the state machine threw in flush(): ${String(cause)}`, { cause });
    }
    yield snapshotHeader(this.#machine.versionUsed);
  }

  snapshot(purpose: 'log' | 'backup' = 'log'): AsyncIterableIterator<Uint8Array> {
    this.#checkRunning();
    if (purpose === 'log' && this.#deliveredIndex < this.#state.index) {
      const failure = new SnapshotFailure('the log has not been read up to the stored state yet');
      failure.storedIndex = this.#state.index;
      throw failure;
    }
    return this.#state.snapshot(purpose);
  }

  beginRestore(): Promise<void> {
    this.#restoreFailure = undefined;
    return this.#restoreStep(async () => {
      await this.#setAsideIfAhead();
      await this.#state.beginRestore();
      this.#flushDamage = undefined;
    });
  }

  restoreChunk(chunk: Uint8Array): Promise<void> {
    return this.#restoreStep(() => this.#state.restorePiece(chunk));
  }

  async endRestore(index: LogIndex): Promise<string | undefined> {
    await this.#restoreStep(async () => {
      await this.#state.endRestore(index);
      this.#deliveredIndex = index;
      this.#onSpace();
      this.#owner.onRestored(index);
    });
    const failure = this.#restoreFailure;
    if (failure === undefined) return undefined;
    await this.#handle('restore()', async () => {
      await this.#state.close();
      await this.#awaitSpace(failure.error, REPAIR_LIMITS.snapshotRetryMs);
    });
    return String(failure.error);
  }

  /** Never rejects: the log has everything that an unclean close may lose. */
  close(): Promise<void> {
    realTime.clearTimeout(this.#checkTimer);
    this.#checkFiles();
    this.#closing.abort();
    return (this.#closed ??= this.#work
      .then(() => this.#state.close())
      .catch((cause) => this.#report(`the state machine threw in close(): ${String(cause)}`)));
  }

  get #isRunning(): boolean {
    return this.#state.isOpen && !this.isStopped;
  }

  #checkRunning(): void {
    if (this.#flushDamage !== undefined) throw new SnapshotFailure(this.#flushDamage.message);
    if (!this.#isRunning) throw new SnapshotFailure('the state machine is closed');
  }

  #handle(where: string, work: () => Promise<void>): Promise<void> {
    if (this.isStopped) return Promise.resolve();
    return this.#track(where, this.#rescuing?.then(work) ?? work());
  }

  #track(where: string, work: Promise<void>): Promise<void> {
    return (this.#work = work.catch((cause: unknown) => {
      if (this.#closed === undefined) this.#owner.fail(this.#failure(where, cause));
    }));
  }

  #planCheck(): void {
    realTime.clearTimeout(this.#checkTimer);
    if (this.isStopped) return;
    const check = (): void => {
      this.#checkFiles();
      this.#planCheck();
    };
    this.#checkTimer = realTime.setTimeout(check, REPAIR_LIMITS.stateCheckMs).unref();
  }

  /** Returns true if the state has lost its files. They are written back between two events. */
  #checkFiles(): boolean {
    if (this.#rescuing !== undefined) return true;
    if (this.#closed !== undefined || !this.#state.hasLostFiles) return false;
    const rescue = async (): Promise<void> => {
      if (this.#state.hasLostFiles) await this.#rescue();
    };
    const rescued = this.#work.then(rescue).finally(() => (this.#rescuing = undefined));
    this.#rescuing = this.#track('restore()', rescued);
    return true;
  }

  async #rescue(): Promise<void> {
    try {
      if (this.#hasUncommitted && !this.#state.isolatesSnapshots) {
        throw new StateDamaged('its files were lost during a write');
      }
      await new StateRescue(this.#state, this.#options.onEvent, () => this.isStopped).run();
      this.#flushDamage = undefined;
      this.#owner.onProgress(this.#state.index);
    } catch (cause) {
      await this.#replaceDamaged(cause);
    }
  }

  /** Returns the reason why the state cannot continue from the log's snapshot, if there is one. */
  async #openAt(log: StoredLog): Promise<string | undefined> {
    const { path } = this.#state.directory;
    try {
      await this.#reopen();
    } catch (error) {
      if (!isStateDamaged(error) || !this.#options.selfRepair) throw error;
      if (log.snapshotIndex > 0) return `the state in ${path} is damaged: ${error.message}`;
      await this.#beginAgain(error);
    }
    const { index } = this.#state;
    if (index < log.snapshotIndex) {
      return `the state in ${path} is at index ${index}, but the log needs ${log.snapshotIndex}`;
    }
    if (index <= log.lastIndex) {
      this.#owner.onProgress(index);
      return undefined;
    }
    await this.#state.close();
    this.#aheadReason = `is at index ${index}, but the log ends at ${log.lastIndex}`;
    const problem = `the state in ${path} ${this.#aheadReason}`;
    if (!log.hasPeers || !this.#options.selfRepair) this.#failLost(problem);
    return log.snapshotIndex > 0 ? problem : undefined;
  }

  /** If an empty state fails too, the files were not the cause, and each start would add a folder. */
  async #beginAgain(damage: Error): Promise<void> {
    const kept = await this.#setAside(
      `is damaged (${damage.message}), and is rebuilt from the log`,
    );
    try {
      await this.#reopen();
    } catch (error) {
      await this.#state.close();
      await this.#state.directory.takeBack(kept);
      this.#report(`an empty state cannot be opened either, so the files in ${kept} are put back`);
      throw error;
    }
  }

  /** A log that was lost is being delivered again from its first entry. */
  async #replaceIfAhead(): Promise<void> {
    if (!this.isAhead) return;
    await this.#setAsideIfAhead();
    await this.#reopen();
  }

  /** Deferred until there is a replacement: a log on a disk that was not mounted may return. */
  async #setAsideIfAhead(): Promise<void> {
    if (this.#aheadReason !== undefined) await this.#setAside(this.#aheadReason);
    this.#aheadReason = undefined;
  }

  async #setAside(reason: string): Promise<string> {
    await this.#state.close();
    const kept = await this.#state.directory.setAside();
    this.#report(`the state machine's state ${reason}. Its files are kept in ${kept}`);
    return kept;
  }

  /** Applies and commits entries for one time slice. Returns the position of the next entry. */
  async #applyRun(entries: readonly CommittedEntry[], from: number): Promise<number> {
    if (!this.#state.isolatesSnapshots && this.#state.hasLostFiles) await this.#rescue();
    if (!this.#isRunning) return from;
    const outcomes: (Applied<Result> | undefined)[] = [];
    const beganMs = realTime.nowMs();
    try {
      if (this.#flushDamage !== undefined) throw this.#flushDamage;
      this.#hasUncommitted = true;
      const index = this.#applySlice(entries, from, outcomes, beganMs);
      if (this.isStopped) return from;
      if (index > this.#state.index) await this.#state.commit(index, this.#contextOf(entries));
      this.#replica.afterCommit('done');
      this.#onSpace();
    } catch (error) {
      this.#replica.afterCommit('failed');
      if (this.#state.hasLostFiles) await this.#rescue();
      else if (isLocalFailure(error)) await this.#recover(error);
      else throw error;
    }
    this.#hasUncommitted = false;
    let at = from;
    for (const outcome of outcomes) {
      if (entries[at]!.index > this.#state.index) break;
      this.#owner.settle(entries[at++]!, outcome);
    }
    if (this.#isRunning) this.#owner.onProgress(this.#state.index);
    await this.#pace(realTime.nowMs() - beganMs);
    return at;
  }

  #contextOf(entries: readonly CommittedEntry[]): CommitContext {
    return {
      signal: this.#closing.signal,
      entryId: (index) => entryId(entries.find((entry) => entry.index === index)!),
    };
  }

  /** Returns the index of the last entry. */
  #applySlice(
    entries: readonly CommittedEntry[],
    from: number,
    outcomes: (Applied<Result> | undefined)[],
    beganMs: number,
  ): LogIndex {
    for (let at = from; ; at += 1) {
      const entry = entries[at]!;
      if (entry.index <= this.#state.index) {
        this.#replica.skip(entry);
        outcomes.push(undefined);
      } else {
        outcomes.push(entry.kind === 'command' ? this.#replica.apply(entry) : undefined);
        this.#replica.afterEntry(entry.index);
      }
      if (at === entries.length - 1 || this.#state.needsCommit || this.isStopped)
        return entry.index;
      if (realTime.nowMs() - beganMs >= EMBEDDING_LIMITS.applySliceMs) return entry.index;
    }
  }

  /** A backlog must not block the event loop. */
  async #pace(tookMs: number): Promise<void> {
    this.#busyMs += tookMs;
    if (this.#busyMs < EMBEDDING_LIMITS.applySliceMs) return;
    this.#busyMs = 0;
    await new Promise((resolve) => realTime.setImmediate(() => resolve(undefined)));
  }

  /** Reopening discards the changes that were not committed. */
  async #recover(error: Error): Promise<void> {
    try {
      if (isStateDamaged(error) || !this.#options.selfRepair) throw error;
      const { index } = this.#state;
      await this.#reopen();
      if (this.#state.index < index) {
        throw new StateDamaged(
          `open() returned ${this.#state.index}, although ${index} was committed`,
        );
      }
      this.#owner.onProgress(this.#state.index);
      await this.#awaitSpace(error);
    } catch (cause) {
      await this.#replaceDamaged(cause);
    }
  }

  /** @throws `cause`, unless it is StateDamaged */
  async #replaceDamaged(cause: unknown): Promise<void> {
    if (!isStateDamaged(cause)) throw cause;
    await this.#state.close();
    const problem = `the state in ${this.#state.directory.path} is damaged: ${cause.message}`;
    if (!this.#owner.rebuild(problem)) this.#failLost(problem);
  }

  async #reopen(): Promise<void> {
    for (;;) {
      try {
        return await this.#state.open();
      } catch (error) {
        await this.#awaitSpace(error);
        if (this.isStopped) throw error;
      }
    }
  }

  /** The rest of a failed restore is ignored, until `endRestore` asks for it to be repeated. */
  #restoreStep(step: () => Promise<void>): Promise<void> {
    return this.#handle('restore()', async () => {
      try {
        if (this.#restoreFailure === undefined) await step();
      } catch (error) {
        if (!isDiskFull(error)) throw error;
        this.#restoreFailure = { error };
      }
    });
  }

  /** @throws `error`, unless the disk is full and the node may wait */
  async #awaitSpace(error: unknown, waitMs: number = REPAIR_LIMITS.spaceRetryMs): Promise<void> {
    if (!isDiskFull(error) || !this.#options.selfRepair) throw error;
    if (isFileLoss(error)) return sleep(REPAIR_LIMITS.spaceRetryMs);
    if (!this.#isWaitingForSpace) {
      const { path } = this.#state.directory;
      this.#report(
        isOutOfDescriptors(error)
          ? `${NO_DESCRIPTORS}: this node applies nothing until some are closed`
          : `the disk of ${path} is full: this node applies nothing until it has space`,
      );
    }
    this.#isWaitingForSpace = true;
    await sleep(waitMs);
  }

  #onSpace(): void {
    if (!this.#isWaitingForSpace) return;
    this.#isWaitingForSpace = false;
    this.#options.onEvent('the state machine has disk space again', { event: 'diskHasSpace' });
  }

  #report(text: string): void {
    this.#options.onEvent(text, { event: 'damageFound' });
  }

  #failLost(problem: string): void {
    const remedy = 'No peer can replace it: restore a backup, or put the missing files back';
    this.#owner.fail(new ClusterError('STATE_DAMAGED', `${problem}. ${remedy}`));
  }

  #failure(where: string, cause: unknown): ClusterError {
    if (isStateDamaged(cause)) return cause;
    const remedy = 'Correct the cause and start the node again';
    return machineFailure(this.#owner.id, { where, remedy }, cause);
  }
}
