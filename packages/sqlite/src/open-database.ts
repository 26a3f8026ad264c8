import type { RemoteGroupHost } from '@bellwether/cluster/internal';
import { createDatabase } from './database.ts';
import { migrateCommands } from './migrations.ts';
import type { ReplicaPlan } from './open-replica.ts';
import { checkDatabaseOptions } from './options.ts';
import { connectDatabase } from './remote/remote-database.ts';
import { loadDriver } from './sql/driver.ts';
import type { Database, DatabaseOptions, Transactions } from './types.ts';

/**
 * Starts a replica of a database, imports `importFrom` into a new one, and applies new migrations.
 * With `app`, it shares the application's node. Otherwise it reads the variables of `joinCluster`,
 * and without `BELLWETHER_DISCOVERY` is a single node without a network. With the `app` of
 * `connectToCluster`, it starts no replica, and runs its SQL on one.
 *
 * Most programs set only `migrations`, and either `app` with a `name`, or `dataDir`.
 *
 * @throws SqlError DRIVER_MISSING, MIGRATION_CHANGED, or the error of a migration
 * @throws ClusterError BAD_OPTIONS, also for an unusable `importFrom`; as `Cluster.start`
 * @example
 * ```ts
 * import { joinCluster } from 'bellwether';
 * import { openDatabase } from 'bellwether/sqlite';
 *
 * const app = await joinCluster({ dataDir: 'data' });
 * const db = await openDatabase({
 *   app,
 *   name: 'shop',
 *   migrations: ['CREATE TABLE orders (id INTEGER PRIMARY KEY, item TEXT)'],
 * });
 * await db.run('INSERT INTO orders (item) VALUES (?)', 'tea');
 * console.log(await db.all('SELECT * FROM orders'));
 * ```
 */
export async function openDatabase<T extends Transactions = Transactions>(
  options: DatabaseOptions<T>,
): Promise<Database<T>> {
  const plan: ReplicaPlan = {
    placement: checkDatabaseOptions(options),
    transactions: { ...options.transactions },
    migrations: migrateCommands(options.migrations ?? []),
    importFrom: options.importFrom ?? undefined,
    signal: options.signal,
    timing: {
      statementTimeoutMs: options.statementTimeoutMs,
      transactionTimeoutMs: options.transactionTimeoutMs,
      slowStatementMs: options.slowStatementMs,
    },
  };
  const host: object = plan.placement.app?.groupHost ?? {};
  if ('connect' in host) return connectDatabase(host as RemoteGroupHost, plan);
  loadDriver();
  return createDatabase(plan);
}
