/** Runs a user's transaction function inside the writer's SQLite transaction. */
import { types } from 'node:util';
import { isSqlError, SqlError } from '../errors.ts';
import type {
  ResultSet,
  RunResult,
  SqlArguments,
  SqlValue,
  Transaction,
  Transactions,
} from '../types.ts';
import type { Connection } from './connection.ts';
import type { Executor, Plan } from './executor.ts';
import { parametersOf, valuesFor } from './parameters.ts';
import { ResultBudget, toRunResult } from './rows.ts';

/** Carries what a function threw, which is its result even if it looks like a local failure. */
export class FunctionFailed extends Error {}

export class TransactionRunner {
  readonly #connection: Connection;
  readonly #executor: Executor;
  readonly #onResult: (result: ResultSet) => void;
  readonly #savepoint: () => void;
  readonly #release: () => void;
  /** An error that ends the transaction even if the function catches it. */
  #fatal: { readonly error: unknown } | undefined;
  #current: Transaction | undefined;

  constructor(connection: Connection, executor: Executor, onResult: (result: ResultSet) => void) {
    this.#connection = connection;
    this.#executor = executor;
    this.#onResult = onResult;
    this.#savepoint = connection.compile('SAVEPOINT statement');
    this.#release = connection.compile('RELEASE statement');
  }

  /** @throws FunctionFailed, an SqlError or a local failure; the caller then rolls back */
  run(name: string, body: Transactions[string], args: readonly unknown[], timeMs: number): unknown {
    const tx = (this.#current = this.#newTransaction(timeMs));
    let value: unknown;
    let failure: FunctionFailed | undefined;
    try {
      value = body(tx, ...(args as never[]));
    } catch (cause) {
      failure = new FunctionFailed(name, { cause });
    }
    const fatal = this.#fatal;
    this.#current = this.#fatal = undefined;
    // Its rejection has no other handler, and would end the process on every replica.
    if (types.isPromise(value)) value.catch(() => {});
    if (fatal !== undefined) throw fatal.error;
    if (failure !== undefined) throw failure;
    if (!types.isPromise(value)) return value;
    throw new SqlError(
      'TRANSACTION_MISUSED',
      `the transaction function ${name} returned a promise: remove async and await from it`,
    );
  }

  #newTransaction(timeMs: number): Transaction {
    const call = <R>(method: 'execute' | 'first', sql: string, args: SqlArguments) =>
      toRunResult(this.#call(tx, method, sql, args)) as RunResult<R>;
    const tx: Transaction = {
      timeMs,
      run: <R>(sql: string, ...args: SqlArguments) => call<R>('execute', sql, args),
      all: <R>(sql: string, ...args: SqlArguments) => call<R>('execute', sql, args).rows,
      get: (sql, ...args) => call<never>('first', sql, args).rows[0],
    };
    return tx;
  }

  #call(tx: Transaction, method: 'execute' | 'first', sql: string, args: SqlArguments): ResultSet {
    if (tx !== this.#current) {
      const message = 'the transaction has ended: use tx only until its function returns';
      throw new SqlError('TRANSACTION_MISUSED', message);
    }
    if (this.#fatal !== undefined) throw this.#fatal.error;
    requireStack();
    const plan = this.#guarded(() => this.#executor.plan(sql));
    const values = valuesFor(plan.statement.placeholders, parametersOf(args));
    const budget = new ResultBudget();
    return this.#guarded(() =>
      plan.statement.isQuery
        ? this.#executor[method](plan, values, budget)
        : this.#write(plan, values, budget),
    );
  }

  /** The savepoint makes a failed statement change nothing, also with OR FAIL. */
  #write(plan: Plan, values: readonly SqlValue[], budget: ResultBudget): ResultSet {
    this.#savepoint();
    try {
      const result = this.#executor.execute(plan, values, budget);
      this.#release();
      this.#onResult(result);
      return result;
    } catch (error) {
      if (isSqlError(error) && this.#connection.inTransaction) {
        this.#connection.exec('ROLLBACK TO statement; RELEASE statement');
      }
      throw error;
    }
  }

  #guarded<T>(action: () => T): T {
    try {
      return action();
    } catch (error) {
      // OR ROLLBACK and RAISE(ROLLBACK) end the transaction.
      if (!isSqlError(error) || !this.#connection.inTransaction) this.#fatal = { error };
      throw error;
    }
  }
}

/** As arguments, these take 64 KiB of stack. */
const STACK_RESERVE = new Array<number>(8192).fill(0);

/**
 * Makes a function with endless recursion overflow the stack here, where the error is its own.
 * Inside the executor, the error would count as a local failure on every replica.
 */
function requireStack(): void {
  Reflect.apply(Function.prototype, undefined, STACK_RESERVE);
}
