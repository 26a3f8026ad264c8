/** What Kysely and Knex expect of a connection: statements go to its transaction, if it has one. */
import { realTime } from '@bellwether/basics';
import { SqlError } from '../errors.ts';
import { TIME_LIMITS } from '../limits.ts';
import { classify } from '../sql/classify.ts';
import { DELETE_ACTIONS } from '../sql/pragmas.ts';
import { tokensOf } from '../sql/tokens.ts';
import type { OpenTransaction, ResultSet, Statement } from '../types.ts';
import { type Executor, forMigrations, withMethod } from './common.ts';

/** Each statement of a migration renews its time limit, which for a script takes a call. */
const EXTENSION_INTERVAL_MS = 1000;

const NESTED = 'bellwether_nested';

export const NO_RESULT: ResultSet = { changes: 0, lastInsertRowid: 0, columns: [], rows: [] };

const IS_REFERENCED = `SELECT 1 FROM sqlite_schema AS child, pragma_foreign_key_list(child.name) AS link
  WHERE child.type = 'table' AND link."table" = ? COLLATE NOCASE`;

export class OrmConnection {
  /** Whether DROP TABLE must keep the rows that refer to the table, as in a rebuild. */
  isRebuilding = false;
  readonly #database: Executor;
  #tx: OpenTransaction | undefined;
  /** The number of open transactions inside `#tx`, which are savepoints. */
  #depth = 0;
  #isMigrating = false;
  /** False while a migration itself has switched foreign keys off. */
  #wantsCascades = true;
  #extendedAtMs = -Infinity;

  constructor(database: Executor) {
    this.#database = database;
  }

  get executor(): Executor {
    return this.#tx ?? this.#database;
  }

  get isInTransaction(): boolean {
    return this.#tx !== undefined;
  }

  async execute(statement: Statement): Promise<ResultSet> {
    const { executor } = this;
    if (this.#isMigrating) {
      this.#extend();
      const words = firstWords(statement.sql);
      if (/^pragma (?:main \. )?foreign_keys ./.test(words))
        this.#wantsCascades = / (?:on|1)$/.test(words);
      if (this.#wantsCascades && words.startsWith('delete ')) return cascading(executor, statement);
    }
    if (this.isRebuilding && this.#tx) await protectReferringRows(this.#tx, statement.sql);
    return executor.execute(statement);
  }

  /** Like `execute`, with BEGIN, COMMIT and ROLLBACK. Only for a caller that keeps the connection. */
  async executeOrControl(statement: Statement): Promise<ResultSet> {
    const words = firstWords(statement.sql);
    if (/^begin( deferred| immediate| exclusive)?( transaction)?$/.test(words)) await this.begin();
    else if (/^(commit|end)( transaction)?$/.test(words)) await this.commit();
    else if (/^rollback( transaction)?$/.test(words)) await this.rollback();
    else return this.execute(statement);
    return NO_RESULT;
  }

  async begin(): Promise<void> {
    if (this.#tx === undefined) {
      this.#tx = await withMethod(this.#database, 'begin').begin();
      return;
    }
    await this.#tx.run(`SAVEPOINT ${NESTED}`);
    this.#depth++;
  }

  async commit(): Promise<void> {
    if (this.#depth > 0) {
      await this.#tx!.run(`RELEASE ${NESTED}`);
      this.#depth--;
    } else if (!this.#isMigrating) await this.end('commit');
  }

  async rollback(): Promise<void> {
    if (this.#depth > 0) {
      await this.#tx!.run(`ROLLBACK TO ${NESTED}`);
      return this.commit();
    }
    if (!this.#isMigrating) return this.end('rollback');
    throw new SqlError(
      'TRANSACTION_MISUSED',
      'a migration has ROLLBACK without BEGIN: throw an error to undo it',
    );
  }

  /** Begins a transaction that only `end` ends. It is the migrator's lock, and dies with its holder. */
  async beginMigrations(): Promise<void> {
    this.#tx = await withMethod(forMigrations(this.#database), 'begin').begin();
    this.#isMigrating = this.isRebuilding = true;
    this.#extend();
  }

  /** Ends the outermost transaction. */
  async end(how: 'commit' | 'rollback'): Promise<void> {
    const tx = this.#tx;
    this.#tx = undefined;
    this.#depth = 0;
    this.#extendedAtMs = -Infinity;
    this.#isMigrating = false;
    await tx?.[how]();
  }

  /** Runs a transaction's callback, in which calls that bypass the transaction are refused. */
  within<T>(callback: () => T): T {
    return this.#tx === undefined ? callback() : this.#tx.within(callback);
  }

  #extend(): void {
    const nowMs = realTime.nowMs();
    if (nowMs - this.#extendedAtMs < EXTENSION_INTERVAL_MS) return;
    this.#extendedAtMs = nowMs;
    this.#tx!.extend(TIME_LIMITS.longMs);
  }
}

/** The first tokens in lower case, without comments and semicolons. */
export function firstWords(sql: string): string {
  const words: string[] = [];
  for (const { key, text } of tokensOf(sql)) {
    if (key !== ';' && words.push(key || text) === 5) break;
  }
  return words.join(' ');
}

/** A rebuild elsewhere in the run switches foreign keys off for all of it. */
async function cascading(executor: Executor, statement: Statement): Promise<ResultSet> {
  const set = (value: string): Statement => ({ sql: `PRAGMA ${DELETE_ACTIONS} = ${value}` });
  return (await executor.executeBatch([set('ON'), statement, set('OFF')]))[1]!;
}

/** The pragma also stops the cascades that a migration wants, so it is used only where needed. */
async function protectReferringRows(tx: OpenTransaction, sql: string): Promise<void> {
  if (!firstWords(sql).startsWith('drop table')) return;
  if (await tx.get(IS_REFERENCED, classify(sql).targets[0]!))
    await tx.run('PRAGMA foreign_keys = OFF');
}
