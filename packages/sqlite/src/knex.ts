/** A Knex client. The `bellwether` package re-exports it as `bellwether/sqlite/knex`. */
import type { Knex } from 'knex';
import type { Executor } from './adapters/common.ts';
import { createClient } from './adapters/knex-client.ts';

/**
 * Returns the client for `knex({ client })`. The options `connection` and `pool` are ignored, and
 * Knex's `destroy` leaves the database open.
 *
 * @param database a database, its `stale` view or the result of its `with`
 * @example
 * ```ts
 * import { openDatabase } from 'bellwether/sqlite';
 * import { client } from 'bellwether/sqlite/knex';
 * import createKnex from 'knex';
 *
 * const db = await openDatabase({ dataDir: 'data' });
 * const knex = createKnex({ client: client(db), useNullAsDefault: true });
 * ```
 */
export function client(database: Executor): typeof Knex.Client {
  return createClient(database) as typeof Knex.Client;
}
