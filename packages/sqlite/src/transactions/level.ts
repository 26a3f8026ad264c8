/* The `tx` of an interactive transaction, or of a savepoint in one. */
import { kindOf, onceAborted, rethrowLater } from '@bellwether/basics';
import { atStatement } from '../sql/failures.ts';
import { badArgument, parametersOf } from '../sql/parameters.ts';
import type { Step } from '../sql/rehearsal.ts';
import { toRow, withLazyRowid } from '../sql/rows.ts';
import { classifyScript, forProposal } from '../sql/script.ts';
import { misused } from '../sql/transaction.ts';
import type {
  InteractiveTransaction,
  ResultSet,
  RunResult,
  SqlArguments,
  Statement,
} from '../types.ts';
import type { Scope } from './scope.ts';
import { stepOf } from './session.ts';

export type Callback<R = unknown> = (tx: InteractiveTransaction) => R;
export type Steps = readonly Step[];

interface Transaction {
  readonly timeMs: number;
  readonly signal: AbortSignal;
  readonly scope: Scope;
  run(steps: Steps): Promise<ResultSet[]>;
}

const ENDED = 'the transaction has ended: await every use of tx before its callback returns';

export class Level {
  readonly calls: InteractiveTransaction;
  readonly #transaction: Transaction;
  readonly #depth: number;
  readonly #running = new Set<Promise<unknown>>();
  #inner: { readonly level: Level; readonly ended: Promise<unknown> } | undefined;
  #state: 'open' | 'closing' | 'abandoned' = 'open';

  constructor(transaction: Transaction, depth = 0) {
    this.#transaction = transaction;
    this.#depth = depth;
    this.calls = callsOf(
      transaction.timeMs,
      (toSteps) => this.#start(() => runChecked(transaction, toSteps)),
      (callback) => this.#start((level) => level.#nest(callback)),
    );
  }

  get isOpen(): boolean {
    return this.#state === 'open';
  }

  get takesPuts(): boolean {
    return this.#state !== 'closing';
  }

  call<R>(callback: Callback<R>): R {
    return this.#transaction.scope.run(this, () => callback(this.calls));
  }

  /** Waits for the calls that the program has not awaited. If one fails, so does the whole level. */
  async close(): Promise<void> {
    if (this.#state === 'abandoned') throw misused(ENDED);
    this.#state = 'closing';
    this.leaveScope();
    if (this.#running.size === 0) return;
    const { signal } = this.#transaction;
    await new Promise((resolve, reject) => {
      signal.throwIfAborted();
      const stopListening = onceAborted(signal, () => reject(signal.reason));
      Promise.all(this.#running).finally(stopListening).then(resolve, reject);
    });
  }

  abandon(): void {
    this.#state = 'abandoned';
    this.leaveScope();
    this.#inner?.level.abandon();
  }

  leaveScope(): void {
    this.#transaction.scope.onEnded(this);
  }

  #start<T>(work: (level: Level) => Promise<T>): Promise<T> {
    const inner = this.#inner?.level;
    if (inner !== undefined && this.#transaction.scope.isInside(inner)) return inner.#start(work);
    if (!this.isOpen) return this.#refuse();
    const result = this.#afterInner(work);
    const forget = (): unknown => this.#running.delete(result);
    this.#running.add(result);
    result.then(forget, forget);
    return result;
  }

  /** A call from outside a savepoint must not be undone by that savepoint's rollback. */
  async #afterInner<T>(work: (level: Level) => Promise<T>): Promise<T> {
    while (this.#inner !== undefined) await this.#inner.ended;
    return this.#state === 'abandoned' ? this.#refuse() : work(this);
  }

  #refuse(): Promise<never> {
    return rethrowLater(this.#transaction.signal.reason ?? misused(ENDED));
  }

  #nest(callback: Callback): Promise<unknown> {
    if (typeof callback !== 'function') throw badArgument('tx.transaction() takes a callback');
    const level = new Level(this.#transaction, this.#depth + 1);
    const result = level.#runAsSavepoint(callback).finally(() => (this.#inner = undefined));
    this.#inner = { level, ended: result.catch(() => undefined) };
    return result;
  }

  async #runAsSavepoint(callback: Callback): Promise<unknown> {
    // An outer level that is abandoned rolls this one back too.
    const control = (verb: string) =>
      this.#state === 'abandoned'
        ? this.#refuse()
        : this.#transaction.run([stepOf({ sql: `${verb} "level ${this.#depth}"` })]);
    await control('SAVEPOINT');
    try {
      const value = await this.call(callback);
      await this.close();
      await control('RELEASE');
      return value;
    } catch (error) {
      const undone = Promise.allSettled([control('ROLLBACK TO'), control('RELEASE')]);
      this.abandon();
      await undone;
      throw error;
    }
  }
}

/** A refusal comes later than the return of a synchronous callback, which it must still fail. */
function runChecked(transaction: Transaction, toSteps: () => Steps): Promise<ResultSet[]> {
  try {
    return transaction.run(toSteps());
  } catch (error) {
    return rethrowLater(error);
  }
}

const rowsOf = ({ columns, rows }: ResultSet) => rows.map((values) => toRow(columns, values));

/** Does not read the rowid on the program's behalf. */
function toRunResult(set: ResultSet): RunResult {
  const result = { changes: set.changes, lastInsertRowid: 0, rows: rowsOf(set) } as RunResult;
  return withLazyRowid(result, () => set.lastInsertRowid);
}

/** Each returns a promise of its own, so that a failure which the program ignores is reported. */
function callsOf(
  timeMs: number,
  run: (toSteps: () => Steps) => Promise<ResultSet[]>,
  nest: (callback: Callback) => Promise<unknown>,
): InteractiveTransaction {
  const one = async (rows: 'execute' | 'first', sql: string, args: SqlArguments) =>
    (await run(() => [stepOf({ sql, params: parametersOf(args) }, rows)]))[0]!;
  const executeBatch = async (all: readonly (string | Statement)[]) => run(() => batchSteps(all));
  const calls = {
    timeMs,
    run: async (sql: string, ...args: SqlArguments) => toRunResult(await one('execute', sql, args)),
    all: async (sql: string, ...args: SqlArguments) => rowsOf(await one('execute', sql, args)),
    get: async (sql: string, ...args: SqlArguments) => rowsOf(await one('first', sql, args))[0],
    execute: async (statement: Statement) => (await run(() => [stepOf(statement)]))[0]!,
    batch: async (all: readonly Statement[]) => (await executeBatch(all)).map(toRunResult),
    executeBatch,
    exec: async (script: string) => void (await run(() => scriptSteps(script))),
    transaction: async (callback: Callback) => nest(callback),
  };
  return calls satisfies Record<keyof InteractiveTransaction, unknown> as InteractiveTransaction;
}

const scriptSteps = (script: string): Step[] =>
  classifyScript(forProposal(script)).map(({ sql, isQuery }) => ({
    sql,
    values: [],
    mode: isQuery ? 'execute' : 'write',
  }));

export function batchSteps(batch: readonly (string | Statement)[]): Step[] {
  if (!Array.isArray(batch)) throw badArgument(`the batch is ${kindOf(batch)}: pass an array`);
  return Array.from(batch, (statement: string | Statement, at) => {
    try {
      return stepOf(typeof statement === 'string' ? { sql: statement } : statement);
    } catch (error) {
      throw atStatement(error, at);
    }
  });
}
