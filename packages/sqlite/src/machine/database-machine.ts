import { EventEmitter } from 'node:events';
import { join } from 'node:path';
import { realTime } from '@bellwether/basics';
import { CommandRejected, isClusterError } from '@bellwether/cluster';
import type { CommandContext, CommitContext, DurableStateMachine } from '@bellwether/cluster';
import { writeNewFile } from '@bellwether/cluster/internal';
import { CheckProgress } from '../check-progress.ts';
import { databaseFacts } from '../database-facts.ts';
import { compactCopy, type Copy, type OnDamage, verifiedCopy } from '../files/copies.ts';
import { removeDatabase } from '../files/journals.ts';
import { provideTemporaryFiles } from '../files/temporary-files.ts';
import { extractImport, installImport } from '../import/install.ts';
import { OUTBOX } from '../outbox/format.ts';
import { checkHasFunction } from '../sql/interpreter.ts';
import type { LockState } from '../sql/write-lock.ts';
import type { Outcome, Unstored } from '../sql/writer.ts';
import { Timing } from '../timing.ts';
import type { Change, Transactions } from '../types.ts';
import {
  type Condition,
  databaseCodec,
  type DatabaseCommand,
  isSql,
  requiredVersion,
  VERSION,
} from './commands.ts';
import { OpenState } from './open-state.ts';

export const DATABASE_FILE = 'database.sqlite';

/** This replica's private copy of `importFrom`, while it sends it. */
export const IMPORT_COPY_FILE = 'import-source.sqlite';

export type Query = (state: OpenState) => unknown;

interface MachineEvents {
  change: [change: Change];
  /** The outbox has changed, which `change` leaves out. */
  outbox: [];
  /** The state's `control` may have changed. */
  control: [];
  /** The file has been opened, imported or restored, and may have any contents. */
  replaced: [];
  /** A read has found damage, which the next commit reports to the node. */
  damage: [];
  /** The verification of a copy has found damage. */
  unverified: [error: Error];
  condition: [condition: Condition, origin: number];
  /** The write lock has changed. */
  lock: [];
}

