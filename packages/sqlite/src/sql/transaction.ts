/** Runs a function of the `transactions` option, whose statements are synchronous. */
import { types } from 'node:util';
import { SqlError } from '../errors.ts';
import type { ResultSet, RunResult, SqlArguments, Transaction, Transactions } from '../types.ts';
import { toRunResult } from './rows.ts';

/** Carries what a function threw, which is its result even if it looks like a local failure. */
export class FunctionFailed extends Error {}

/** Carries an error that ends the transaction even if the function catches it. */
export class TransactionEnded extends Error {}

export interface FunctionCall {
  readonly name: string;
  readonly body: Transactions[string];
  readonly args: readonly unknown[];
}

export type RunStatement = (
  mode: 'execute' | 'first',
  sql: string,
  args: SqlArguments,
) => ResultSet;

/** @throws FunctionFailed, an SqlError or the cause of a TransactionEnded; the caller rolls back */
export function runFunction(
  { name, body, args }: FunctionCall,
  timeMs: number,
  run: RunStatement,
): unknown {
  let hasReturned = false;
  let ended: TransactionEnded | undefined;
  const tx = transactionOf(timeMs, (mode, sql, params) => {
    if (hasReturned)
      throw misused('the transaction has ended: use tx only until its function returns');
    if (ended !== undefined) throw ended.cause;
    requireStack();
    try {
      return run(mode, sql, params);
    } catch (error) {
      if (error instanceof TransactionEnded) ended = error;
      throw ended?.cause ?? error;
    }
  });
  let value: unknown;
  let failure: FunctionFailed | undefined;
  try {
    value = body(tx, ...(args as never[]));
  } catch (cause) {
    failure = new FunctionFailed(name, { cause });
  }
  hasReturned = true;
  // Its rejection has no other handler, and would end the process.
  if (types.isPromise(value)) value.catch(() => {});
  if (ended !== undefined) throw ended.cause;
  if (failure !== undefined) throw failure;
  if (!types.isPromise(value)) return value;
  throw misused(
    `the transaction function ${name} returned a promise: remove async and await from it`,
  );
}

export const misused = (message: string): SqlError => new SqlError('TRANSACTION_MISUSED', message);

function transactionOf(timeMs: number, run: RunStatement): Transaction {
  const call = <R>(mode: 'execute' | 'first', sql: string, args: SqlArguments) =>
    toRunResult(run(mode, sql, args)) as RunResult<R>;
  return {
    timeMs,
    run: <R>(sql: string, ...args: SqlArguments) => call<R>('execute', sql, args),
    all: <R>(sql: string, ...args: SqlArguments) => call<R>('execute', sql, args).rows,
    get: (sql, ...args) => call<never>('first', sql, args).rows[0],
  };
}

/** As arguments, these take 64 KiB of stack. */
const STACK_RESERVE = new Array<number>(8192).fill(0);

/**
 * Makes a function with endless recursion overflow the stack here, where the error is its own.
 * Inside the executor, the error would count as a local failure.
 */
function requireStack(): void {
  Reflect.apply(Function.prototype, undefined, STACK_RESERVE);
}
