/** What each kind of write does. The writer surrounds it with an SQLite transaction. */
import { isSqlError, SqlError } from '../errors.ts';
import { SQL_LIMITS } from '../limits.ts';
import type { ResultSet, SqlValue, Transactions } from '../types.ts';
import type { BoundStatement, CommandOf, WriteCommand } from './command-codec.ts';
import { argumentsCodec } from './commands.ts';
import type { Connection } from './connection.ts';
import type { Executor } from './executor.ts';
import { asApplied, atStatement, refused } from './failures.ts';
import type { Meta } from './meta.ts';
import { isApplied, recordMigration } from './migrations.ts';
import { badArgument, parametersOf, valuesFor } from './parameters.ts';
import { storePart, takeSteps } from './parts.ts';
import { ResultBudget } from './rows.ts';
import { classifyScript, type ScriptStatement } from './script.ts';
import { isSavepoint, type StepRunner } from './steps.ts';
import { runFunction, type RunStatement, TransactionEnded } from './transaction.ts';
import { asInteger, untilNul } from './values.ts';

export interface Work {
  /** Whether it may share an SQLite transaction with other commands. It may then run twice. */
  readonly isGroupable?: boolean;
  readonly areForeignKeysOff?: boolean;
  /** Returns the command's result. */
  readonly run: () => unknown;
}

interface Parts {
  readonly connection: Connection;
  readonly meta: Meta;
  readonly executor: Executor;
  readonly steps: StepRunner;
}

const FIND_VIOLATION = 'SELECT "table", parent FROM pragma_foreign_key_check LIMIT 1';

export class Interpreter {
  readonly #connection: Connection;
  readonly #meta: Meta;
  readonly #executor: Executor;
  readonly #steps: StepRunner;
  readonly #transactions: Transactions;

  constructor({ connection, meta, executor, steps }: Parts, transactions: Transactions) {
    this.#connection = connection;
    this.#meta = meta;
    this.#executor = executor;
    this.#steps = steps;
    this.#transactions = transactions;
  }

