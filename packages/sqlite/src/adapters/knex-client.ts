import { AsyncLocalStorage } from 'node:async_hooks';
import SqliteClient from 'knex/lib/dialects/better-sqlite3/index.js';
import migrator from 'knex/lib/migrations/migrate/Migrator.js';
import { SqlError } from '../errors.ts';
import type { ResultSet, Statement } from '../types.ts';
import { type Executor, objectsOf, refusal, statementOf } from './common.ts';
import { firstWords, NO_RESULT, OrmConnection } from './orm-connection.ts';

const FOREIGN_KEYS_OFF = 'pragma foreign_keys = off';

const LOCKS_MIGRATIONS = /^update `\w*migrations_lock` set `is_locked` = \? where/;
const OTHER_COPY =
  'this migrator belongs to another copy of knex than the one that bellwether imports, so it is ' +
  'not safe on several replicas: install one copy, for example with `npm dedupe`';

let connections = 0;

class KnexConnection extends OrmConnection {
  /** Knex reports both in its events, and sets the second while a transaction has the connection. */
  readonly __knexUid = `__knexUid${++connections}`;
  readonly __knexTxId: string | undefined;
  #beginsWithoutForeignKeys = false;

  /** Knex switches foreign keys off before a transaction, and the database takes that inside one. */
  query(statement: Statement): Promise<ResultSet> | ResultSet {
    if (this.__knexTxId === undefined && !this.isRebuilding && !this.isInTransaction)
      return this.execute(statement);
    if (!this.isRebuilding && LOCKS_MIGRATIONS.test(statement.sql)) throw refusal(OTHER_COPY);
    const words = firstWords(statement.sql);
    if (words === 'pragma foreign_keys')
      return { ...NO_RESULT, columns: ['foreign_keys'], rows: [[1]] };
    const isOn = words === 'pragma foreign_keys = on';
    if (isOn) this.#beginsWithoutForeignKeys = false;
    if (this.isInTransaction || (!isOn && words !== FOREIGN_KEYS_OFF))
      return this.executeOrControl(statement);
    this.#beginsWithoutForeignKeys = !isOn;
    return NO_RESULT;
  }

  override async begin(): Promise<void> {
    await super.begin();
    if (this.#beginsWithoutForeignKeys) await this.execute({ sql: FOREIGN_KEYS_OFF });
  }
}

/** The one connection of a run of migrations. Its users take turns, as in a pool of one. */
class SharedConnection {
  /** Marks the callback of the transaction that has the turn. */
  readonly context = new AsyncLocalStorage<object | undefined>();
  readonly #connection: KnexConnection;
  readonly #turns: (() => void)[] = [];

  constructor(connection: KnexConnection) {
    this.#connection = connection;
  }

  async acquire(): Promise<KnexConnection> {
    if (this.#turns.length > 0 && this.context.getStore() === this.#turns[0]) {
      throw new SqlError(
        'TRANSACTION_MISUSED',
        'a migration used knex inside a transaction: use trx',
      );
    }
    await new Promise<void>((resolve) => {
      if (this.#turns.push(resolve) === 1) resolve();
    });
    return this.#connection;
  }

  release(): void {
    this.#turns.shift();
    this.#turns[0]?.();
  }

  within<T>(callback: () => T): T {
    return this.context.run(this.#turns[0], callback);
  }
}

interface Query {
  readonly sql: string;
  readonly bindings?: unknown;
}

/** Knex copies a client without calling its constructor, so it can have no private fields. */
abstract class Client extends SqliteClient {
  /** In the Migrator's copy of the client, while it runs. */
  shared: SharedConnection | undefined;
  /** In a transaction's copy, once that has begun. */
  begun: KnexConnection | undefined;

  /** Without `connection`, Knex loads no driver and makes no pool. */
  constructor(config: object) {
    super({ useNullAsDefault: false, ...config, connection: undefined });
  }

  abstract connect(): KnexConnection;

  acquireConnection(): Promise<KnexConnection> {
    return this.shared?.acquire() ?? Promise.resolve(this.connect());
  }

  async releaseConnection(connection: KnexConnection): Promise<void> {
    if (this.shared === undefined) await connection.end('rollback');
    else this.shared.release();
  }

  async _query(connection: KnexConnection, query: Query): Promise<Query> {
    const result = await connection.query(
      statementOf(query.sql, this._formatBindings(query.bindings)),
    );
    if (this.transacting === true) this.begun = connection;
    const { changes, lastInsertRowid, columns } = result;
    return Object.assign(query, {
      response: columns.length > 0 ? objectsOf(result) : { changes, lastInsertRowid },
      context: { changes, lastID: lastInsertRowid },
    });
  }

  /** Knex rebuilds a table for most changes of a column or constraint. */
  override ddl(
    compiler: unknown,
    pragma: unknown,
    connection: KnexConnection | undefined,
  ): unknown {
    if (connection) connection.isRebuilding = true;
    return super.ddl(compiler, pragma, connection);
  }

  override transaction(container: (trx: Transactor) => unknown, ...rest: unknown[]): unknown {
    return super.transaction(
      (trx: Transactor) => {
        reportFailedCommit(trx);
        const { begun } = trx.client;
        // Knex calls this even after BEGIN has failed.
        return begun && (this.shared ?? begun).within(() => container(trx));
      },
      ...rest,
    );
  }

  async migrateAtomically(migrate: () => Promise<unknown>): Promise<unknown> {
    if (this.begun !== undefined) {
      this.begun.isRebuilding = true;
      return migrate();
    }
    const connection = this.connect();
    await connection.beginMigrations();
    const shared = (this.shared = new SharedConnection(connection));
    let how: 'commit' | 'rollback' = 'rollback';
    try {
      const result = await connection.within(migrate);
      how = 'commit';
      return result;
    } finally {
      this.shared = undefined;
      shared.context.disable();
      await connection.end(how);
    }
  }
}

interface Transactor {
  readonly client: Client;
  readonly executionPromise: Promise<unknown>;
  commit: (value?: unknown) => Promise<unknown>;
}

/** Knex's `commit()` resolves even if COMMIT fails, which here it does after any timeout or conflict. */
function reportFailedCommit(trx: Transactor): void {
  const { commit, executionPromise } = trx;
  trx.commit = (value) => {
    const committed = Promise.all([commit(value), executionPromise]).then(([result]) => result);
    // A callback need not await it, because its transaction rejects too.
    committed.catch(() => undefined);
    return committed;
  };
}

export function createClient(database: Executor): unknown {
  wrapMigrator();
  return class extends Client {
    connect(): KnexConnection {
      return new KnexConnection(database);
    }
  };
}

/** Each of them creates the Migrator's tables if they are missing. */
const MIGRATOR_METHODS = [
  'latest',
  'up',
  'to',
  'before',
  'down',
  'rollback',
  'list',
  'currentVersion',
];

let isMigratorWrapped = false;

/**
 * Knex creates its tables and reads its history before it locks, and a crash can leave its lock
 * set. It offers a client no hook for that, so this wraps its methods. Other clients pass through.
 */
function wrapMigrator(): void {
  if (isMigratorWrapped) return;
  isMigratorWrapped = true;
  const { prototype } = migrator.Migrator;
  for (const name of MIGRATOR_METHODS) {
    const original = prototype[name];
    if (original === undefined) continue;
    prototype[name] = function (...args) {
      const { client } = this.knex;
      const run = () => original.apply(this, args);
      return client instanceof Client && client.shared === undefined
        ? client.migrateAtomically(run)
        : run();
    };
  }
}
