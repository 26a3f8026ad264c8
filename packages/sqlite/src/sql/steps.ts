/** The statements of a transaction. The same code rehearses them and applies them. */
import { isSqlError } from '../errors.ts';
import type { ResultSet } from '../types.ts';
import type { BoundStatement, LoggedStep } from './command-codec.ts';
import type { Connection } from './connection.ts';
import type { Executor } from './executor.ts';
import { refused } from './failures.ts';
import { DELETE_ACTIONS } from './pragmas.ts';
import { isReserved } from './refusals.ts';
import { ResultBudget } from './rows.ts';
import { verbPosition } from './syntax.ts';
import { hasDeleteActions } from './temporary.ts';
import { keyAt, nameOf, statementsOf, tokensOf } from './tokens.ts';
import { quoteName } from './values.ts';

const noResult = (): ResultSet => ({
  changes: 0,
  lastInsertRowid: 0,
  columns: [],
  rows: [],
});

const SAVEPOINT_VERBS = new Map([
  ['savepoint', 'SAVEPOINT'],
  ['release', 'RELEASE'],
  ['release savepoint', 'RELEASE'],
  ...['to', 'to savepoint', 'transaction to', 'transaction to savepoint'].map(
    (words) => [`rollback ${words}`, 'ROLLBACK TO'] as const,
  ),
]);

/** Returns the canonical form of a SAVEPOINT, RELEASE or ROLLBACK TO; undefined for other SQL. */
export function savepointSql(sql: string): string | undefined {
  if (!/^\s*(?:savepoint|release|rollback|--|\/\*)/i.test(sql)) return undefined;
  const [tokens = [], second] = statementsOf(sql);
  const words = tokens.slice(0, -1).map((_, at) => keyAt(tokens, at));
  const verb = SAVEPOINT_VERBS.get(words.join(' '));
  const name = nameOf(tokens.at(-1));
  if (verb === undefined || second !== undefined || name === '') return undefined;
  if (isReserved(name)) throw refused(`the savepoint ${name}`, 'the name is reserved');
  return `${verb} ${quoteName(name)}`;
}

export const isSavepoint = ({ sql }: BoundStatement): boolean =>
  /^(?:SAVEPOINT|RELEASE|ROLLBACK TO) "/.test(sql);

/** The header switches foreign keys off for the whole transaction. This step says where it asked. */
export const KEYS_OFF = { sql: 'PRAGMA foreign_keys = OFF', values: [], mode: 'write' } as const;

function isDelete(sql: string): boolean {
  const tokens = [...tokensOf(sql)];
  return keyAt(tokens, verbPosition(tokens)) === 'delete';
}

export class StepRunner {
  readonly #connection: Connection;
  readonly #executor: Executor;
  readonly #savepoint: () => void;
  readonly #release: () => void;
  #foreignKeys: 'on' | 'off' | 'expectedOn' = 'on';

  constructor(connection: Connection, executor: Executor) {
    this.#connection = connection;
    this.#executor = executor;
    this.#savepoint = connection.compile('SAVEPOINT _bellwether_statement');
    this.#release = connection.compile('RELEASE _bellwether_statement');
  }

  begin({ areForeignKeysOff }: { readonly areForeignKeysOff: boolean }): void {
    this.#foreignKeys = areForeignKeysOff ? 'expectedOn' : 'on';
  }

  /** Executes a write. If it fails it changes nothing, also with OR FAIL. */
  attempt(step: BoundStatement): ResultSet {
    return isSavepoint(step) ? this.#execute(step) : this.atomically(() => this.#execute(step));
  }

  atomically(write: () => ResultSet): ResultSet {
    this.#savepoint();
    try {
      const result = write();
      this.#release();
      return result;
    } catch (error) {
      if (isSqlError(error) && this.#connection.inTransaction) this.#undo();
      throw error;
    }
  }

  /** A step that failed is repeated too, because it may have set `last_insert_rowid()`. */
  replay(step: LoggedStep): ResultSet {
    if (!step.hasFailed) return this.#execute(step);
    if (isSavepoint(step)) return noResult();
    this.#savepoint();
    try {
      this.#execute(step);
    } catch (error) {
      if (!isSqlError(error) || !this.#connection.inTransaction) throw error;
    }
    this.#undo();
    return noResult();
  }

  #execute(step: BoundStatement): ResultSet {
    if (!isSavepoint(step)) {
      return this.#foreignKeys === 'on' ? this.#statement(step) : this.#withoutKeys(step);
    }
    this.#connection.exec(step.sql);
    if (step.sql.startsWith('ROLLBACK')) this.#executor.onRolledBack();
    return noResult();
  }

  #statement({ sql, values }: BoundStatement): ResultSet {
    return this.#executor.execute(this.#executor.plan(sql), values, new ResultBudget());
  }

  /** As in a script, a DELETE outside the pragma's section cascades. */
  #withoutKeys(step: BoundStatement): ResultSet {
    if (step.sql === KEYS_OFF.sql) {
      this.#foreignKeys = 'off';
      return noResult();
    }
    if (this.#executor.plan(step.sql).statement.kind === 'foreignKeysOn') {
      this.#foreignKeys = 'expectedOn';
    }
    if (this.#foreignKeys === 'off' || !isDelete(step.sql) || hasDeleteActions(this.#connection)) {
      return this.#statement(step);
    }
    this.#statement({ sql: `PRAGMA ${DELETE_ACTIONS} = ON`, values: [] });
    const result = this.#statement(step);
    this.#statement({ sql: `PRAGMA ${DELETE_ACTIONS} = OFF`, values: [] });
    return result;
  }

  #undo(): void {
    this.#connection.exec('ROLLBACK TO _bellwether_statement; RELEASE _bellwether_statement');
    this.#executor.onRolledBack();
  }
}
