import { kindOf } from '@bellwether/basics';
import { checkInWrite, classify } from '../sql/classify.ts';
import type { Caller, Counters } from '../sql/counters.ts';
import { badArgument, valuesFor } from '../sql/parameters.ts';
import type { Step } from '../sql/rehearsal.ts';
import { savepointSql } from '../sql/steps.ts';
import type { ResultSet, Statement } from '../types.ts';

/** The code that begins a transaction. */
export interface Beginner {
  /** Undefined for a script whose release sends no counters. */
  readonly caller: Caller | undefined;
  /** True if its other writes wait for the transaction, before they can even join the queue. */
  readonly hasWaitingWrites: () => boolean;
}

/** An open transaction, on this process's replica or on another's. Its calls must not overlap. */
export interface Session {
  readonly timeMs: number;
  /** Aborts, with the error, if the transaction is rolled back without being asked to. */
  readonly signal: AbortSignal;
  /** Runs the steps atomically. */
  run(steps: readonly Step[]): Promise<ResultSet[]>;
  /**
   * A rollback rejects only with TRANSACTION_CONFLICT: what the transaction read was not valid.
   *
   * @returns the counters that it has set, if its replica reports them
   */
  finish(how: 'commit' | 'rollback'): Promise<Partial<Counters> | undefined>;
  extend(timeoutMs: number): void;
}

/** Checks a statement of a transaction. @param rows what a query returns */
export function stepOf(statement: Statement, rows: 'execute' | 'first' = 'execute'): Step {
  if (typeof statement !== 'object' || statement === null) {
    throw badArgument(`the statement is ${kindOf(statement)}: pass { sql, params }`);
  }
  const savepoint = savepointSql(statement.sql);
  if (savepoint !== undefined) return { sql: savepoint, values: [], mode: 'write' };
  const classified = classify(statement.sql);
  const { sql, kind, isQuery, placeholders } = classified;
  if (!isQuery && kind !== 'foreignKeysOff') checkInWrite(classified);
  return { sql, values: valuesFor(placeholders, statement.params), mode: isQuery ? rows : 'write' };
}
