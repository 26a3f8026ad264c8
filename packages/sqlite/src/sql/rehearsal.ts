/**
 * Runs transactions on the writer's connection without committing them. Each builds on those before
 * it that were kept, until the writer discards them all to apply an entry.
 */
import { isSqlError, type SqlError } from '../errors.ts';
import type { ResultSet } from '../types.ts';
import type { BoundStatement, TransactionHeader } from './command-codec.ts';
import type { Connection } from './connection.ts';
import type { Counters } from './counters.ts';
import type { Executor } from './executor.ts';
import type { Meta } from './meta.ts';
import { isSavepoint, KEYS_OFF, type StepRunner } from './steps.ts';

export interface Step extends BoundStatement {
  /** A query returns all rows or the first. Only writes and savepoints enter the log. */
  readonly mode: 'write' | 'execute' | 'first';
}

export type StepOutcome = {
  /** False if the commit could still fail, or has work to do that later statements notice. */
  readonly isFinal: boolean;
} & (
  | { readonly ok: true; readonly value: ResultSet; readonly counters?: Partial<Counters> }
  /** OR ROLLBACK and RAISE(ROLLBACK) end the transaction. */
  | { readonly ok: false; readonly error: SqlError; readonly hasEnded: boolean }
);

interface Parts {
  readonly connection: Connection;
  readonly meta: Meta;
  readonly executor: Executor;
  readonly steps: StepRunner;
  readonly reloadSchema: () => void;
}

/** Its methods throw Postponed and local failures, after which the caller must discard it. */
export class Rehearsal {
  readonly #parts: Parts;
  readonly #savepoint: () => void;
  readonly #release: () => void;
  #isOpen = false;
  #areForeignKeysOff = false;
  #writes = 0;

  constructor(parts: Parts) {
    this.#parts = parts;
    this.#savepoint = parts.connection.compile('SAVEPOINT _bellwether_transaction');
    this.#release = parts.connection.compile('RELEASE _bellwether_transaction');
  }

  get isOpen(): boolean {
    return this.#isOpen;
  }

  /** Only the first transaction can switch foreign keys off. */
  begin({ seed, timeMs, areForeignKeysOff }: TransactionHeader): void {
    const { connection, meta, executor, steps } = this.#parts;
    this.#isOpen = true;
    this.#areForeignKeysOff ||= areForeignKeysOff;
    if (areForeignKeysOff) connection.exec('PRAGMA foreign_keys = OFF');
    executor.startCommand({ index: 0, seed, timeMs });
    steps.begin({ areForeignKeysOff });
    meta.begin();
    this.#savepoint();
    meta.resetCounters();
    executor.resetTotal();
    this.#writes = 0;
  }

  /** @param position of the step in its transaction; it matters only for a query */
  step(step: Step, position: number): StepOutcome {
    const { connection, executor, steps } = this.#parts;
    const { sql, values, mode } = step;
    let isFinal = true;
    try {
      if (mode !== 'write') {
        executor.startStep(-1 - position);
        return { ok: true, value: executor.query(sql, values, mode), isFinal };
      }
      executor.startStep(this.#writes++);
      isFinal = isSavepoint(step) || sql === KEYS_OFF.sql || executor.plan(sql).isGroupable;
      return { ok: true, value: steps.attempt(step), isFinal, counters: executor.counters };
    } catch (error) {
      if (!isSqlError(error)) throw error;
      return { ok: false, error, hasEnded: !connection.inTransaction, isFinal };
    }
  }

  /** Ends a transaction whose steps were all final, so that another can follow. */
  end(how: 'keep' | 'undo'): void {
    const { connection, executor } = this.#parts;
    if (how === 'undo') {
      connection.exec('ROLLBACK TO _bellwether_transaction');
      executor.onRolledBack();
    }
    this.#release();
  }

  discard(): void {
    if (!this.#isOpen) return;
    const { connection, meta, executor, reloadSchema } = this.#parts;
    this.#isOpen = false;
    meta.rollback();
    executor.onRolledBack();
    if (this.#areForeignKeysOff) connection.exec('PRAGMA foreign_keys = ON');
    this.#areForeignKeysOff = false;
    if (executor.hasDefined) reloadSchema();
  }
}
