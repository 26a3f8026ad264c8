/**
 * Applies commands to the database. A run of commands shares one SQLite transaction, but runs end
 * at different places on different replicas, so no outcome may depend on them:
 *
 * - After a statement fails, the run is rolled back and its earlier commands are executed again.
 *   That undoes OR FAIL and survives OR ROLLBACK, and a statement that succeeds needs no savepoint.
 * - A command that cannot be grouped (see `Plan`) has a transaction of its own.
 */
import type { CommandContext } from '@bellwether/cluster';
import { isSqlError, SqlError } from '../errors.ts';
import type { ResultSet, SqlValue, Transactions } from '../types.ts';
import { type Classified, classifyScript } from './classify.ts';
import type { BoundStatement, Command, CommandOf } from './command-codec.ts';
import { argumentsCodec } from './commands.ts';
import type { Connection } from './connection.ts';
import { hashSlice, type Slice } from './digest.ts';
import { Executor } from './executor.ts';
import { atStatement } from './failures.ts';
import type { Inputs } from './functions.ts';
import { Meta } from './meta.ts';
import { CREATE_MIGRATIONS, isApplied, recordMigration } from './migrations.ts';
import { ResultBudget } from './rows.ts';
import { FunctionFailed, TransactionRunner } from './transaction.ts';

export type Outcome<T = unknown> =
  { readonly ok: true; readonly value: T } | { readonly ok: false; readonly error: unknown };

export interface CheckResult extends Slice {
  /** A hash of the outcomes of all writes so far. */
  readonly outcomeHash: number;
}

interface Grouped extends Inputs {
  readonly statements: readonly BoundStatement[];
}

const NO_SEED = new Uint8Array(0);

/** Its methods throw only if this replica cannot continue. The connection must then be closed. */
export class Writer {
  /** Grows whenever a commit may have changed the schema. */
  schemaGeneration = 0;
  readonly #connection: Connection;
  readonly #transactions: Transactions;
  readonly #meta: Meta;
  readonly #executor: Executor;
  readonly #runner: TransactionRunner;
  readonly #changed = new Set<string>();
  /** The successful commands of the open SQLite transaction. */
  #run: Grouped[] = [];

