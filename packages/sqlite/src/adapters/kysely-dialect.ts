import {
  type CompiledQuery,
  type DatabaseConnection,
  type DatabaseIntrospector,
  type DatabaseMetadataOptions,
  type Dialect,
  type DialectAdapter,
  type Driver,
  type Kysely,
  type QueryCompiler,
  type QueryResult,
  SqliteAdapter,
  SqliteIntrospector,
  SqliteQueryCompiler,
  type TableMetadata,
} from 'kysely';
import type { ResultSet } from '../types.ts';
import {
  type Executor,
  noInteractiveTransactions,
  objectsOf,
  refusal,
  statementOf,
} from './common.ts';

/** A query whose result comes from the batch that it belongs to. */
export interface BatchedQuery extends CompiledQuery {
  resultFromBatch(database: Executor): Promise<ResultSet>;
}

export function createDialect(database: Executor): Dialect {
  return {
    createDriver: () => driverFor((query) => execute(database, query)),
    createQueryCompiler: (): QueryCompiler => new SqliteQueryCompiler(),
    createAdapter: (): DialectAdapter => new Adapter(),
    createIntrospector: (kysely): DatabaseIntrospector => new Introspector(kysely),
  };
}

export function usesOurDialect(kysely: Pick<Kysely<unknown>, 'introspection'>): boolean {
  return kysely.introspection instanceof Introspector;
}

async function execute(
  database: Executor,
  query: CompiledQuery | BatchedQuery,
): Promise<QueryResult<unknown>> {
  const result = await ('resultFromBatch' in query
    ? query.resultFromBatch(database)
    : database.execute(statementOf(query.sql, query.parameters)));
  const hasInserted = result.changes > 0 && MAY_INSERT.has(query.query.kind);
  return {
    rows: objectsOf(result),
    numAffectedRows: BigInt(result.changes),
    ...(hasInserted && { insertId: BigInt(result.lastInsertRowid) }),
  };
}

const MAY_INSERT: ReadonlySet<string> = new Set(['InsertQueryNode', 'RawNode']);

/** A driver without transactions or streams. Its one connection runs any number of queries. */
export function driverFor(run: (query: CompiledQuery) => Promise<QueryResult<unknown>>): Driver {
  const connection: DatabaseConnection = {
    executeQuery: <R>(query: CompiledQuery) => run(query) as Promise<QueryResult<R>>,
    streamQuery() {
      throw refusal('streaming is not supported: read the rows in pages, with WHERE and LIMIT');
    },
  };
  const nothing = (): Promise<void> => Promise.resolve();
  const refuse = (): Promise<void> =>
    Promise.reject(noInteractiveTransactions('batch(kysely, queries)'));
  return {
    init: nothing,
    acquireConnection: () => Promise.resolve(connection),
    releaseConnection: nothing,
    beginTransaction: refuse,
    commitTransaction: refuse,
    rollbackTransaction: refuse,
    destroy: nothing,
  };
}

class Adapter extends SqliteAdapter {
  /** Without this, Kysely 0.29 sends an SQLite database one query at a time. */
  get supportsMultipleConnections(): boolean {
    return true;
  }

  /** Even under a lock, a replica that dies would leave a migration half applied. */
  override acquireMigrationLock(): Promise<void> {
    return Promise.reject(
      refusal(
        "Kysely's Migrator is not supported, because it cannot apply a migration atomically: " +
          'pass `await compileMigrations(migrations)` as the `migrations` option of openDatabase',
      ),
    );
  }
}

class Introspector extends SqliteIntrospector {
  override async getTables(options?: DatabaseMetadataOptions): Promise<TableMetadata[]> {
    const tables = await super.getTables(options);
    return tables.filter(({ name }) => !name.startsWith('_bellwether_'));
  }
}
