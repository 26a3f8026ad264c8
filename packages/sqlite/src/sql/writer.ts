/**
 * Applies commands to the database. A run of commands shares one SQLite transaction, but runs end
 * at different places on different replicas, so no outcome may depend on them:
 *
 * - After a statement fails, the run is rolled back and its earlier commands are executed again.
 *   That undoes OR FAIL and survives OR ROLLBACK, and a statement that succeeds needs no savepoint.
 * - A command that cannot be grouped (see `Plan`) has a transaction of its own.
 */
import type { CommandContext } from '@bellwether/cluster';
import { isSqlError } from '../errors.ts';
import type { SqlValue, Transactions } from '../types.ts';
import type { Command, WriteCommand } from './command-codec.ts';
import type { Connection } from './connection.ts';
import type { Counters } from './counters.ts';
import { hashSlice, type Slice } from './digest.ts';
import { Executor } from './executor.ts';
import { asApplied, Postponed } from './failures.ts';
import type { Inputs } from './functions.ts';
import { Interpreter, type Work } from './interpreter.ts';
import { Meta } from './meta.ts';
import { CREATE_MIGRATIONS } from './migrations.ts';
import { Rehearsal } from './rehearsal.ts';
import { StepRunner } from './steps.ts';
import { FunctionFailed } from './transaction.ts';
import { admits, afterBlocked, afterRequest, afterWrite } from './write-lock.ts';
import { type LockState, transactionId } from './write-lock.ts';

export type Outcome<T = unknown> =
  /** The counters are those that a write has set. */
  | { readonly ok: true; readonly value: T; readonly counters?: Partial<Counters> | undefined }
  /** A blocked write had no effect because of the write lock, and may be proposed again. */
  | { readonly ok: false; readonly error: unknown; readonly isBlocked?: true };

export const isBlocked = (outcome: Outcome): boolean => !outcome.ok && outcome.isBlocked === true;

export interface CheckResult extends Slice {
  /** A hash of the outcomes of all writes so far. */
  readonly outcomeHash: number;
}

/** The entries after `storedIndex` that changed no table, and are not in the file yet. */
export interface Unstored {
  readonly storedIndex: number;
  readonly index: number;
  readonly outcomeHash: number;
  readonly lock: LockState;
}

interface Entry extends Inputs {
  readonly work: Work;
  /** The lock's `lastWrite` if the work succeeds. */
  readonly id: number;
}

const NO_SEED = new Uint8Array(0);
const DONE: Outcome = { ok: true, value: undefined };
const BLOCKED: Outcome = { ok: false, error: 'the write lock is taken', isBlocked: true };

/**
 * After Postponed, a method has had no effect and may be called again. Any other exception means that
 * this replica cannot continue, and the connection must be closed.
 */
export class Writer {
  /** Grows whenever a commit may have changed the schema. */
  schemaGeneration = 0;
  readonly executor: Executor;
  /** It may begin only between runs. */
  readonly rehearsal: Rehearsal;
  readonly #connection: Connection;
  readonly #meta: Meta;
  readonly #interpreter: Interpreter;
  readonly #changed = new Set<string>();
  /** The successful commands since the last commit. */
  #run: Entry[] = [];
  #isRunRolledBack = false;
  /** The last command that has an outcome. */
  #index: number;
  #appliedIndex: number;

