import { CompiledQuery, type DatabaseConnection, type QueryResult } from 'kysely';
import { isSqlError, SqlError } from '../errors.ts';
import type { ResultSet, Statement } from '../types.ts';
import { type Executor, forMigrations, objectsOf, refusal, statementOf } from './common.ts';
import { OrmConnection } from './orm-connection.ts';

/** A query whose result comes from the batch that it belongs to. */
export interface BatchedQuery extends CompiledQuery {
  resultFromBatch(database: Executor): Promise<ResultSet>;
}

const MAY_INSERT: ReadonlySet<string> = new Set(['InsertQueryNode', 'RawNode']);

/** The savepoint after the last complete migration. */
const COMPLETE = 'bellwether_migrated';
/** The Migrator's only change of a row before it takes its lock. */
const ADDS_LOCK_ROW = /^insert into \S+ \("id", "is_locked"\) values \(\?, \?\)$/;
const READS_HISTORY = /^select .+? from ((?:"[^"]*"\.?)+)/;

/**
 * Kysely's SQLite migrations get no transaction, so many open their own. The Migrator's lock is
 * therefore a transaction that Kysely does not see. Since Kysely does not tell the driver of a
 * failure either, unlocking undoes whatever followed the last change of the history.
 */
export class KyselyConnection extends OrmConnection implements DatabaseConnection {
  /** Set while the Migrator has its lock. Its first query names the table. */
  #migrator: { table?: string | undefined; readonly isOutermost: boolean } | undefined;

  async executeQuery<R>(query: CompiledQuery | BatchedQuery): Promise<QueryResult<R>> {
    let result: ResultSet;
    try {
      result = await this.#resultOf(query);
    } catch (error) {
      throw withCallersStack(error);
    }
    const hasInserted = result.changes > 0 && MAY_INSERT.has(query.query.kind);
    return {
      rows: objectsOf(result) as R[],
      numAffectedRows: BigInt(result.changes),
      ...(hasInserted && { insertId: BigInt(result.lastInsertRowid) }),
    };
  }

  /** Reads all rows at once: an open cursor would hold back the replica's checkpoints. */
  async *streamQuery<R>(query: CompiledQuery): AsyncIterableIterator<QueryResult<R>> {
    for (const row of objectsOf(await this.#resultOf(query))) yield { rows: [row as R] };
  }

  /** Goes through `executeQuery`, which Kysely wraps for its log. */
  async control(sql: 'begin' | 'commit' | 'rollback'): Promise<void> {
    const query = { ...CompiledQuery.raw(sql), isControl: true };
    await this.executeQuery(query);
  }

  async lockMigrations(): Promise<void> {
    const isOutermost = !this.isInTransaction;
    if (isOutermost) await this.beginMigrations();
    this.isRebuilding = true;
    this.#migrator = { isOutermost };
    await this.execute({ sql: `SAVEPOINT ${COMPLETE}` });
  }

  async unlockMigrations(): Promise<void> {
    const migrator = this.#migrator;
    if (migrator === undefined) return;
    this.#migrator = undefined;
    this.isRebuilding = false;
    await this.execute({ sql: `ROLLBACK TO ${COMPLETE}` });
    if (migrator.isOutermost) await this.end('commit');
  }

  #resultOf(query: CompiledQuery | BatchedQuery): Promise<ResultSet> {
    if ('resultFromBatch' in query) return query.resultFromBatch(this.executor);
    const statement = statementOf(query.sql, query.parameters);
    if (query.parameters[0] === 'migration_lock' && ADDS_LOCK_ROW.test(query.sql))
      return forMigrations(this.executor).execute(statement);
    if ('isControl' in query) return this.executeOrControl(statement);
    return this.#migrator === undefined ? this.execute(statement) : this.#migrate(statement);
  }

  async #migrate(statement: Statement): Promise<ResultSet> {
    const { sql } = statement;
    const table = (this.#migrator!.table ??= READS_HISTORY.exec(sql)?.[1]);
    if (table === undefined)
      throw refusal("this version of Kysely's Migrator is not supported: use compileMigrations");
    const result = await this.executeOrControl(statement).catch(withAdvice);
    if (sql.startsWith(`insert into ${table} `) || sql.startsWith(`delete from ${table} `)) {
      await this.execute({ sql: `RELEASE ${COMPLETE}` });
      await this.execute({ sql: `SAVEPOINT ${COMPLETE}` });
    }
    return result;
  }
}

function withAdvice(error: unknown): never {
  if (isSqlError(error) && error.message.endsWith('already exists')) {
    error.message +=
      '. If the `migrations` option has created it, start once more with compileMigrations, ' +
      "which completes the Migrator's history";
  }
  throw error;
}

/** The error was made where the statement ran. It is copied, because several calls may share it. */
function withCallersStack(error: unknown): unknown {
  if (!isSqlError(error)) return error;
  const { code, message, cause } = error;
  const copy = new SqlError(code, message, cause === undefined ? undefined : { cause });
  Error.captureStackTrace(Object.assign(copy, error), withCallersStack);
  return copy;
}