/** An SQLite database as a durable state machine. Its listeners must not throw. */
export class DatabaseMachine
  extends EventEmitter<MachineEvents>
  implements DurableStateMachine<DatabaseCommand, Outcome, Query>
{
  readonly durable = true;
  readonly codec = databaseCodec;
  readonly version = VERSION;
  readonly requiredVersion = requiredVersion;
  readonly checks = new CheckProgress();
  readonly databaseFacts = databaseFacts(
    () => join(this.#directory, DATABASE_FILE),
    () => this.#state,
  );
  readonly transactions: Transactions;
  readonly timing: Timing;
  /** The time of the latest entry. */
  lastEntryMs = 0;
  #committedAtMs = 0;
  #reportedLock: LockState | undefined;
  /** Kept here, because the node expects all commits when it reopens the state. */
  #unstored: Unstored | undefined;
  #directory = '';
  #state: OpenState | undefined;
  #endTemporaryFiles: (() => void) | undefined;
  #lastWriteIndex = 0;
  /** Set while a commit replaces the database with an imported one. */
  #installing: Promise<void> | undefined;
  #flushed: Promise<unknown> = Promise.resolve();

  constructor(transactions: Transactions, timing = new Timing()) {
    super();
    this.timing = timing;
    this.setMaxListeners(0);
    this.transactions = transactions;
  }

  /** The directory of the last `open`. */
  get directory(): string {
    return this.#directory;
  }

  /** Undefined while closed. It may be behind the cluster, or about to be rebuilt. */
  get state(): OpenState | undefined {
    return this.#state;
  }

  /** The log's time, if this replica has just applied a new entry. */
  get nowMs(): number {
    if (this.lastEntryMs === 0) return realTime.wallMs();
    return this.lastEntryMs + Math.floor(realTime.nowMs() - this.#committedAtMs);
  }

  /** Every release announces its functions when it opens the database. */
  isNewcomer(id: number): boolean {
    return this.#state !== undefined && this.#state.control.announcements[id] === undefined;
  }

  async open(directory: string): Promise<number> {
    this.#directory = directory;
    await removeDatabase(join(directory, IMPORT_COPY_FILE));
    await this.#openFile();
    if (this.#open.control.import?.phase === 'staged') await this.#install();
    else this.#onReplaced();
    return this.#open.writer.appliedIndex;
  }

  apply(command: DatabaseCommand, context: CommandContext): Outcome {
    // An exception names its entry only here.
    if (command.kind === 'transaction') checkHasFunction(this.transactions, command.name);
    this.lastEntryMs = context.timeMs;
    if ('seed' in command) {
      this.checks.needsPass = true;
      this.#lastWriteIndex = context.index;
    }
    return this.#open.applier.apply(command, context);
  }

  #applyHere(command: DatabaseCommand, context: CommandContext): Outcome {
    const state = this.#open;
    if (command.kind === 'condition') {
      realTime.queueMicrotask(() => this.emit('condition', command, context.origin));
      return { ok: true, value: undefined };
    }
    if (!isSql(command)) {
      realTime.queueMicrotask(() => this.emit('control'));
      return state.applyControl(command, context);
    }
    if (state.control.import?.phase === 'copying' && command.kind !== 'lock') {
      const message = 'the database is being imported: try again when that has finished';
      return { ok: false, error: new CommandRejected(message) };
    }
    if (command.kind === 'check') return this.#check(command, context);
    return state.writer.apply(command, context);
  }

  /** The commands after an import must find the imported database. */
  get needsCommit(): boolean {
    const state = this.#state;
    return state?.control.import?.phase === 'staged' || state?.applier.needsCommit === true;
  }

  shouldCompare(command: DatabaseCommand): boolean {
    return command.kind === 'check';
  }

  commit(index: number, context?: CommitContext): Promise<void> | undefined {
    this.#committedAtMs = realTime.nowMs();
    return this.#open.applier.commit(index, context);
  }

  #onCommitted(unstored: Unstored | undefined): void {
    const { lock } = this.#open.writer;
    this.#unstored = unstored;
    if (lock !== this.#reportedLock) realTime.queueMicrotask(() => this.emit('lock'));
    this.#reportedLock = lock;
  }

  #onStored(changed: readonly string[]): Promise<void> | undefined {
    const { store, control } = this.#open;
    this.#onCommitted(undefined);
    if (control.import?.phase === 'staged') {
      return (this.#installing = this.#install().finally(() => (this.#installing = undefined)));
    }
    const tables = changed.filter((it) => it !== OUTBOX);
    if (tables.length < changed.length) this.emit('outbox');
    if (tables.length > 0) this.emit('change', { tables, index: this.#lastWriteIndex });
    return this.#open.compactor.afterCommit() ?? store.afterCommit();
  }

  query(query: Query): unknown {
    if (this.#installing !== undefined) return this.#installing.then(() => this.query(query));
    try {
      const answer = query(this.#open);
      if (answer instanceof Promise) answer.catch((error: unknown) => this.reportIfDamage(error));
      return answer;
    } catch (error) {
      this.reportIfDamage(error);
      throw error;
    }
  }

  /** Starts a repair if the error, which occurred outside `apply`, shows damage. */
  reportIfDamage(error: unknown): void {
    if (!isClusterError(error, 'STATE_DAMAGED')) return;
    this.#state?.store.fail(error);
    this.emit('damage');
  }

  async flush(): Promise<void> {
    if (this.#installing !== undefined) await this.#installing;
    const flushed = this.#open.flush();
    this.#flushed = Promise.allSettled([this.#flushed, flushed]).then(() => undefined);
    await flushed;
  }

  /** The chunks form an ordinary SQLite file. */
  snapshot(): AsyncGenerator<Uint8Array> {
    return this.#copy(verifiedCopy, (error) => {
      this.emit('unverified', error);
      throw notCopied(error);
    });
  }

  /** Only a running replica has a listener. A recovery keeps whatever is left of a damaged file. */
  snapshotForBackup(): AsyncGenerator<Uint8Array> {
    return this.#copy(compactCopy, (error) => {
      if (this.emit('unverified', error)) throw notCopied(error);
    });
  }

  async *#copy(copy: Copy, onDamage: OnDamage): AsyncGenerator<Uint8Array> {
    const { store } = this.#open;
    try {
      const snapshot = await this.#open.beginSnapshot();
      try {
        yield* copy(store, snapshot, onDamage);
      } finally {
        store.endSnapshot(snapshot);
      }
    } catch (error) {
      if (store === this.#state?.store) this.reportIfDamage(error);
      throw error;
    }
  }

  hasLostFiles(): boolean {
    return this.#installing === undefined && this.#state?.store.files.lostPath !== undefined;
  }

  restore(chunks: AsyncIterable<Uint8Array>, directory: string): Promise<void> {
    return writeNewFile(join(directory, DATABASE_FILE), chunks).then(() => undefined);
  }

  async close(): Promise<void> {
    const state = this.#state;
    this.#state = undefined;
    await this.#flushed;
    await state?.close();
    this.#endTemporaryFiles?.();
    this.#endTemporaryFiles = undefined;
  }

  get #open(): OpenState {
    if (this.#state === undefined) throw new Error('the database is closed');
    return this.#state;
  }

  async #openFile(): Promise<void> {
    const path = join(this.#directory, DATABASE_FILE);
    await installImport(path);
    this.#endTemporaryFiles ??= provideTemporaryFiles(this.#directory);
    const state = await OpenState.open(path, {
      transactions: this.transactions,
      timing: this.timing,
      applyHere: (command, context) => this.#applyHere(command, context),
      checkHealth: () => this.#open.store.checkHealth(),
      onStored: (tables) => this.#onStored(tables),
      onUnstored: (unstored) => this.#onCommitted(unstored),
    });
    if (this.#unstored !== undefined) state.writer.adopt(this.#unstored);
    this.#state = state;
  }

  async #install(): Promise<void> {
    const { tables } = this.#open;
    await extractImport(this.#open, this.#open.control.import!);
    await this.close();
    await this.#openFile();
    this.#onReplaced(tables);
  }

  /** @param former the tables of the previous file, which a load may have dropped */
  #onReplaced(former: readonly string[] = []): void {
    const { writer } = this.#open;
    const tables = [...new Set([...this.#open.tables, ...former])];
    this.emit('replaced');
    this.#lastWriteIndex = writer.appliedIndex;
    this.checks.needsPass = true;
    if (tables.length > 0) this.emit('change', { tables, index: writer.appliedIndex });
    this.emit('control');
  }

  #check(command: DatabaseCommand & { kind: 'check' }, context: CommandContext): Outcome {
    const { store, writer } = this.#open;
    const beganMs = realTime.nowMs();
    store.files.checkIdentity();
    // A pass must read the file, and not the page cache.
    if (command.cursor === '') store.writing.exec('PRAGMA shrink_memory');
    const outcome = writer.apply(command, context);
    this.checks.onCheck(command.cursor, outcome, realTime.nowMs() - beganMs);
    return outcome;
  }
}

/** Not a StateDamaged, for which the replica would give up its file at once. */
const notCopied = (cause: Error): Error =>
  new Error(`the database file is damaged: ${cause.message}`, { cause });
