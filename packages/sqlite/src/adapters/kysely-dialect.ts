import {
  type DatabaseConnection,
  type DatabaseIntrospector,
  type DatabaseMetadataOptions,
  type Dialect,
  type DialectAdapter,
  type Driver,
  type Kysely,
  type QueryCompiler,
  CompiledQuery,
  SqliteAdapter,
  SqliteIntrospector,
  SqliteQueryCompiler,
  type TableMetadata,
  TransactionBuilder,
} from 'kysely';
import { OUTBOX } from '../outbox/format.ts';
import { quoteName } from '../sql/values.ts';
import type { Executor } from './common.ts';
import { KyselyConnection } from './kysely-connection.ts';

export function createDialect(database: Executor): Dialect {
  guardCallbacks();
  return {
    createDriver: () => createDriver(database),
    createQueryCompiler: (): QueryCompiler => new SqliteQueryCompiler(),
    createAdapter: (): DialectAdapter => new Adapter(),
    createIntrospector: (kysely): DatabaseIntrospector => new Introspector(kysely),
  };
}

export function usesOurDialect(kysely: Pick<Kysely<unknown>, 'introspection'>): boolean {
  return kysely.introspection instanceof Introspector;
}

function createDriver(database: Executor): Driver {
  const nothing = (): Promise<void> => Promise.resolve();
  const onSavepoint = (verb: string) => async (connection: DatabaseConnection, name: string) => {
    await connection.executeQuery(CompiledQuery.raw(`${verb} ${quoteName(name)}`));
  };
  return {
    init: nothing,
    acquireConnection: () => Promise.resolve(new KyselyConnection(database)),
    releaseConnection: (connection: KyselyConnection) => connection.end('rollback'),
    beginTransaction: (connection: KyselyConnection) => connection.control('begin'),
    commitTransaction: (connection: KyselyConnection) => connection.control('commit'),
    rollbackTransaction: (connection: KyselyConnection) => connection.control('rollback'),
    savepoint: onSavepoint('savepoint'),
    rollbackToSavepoint: onSavepoint('rollback to'),
    releaseSavepoint: onSavepoint('release'),
    destroy: nothing,
  };
}

/** @param kysely a transaction, or an instance that is bound to one connection */
const connectionOf = (kysely: Kysely<unknown>): Promise<KyselyConnection> =>
  kysely.getExecutor().provideConnection((it) => Promise.resolve(it as KyselyConnection));

let areCallbacksGuarded = false;

/**
 * A write through the outer instance would wait for the transaction that is waiting for it. A
 * driver never sees the callback, so this wraps Kysely's method. Other dialects pass through.
 */
function guardCallbacks(): void {
  if (areCallbacksGuarded) return;
  areCallbacksGuarded = true;
  const prototype = TransactionBuilder.prototype as unknown as {
    execute: (
      callback: (trx: Kysely<unknown>) => Promise<unknown>,
      ...rest: unknown[]
    ) => Promise<unknown>;
  };
  const { execute } = prototype;
  prototype.execute = function (callback, ...rest) {
    const guarded: typeof callback = async (trx) => {
      const connection = trx.getExecutor().adapter instanceof Adapter && (await connectionOf(trx));
      return connection instanceof KyselyConnection
        ? connection.within(() => callback(trx))
        : callback(trx);
    };
    return execute.call(this, guarded, ...rest);
  };
}

class Adapter extends SqliteAdapter {
  /** Without this, Kysely 0.29 sends an SQLite database one query at a time. */
  override get supportsMultipleConnections(): boolean {
    return true;
  }

  override async acquireMigrationLock(kysely: Kysely<unknown>): Promise<void> {
    await (await connectionOf(kysely)).lockMigrations();
  }

  override async releaseMigrationLock(kysely: Kysely<unknown>): Promise<void> {
    await (await connectionOf(kysely)).unlockMigrations();
  }
}

class Introspector extends SqliteIntrospector {
  override async getTables(options?: DatabaseMetadataOptions): Promise<TableMetadata[]> {
    const tables = await super.getTables(options);
    return tables.filter(({ name }) => !name.startsWith('_bellwether_') && name !== OUTBOX);
  }
}