  constructor(connection: Connection, transactions: Transactions = {}) {
    this.#connection = connection;
    this.#transactions = transactions;
    this.#meta = new Meta(connection);
    connection.exec(CREATE_MIGRATIONS);
    this.#executor = new Executor(connection);
    this.#runner = new TransactionRunner(connection, this.#executor, (result) =>
      this.#meta.recordResult(result),
    );
    this.#reloadSchema();
  }

  /** The index that is stored with the last commit. */
  get appliedIndex(): number {
    return this.#meta.appliedIndex;
  }

  apply(command: Command, context: CommandContext): Outcome {
    const { index, timeMs } = context;
    if (command.kind === 'check') return { ok: true, value: this.#check(command.cursor) };
    const inputs = { index, timeMs, seed: command.seed };
    switch (command.kind) {
      case 'statements':
        return this.#isGroupable(command.statements)
          ? this.#applyGrouped({
              index,
              timeMs,
              seed: command.seed,
              statements: command.statements,
            })
          : this.#applyAlone(inputs, () => this.#recorded(this.#execute(command.statements)));
      case 'script':
        return this.#applyScript(inputs, command.sql, (run) => run());
      case 'migrate':
        return this.#applyMigration(inputs, command);
      case 'transaction':
        return this.#applyFunction(inputs, command);
    }
  }

  /** Applies a command of trusted SQL. An SqlError from `work` undoes it, and is its outcome. */
  applyWith<T>(context: CommandContext, work: (connection: Connection) => T): Outcome<T> {
    return this.#applyAlone({ index: context.index, timeMs: context.timeMs, seed: NO_SEED }, () => {
      this.#executor.hasDefined = true;
      return work(this.#connection);
    });
  }

  /** Commits the run, and returns the tables that may have changed since the previous call. */
  commit(index: number): string[] {
    this.#commitRun(index);
    const tables = [...this.#changed];
    this.#changed.clear();
    return tables;
  }

  /** @throws SqlError MIGRATION_CHANGED */
  hasMigration(migration: CommandOf<'migrate'>): boolean {
    return isApplied(this.#connection, migration);
  }

  getMeta(key: string): SqlValue | undefined {
    return this.#meta.get(key);
  }

  /** Call it inside `applyWith`. */
  setMeta(key: string, value: SqlValue): void {
    this.#meta.set(key, value);
  }

  #isGroupable(statements: readonly BoundStatement[]): boolean {
    try {
      for (const { sql } of statements) if (!this.#executor.plan(sql).isGroupable) return false;
      return true;
    } catch (error) {
      if (isSqlError(error)) return false;
      throw error;
    }
  }

  #applyGrouped(command: Grouped): Outcome {
    this.#meta.begin();
    this.#executor.startCommand(command);
    try {
      const value = this.#recorded(this.#execute(command.statements));
      this.#run.push(command);
      this.#keepChanged();
      return { ok: true, value };
    } catch (error) {
      if (!isSqlError(error)) throw error;
      this.#meta.rollback();
      this.#meta.recordFailure(error.code);
      if (this.#run.length > 0) this.#repeatRun(command.index);
      return { ok: false, error };
    }
  }

  /** Commits afterwards, so that no command is repeated twice. */
  #repeatRun(index: number): void {
    this.#meta.begin();
    for (const command of this.#run) {
      this.#executor.startCommand(command);
      try {
        this.#execute(command.statements);
      } catch (cause) {
        if (!isSqlError(cause)) throw cause;
        throw new Error(`the write at index ${command.index} could not be repeated`, { cause });
      }
    }
    this.#commitRun(index);
  }

  #commitRun(index: number): void {
    this.#meta.commit(index);
    this.#run = [];
  }

  #endRun(): void {
    const last = this.#run.at(-1);
    if (last !== undefined) this.#commitRun(last.index);
  }

  #applyAlone<T>(inputs: Inputs, work: () => T): Outcome<T> {
    this.#endRun();
    const { outcomeHash } = this.#meta;
    this.#meta.beginAlone();
    this.#executor.startCommand(inputs);
    let outcome: Outcome<T>;
    try {
      outcome = { ok: true, value: work() };
      // A schema that cannot be guarded fails the command that creates it.
      this.#executor.currentSchema();
      this.#meta.commit(inputs.index);
      this.#keepChanged();
    } catch (error) {
      if (!isSqlError(error) && !(error instanceof FunctionFailed)) throw error;
      this.#meta.rollback();
      this.#meta.outcomeHash = outcomeHash;
      this.#meta.recordFailure(isSqlError(error) ? error.code : 'FUNCTION_FAILED');
      outcome = { ok: false, error: isSqlError(error) ? error : error.cause };
    }
    if (this.#executor.hasDefined) this.#reloadSchema();
    return outcome;
  }

  #applyScript<T>(inputs: Inputs, sql: string, around: (run: () => void) => T): Outcome<T> {
    let statements: Classified[];
    try {
      statements = classifyScript(sql);
    } catch (error) {
      return this.#applyAlone(inputs, () => {
        throw error;
      });
    }
    const kept = statements.filter(({ kind }) => kind !== 'foreignKeysOff');
    if (kept.length === statements.length) {
      return this.#applyAlone(inputs, () => around(() => this.#executeScript(statements)));
    }
    // SQLite's procedure for rebuilding a table: sqlite.org/lang_altertable.html#otheralter
    this.#endRun();
    this.#connection.exec('PRAGMA foreign_keys = OFF');
    const outcome = this.#applyAlone(inputs, () =>
      around(() => {
        this.#executeScript(statements);
        checkForeignKeys(this.#connection);
      }),
    );
    this.#connection.exec('PRAGMA foreign_keys = ON');
    return outcome;
  }

  #applyMigration(inputs: Inputs, migration: CommandOf<'migrate'>): Outcome<boolean> {
    return this.#applyScript(inputs, migration.sql, (run) => {
      if (isApplied(this.#connection, migration)) return false;
      recordMigration(this.#connection, migration, inputs.timeMs);
      run();
      return true;
    });
  }

  #applyFunction(inputs: Inputs, { name, args }: CommandOf<'transaction'>): Outcome {
    if (!Object.hasOwn(this.#transactions, name)) {
      throw new Error(
        `the log calls the transaction function "${name}", which this replica does not have: ` +
          'add it to the `transactions` option, and restart',
      );
    }
    const body = this.#transactions[name]!;
    const values = argumentsCodec.decode(args);
    return this.#applyAlone(inputs, () => this.#runner.run(name, body, values, inputs.timeMs));
  }

  #execute(statements: readonly BoundStatement[]): ResultSet[] {
    const budget = new ResultBudget();
    const results: ResultSet[] = [];
    try {
      for (const { sql, values } of statements) {
        results.push(this.#executor.execute(this.#executor.plan(sql), values, budget));
      }
      return results;
    } catch (error) {
      throw atStatement(error, results.length);
    }
  }

  #executeScript(statements: readonly Classified[]): void {
    for (const [at, statement] of statements.entries()) {
      if (statement.kind === 'foreignKeysOff') continue;
      try {
        this.#meta.recordResult(this.#executor.executeOnce(statement));
      } catch (error) {
        throw atStatement(error, at);
      }
    }
  }

  #recorded(results: ResultSet[]): ResultSet[] {
    for (const result of results) this.#meta.recordResult(result);
    return results;
  }

  #keepChanged(): void {
    for (const tables of this.#executor.changed) for (const name of tables) this.#changed.add(name);
  }

  /** Runs outside of a transaction, so that no rollback removes the guards. */
  #reloadSchema(): void {
    this.#executor.reloadSchema();
    this.#executor.currentSchema();
    this.schemaGeneration++;
  }

  #check(cursor: string): CheckResult {
    const slice = hashSlice(this.#connection, this.#executor.currentSchema(), cursor);
    return { ...slice, outcomeHash: this.#meta.outcomeHash };
  }
}

function checkForeignKeys(connection: Connection): void {
  const [violation] = connection.query(
    'SELECT "table", parent FROM pragma_foreign_key_check LIMIT 1',
  ) as [string, string][];
  if (violation === undefined) return;
  throw new SqlError(
    'SQLITE_CONSTRAINT_FOREIGNKEY',
    `FOREIGN KEY constraint failed: a row of ${violation[0]} has no parent in ${violation[1]}`,
  );
}