  constructor(connection: Connection, transactions: Transactions = {}) {
    this.#connection = connection;
    const meta = (this.#meta = new Meta(connection));
    this.#index = this.#appliedIndex = meta.storedIndex;
    connection.exec(CREATE_MIGRATIONS);
    const executor = (this.executor = new Executor(connection));
    const parts = { connection, meta, executor, steps: new StepRunner(connection, executor) };
    this.#interpreter = new Interpreter(parts, transactions);
    this.rehearsal = new Rehearsal({ ...parts, reloadSchema: () => this.#reloadSchema() });
    this.#reloadSchema();
  }

  /** Readers see the effect of all entries up to here. */
  get appliedIndex(): number {
    return this.#appliedIndex;
  }

  get lock(): LockState {
    return this.#meta.lock;
  }

  get isStored(): boolean {
    return this.#appliedIndex === this.#meta.storedIndex;
  }

  apply(command: Command, context: CommandContext): Outcome {
    if (this.changesTables(command, context)) return this.#write(command as WriteCommand, context);
    const meta = this.#meta;
    let outcome = DONE;
    if (command.kind === 'check') outcome = { ok: true, value: this.#check(command.cursor) };
    else if (command.kind === 'lock') meta.lock = afterRequest(meta.lock, command, context);
    else if (!admits(meta.lock, command, context)) {
      meta.lock = afterBlocked(meta.lock, context);
      outcome = BLOCKED;
    }
    this.#index = context.index;
    return outcome;
  }

  changesTables(command: Command, context: CommandContext): boolean {
    if (command.kind === 'check' || command.kind === 'lock') return false;
    if (command.kind === 'replay' && command.statements.length === 0) return false;
    return admits(this.lock, command, context);
  }

  /** Applies a command of trusted SQL. An SqlError from `work` undoes it, and is its outcome. */
  applyWith<T>(context: CommandContext, work: (connection: Connection) => T): Outcome<T> {
    const { index, timeMs } = context;
    const run = (): T => {
      this.executor.hasDefined = true;
      return work(this.#connection);
    };
    this.rehearsal.discard();
    const entry = { index, timeMs, seed: NO_SEED, work: { run }, id: this.lock.lastWrite };
    const outcome = this.#applyAlone(entry) as Outcome<T>;
    return outcome.ok ? { ok: true, value: outcome.value } : outcome;
  }

  /** Commits the run, and returns the tables that may have changed since the previous call. */
  commit(index: number): string[] {
    this.#index = index;
    this.store();
    const tables = [...this.#changed];
    this.#changed.clear();
    return tables;
  }

  /** Commits all commands so far. */
  store(): void {
    this.rehearsal.discard();
    this.#repeatRun();
    this.#commit(this.#index);
  }

  /** Like `commit` where there is no run, but leaves the file alone, and so does not need its lock. */
  commitInMemory(index: number): Unstored {
    this.#index = this.#appliedIndex = index;
    const { storedIndex, outcomeHash, lock } = this.#meta;
    return { storedIndex, index, outcomeHash, lock };
  }

  /** Continues from another writer's `commitInMemory`, if the file is as that one left it. */
  adopt({ storedIndex, index, outcomeHash, lock }: Unstored): void {
    if (storedIndex !== this.#meta.storedIndex) return;
    Object.assign(this.#meta, { outcomeHash, lock });
    this.commitInMemory(index);
  }

  /** Call it when another connection has committed. This one must have nothing to commit. */
  reload(schema: 'same' | 'changed'): void {
    this.rehearsal.discard();
    this.#meta.load();
    this.#index = this.#appliedIndex = this.#meta.storedIndex;
    if (schema === 'same') return;
    this.#meta.resetTemporaryObjects();
    this.#reloadSchema();
  }

  getMeta(key: string): SqlValue | undefined {
    return this.#meta.get(key);
  }

  /** Call it inside `applyWith`. */
  setMeta(key: string, value: SqlValue): void {
    this.#meta.set(key, value);
  }

  #write(command: WriteCommand, context: CommandContext): Outcome {
    const { index } = context;
    const { kind, seed, timeMs = context.timeMs } = command;
    this.rehearsal.discard();
    if (this.#isRunRolledBack) this.store();
    const work = this.#interpreter.workOf(command, timeMs);
    const id =
      kind === 'replay'
        ? transactionId(seed, command.after)
        : kind === 'part'
          ? command.after
          : index;
    const entry = { index, timeMs, seed, work, id };
    return work.isGroupable === true ? this.#applyGrouped(entry) : this.#applyAlone(entry);
  }

  #applyGrouped(entry: Entry): Outcome {
    const meta = this.#meta;
    const { outcomeHash } = meta;
    meta.begin();
    this.executor.startCommand(entry);
    try {
      const value = entry.work.run();
      meta.lock = afterWrite(meta.lock, entry.id);
      this.#run.push(entry);
      return this.#succeeded(entry, value);
    } catch (error) {
      meta.outcomeHash = outcomeHash;
      return this.#failed(entry, error);
    }
  }

  #applyAlone(entry: Entry): Outcome {
    const meta = this.#meta;
    if (this.#run.length > 0) this.store();
    const { outcomeHash, lock } = meta;
    const { areForeignKeysOff = false, run } = entry.work;
    if (areForeignKeysOff) this.#connection.exec('PRAGMA foreign_keys = OFF');
    this.executor.startCommand(entry);
    try {
      meta.beginAlone();
      const value = run();
      this.executor.endCommand();
      meta.lock = afterWrite(lock, entry.id);
      this.#commit(entry.index);
      return this.#succeeded(entry, value);
    } catch (error) {
      Object.assign(meta, { outcomeHash, lock });
      return this.#failed(entry, error);
    } finally {
      if (areForeignKeysOff) this.#connection.exec('PRAGMA foreign_keys = ON');
      if (this.executor.hasDefined && !this.#connection.inTransaction) this.#reloadSchema();
    }
  }

  #succeeded({ index }: Entry, value: unknown): Outcome {
    this.#index = index;
    for (const tables of this.executor.changed) for (const name of tables) this.#changed.add(name);
    return { ok: true, value, counters: this.executor.counters };
  }

  #failed({ index, id }: Entry, error: unknown): Outcome {
    const isResult = isSqlError(error) || error instanceof FunctionFailed;
    if (!isResult && !(error instanceof Postponed)) throw error;
    this.#meta.rollback();
    this.executor.onRolledBack();
    this.#isRunRolledBack = this.#run.length > 0;
    if (!isResult) throw error;
    // A replica that has diverged must still agree on the lock. Only a transaction has dependants.
    if (id === index) this.#meta.lock = afterWrite(this.#meta.lock, id);
    this.#meta.recordFailure(isSqlError(error) ? asApplied(error).code : 'FUNCTION_FAILED');
    this.#index = index;
    return { ok: false, error: isSqlError(error) ? error : error.cause };
  }

  /** A commit follows, so that no command is repeated twice. */
  #repeatRun(): void {
    if (!this.#isRunRolledBack) return;
    const { executor } = this;
    const { gate } = executor;
    const { outcomeHash } = this.#meta;
    this.#meta.begin();
    executor.gate = undefined;
    for (const entry of this.#run) {
      executor.startCommand(entry);
      try {
        entry.work.run();
      } catch (cause) {
        if (!isSqlError(cause)) throw cause;
        throw new Error(`the write at index ${entry.index} could not be repeated`, { cause });
      }
    }
    executor.gate = gate;
    this.#meta.outcomeHash = outcomeHash;
    this.#isRunRolledBack = false;
  }

  #commit(index: number): void {
    this.#meta.commit(index);
    this.executor.onCommitted();
    this.#appliedIndex = index;
    this.#run = [];
  }

  /** Runs outside of a transaction, so that no rollback removes the guards. */
  #reloadSchema(): void {
    this.executor.reloadSchema();
    this.executor.currentSchema();
    this.schemaGeneration++;
  }

  #check(cursor: string): CheckResult {
    this.rehearsal.discard();
    if (this.#isRunRolledBack) this.store();
    const slice = hashSlice(this.#connection, this.executor.currentSchema(), cursor);
    return { ...slice, outcomeHash: this.#meta.outcomeHash };
  }
}