  workOf(command: WriteCommand, timeMs: number): Work {
    switch (command.kind) {
      case 'statements': {
        const { statements } = command;
        return { isGroupable: this.#isGroupable(statements), run: () => this.#execute(statements) };
      }
      case 'script':
        return this.#scriptWork(command.sql);
      case 'migrate':
        return this.#migrationWork(command, timeMs);
      case 'transaction':
        return this.#functionWork(command, timeMs);
      case 'part':
        return { isGroupable: true, run: () => storePart(this.#meta, command) };
      case 'replay':
        return this.#replayWork(command);
    }
  }

  #isGroupable(statements: readonly BoundStatement[]): boolean {
    // Their plans would leave the cache before they run, and a commit of their own costs less.
    if (statements.length > SQL_LIMITS.cachedStatementsMax) return false;
    try {
      for (const { sql } of statements) if (!this.#executor.plan(sql).isGroupable) return false;
      return true;
    } catch (error) {
      if (isSqlError(error)) return false;
      throw error;
    }
  }

  #execute(statements: readonly BoundStatement[]): ResultSet[] {
    const budget = new ResultBudget();
    const results: ResultSet[] = [];
    try {
      for (const { sql, values } of statements) {
        results.push(this.#executor.execute(this.#executor.plan(sql), values, budget));
      }
    } catch (error) {
      throw atStatement(error, results.length);
    }
    for (const result of results) this.#meta.recordResult(result);
    return results;
  }

  #replayWork(replay: CommandOf<'replay'>): Work {
    const { statements, areForeignKeysOff, number } = replay;
    const isSimple = number === 0 && !areForeignKeysOff && !statements.some(isSavepoint);
    const run = (): void => {
      this.#meta.resetCounters();
      this.#steps.begin(replay);
      let at = 0;
      for (const step of takeSteps(this.#meta, replay)) {
        this.#executor.startStep(at++);
        this.#meta.recordResult(this.#steps.replay(step));
      }
      if (areForeignKeysOff) this.#checkForeignKeys();
    };
    return { isGroupable: isSimple && this.#isGroupable(statements), areForeignKeysOff, run };
  }

  #scriptWork(sql: string): Work {
    let statements: readonly ScriptStatement[];
    try {
      statements = classifyScript(sql);
    } catch (error) {
      return {
        run() {
          throw error;
        },
      };
    }
    // SQLite's procedure for rebuilding a table: sqlite.org/lang_altertable.html#otheralter
    const areForeignKeysOff = statements.some(({ kind }) => kind === 'foreignKeysOff');
    const run = (): void => {
      this.#executeScript(statements);
      if (areForeignKeysOff) this.#checkForeignKeys();
    };
    return { areForeignKeysOff, run };
  }

  #executeScript(statements: readonly ScriptStatement[]): void {
    for (const statement of statements) {
      if (statement.kind === 'foreignKeysOff') continue;
      try {
        this.#meta.recordResult(this.#executor.executeOnce(statement));
      } catch (error) {
        throw atStatement(error, statement.position);
      }
    }
  }

  #migrationWork(migration: CommandOf<'migrate'>, timeMs: number): Work {
    const script = this.#scriptWork(migration.sql);
    const run = (): boolean => {
      if (isApplied(this.#connection, migration)) return false;
      recordMigration(this.#connection, migration, timeMs);
      script.run();
      return true;
    };
    return { ...script, run };
  }

  /** Version 1 logs the call of a function. Every replica runs it, with that version's values. */
  #functionWork({ name, args }: CommandOf<'transaction'>, timeMs: number): Work {
    checkHasFunction(this.#transactions, name);
    const call = { name, body: this.#transactions[name]!, args: argumentsCodec.decode(args) };
    const runStatement: RunStatement = (mode, sql, params) => {
      const plan = this.#guarded(() => this.#executor.plan(sql));
      if (plan.statement.version > 1) throw refused('this statement', 'upgrade all replicas');
      const values = valuesFor(plan.statement.placeholders, parametersOf(params)).map(inVersion1);
      const budget = new ResultBudget();
      const result = this.#guarded(() => {
        if (plan.statement.isQuery) return this.#executor[mode](plan, values, budget);
        const written = this.#steps.atomically(() => this.#executor.execute(plan, values, budget));
        this.#meta.recordResult(written);
        return written;
      });
      return { ...result, rows: result.rows.map((row) => row.map(untilNul)) };
    };
    return { run: () => runFunction(call, timeMs, runStatement) };
  }

  #guarded<T>(action: () => T): T {
    try {
      return action();
    } catch (cause) {
      // OR ROLLBACK and RAISE(ROLLBACK) end the transaction.
      if (isSqlError(cause) && this.#connection.inTransaction) throw asApplied(cause);
      throw new TransactionEnded('the transaction has ended', { cause });
    }
  }

  #checkForeignKeys(): void {
    this.#executor.admitUnwatched(FIND_VIOLATION);
    const [violation] = this.#connection.query(FIND_VIOLATION) as [string, string][];
    if (violation === undefined) return;
    throw new SqlError(
      'SQLITE_CONSTRAINT_FOREIGNKEY',
      `FOREIGN KEY constraint failed: a row of ${violation[0]} has no parent in ${violation[1]}`,
    );
  }
}

function inVersion1(value: SqlValue, at: number): SqlValue {
  if (untilNul(value) === value) return asInteger(value);
  throw badArgument(`parameter ${at + 1} contains a NUL character: remove it, or pass a Buffer`);
}

export function checkHasFunction(transactions: Transactions, name: string): void {
  if (Object.hasOwn(transactions, name)) return;
  throw new Error(
    `the log calls the transaction function "${name}", which this replica does not have: ` +
      'add it to the `transactions` option, and restart',
  );
}
