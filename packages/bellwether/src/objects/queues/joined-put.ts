/* Sends a put to a transaction. It knows the ORMs' objects by their methods, and imports none. */
import { kindOf } from '@bellwether/basics';
import { ClusterError, type JoinedPut, PUT_STATEMENT } from '@bellwether/cluster/internal';

/** Makes a put a part of a transaction. */
export interface QueueTransactionOptions {
  /**
   * An open transaction of one of the application's databases: its own `tx`, or that of Kysely,
   * Drizzle, Knex or Prisma. The item is added if and only if that commits. The transaction's time
   * limits apply in place of `signal`, `timeoutMs` and `failFast`. Default: the transaction in
   * whose callback the put runs, unless that is Prisma's.
   */
  readonly transaction: object;
}

interface AnyTransaction {
  /** The database's own. */
  readonly timeMs?: number;
  run?(sql: string, json: string): unknown;
  /** Kysely. */
  executeQuery?(query: object): Promise<unknown>;
  /** Drizzle, whose session has the database's transaction. */
  readonly session?: { readonly database?: AnyTransaction };
  /** Knex. */
  raw?(sql: string, bindings: readonly string[]): PromiseLike<unknown>;
  /** Prisma. */
  $executeRawUnsafe?(sql: string, json: string): PromiseLike<unknown>;
}

/** Throws at once where it can, because only that rolls a synchronous transaction back. */
export function sendPut(transaction: unknown, put: JoinedPut, source: string): Promise<undefined> {
  const refusal = (found: string, cause?: unknown): ClusterError =>
    new ClusterError(
      'BAD_OPTIONS',
      `${source}: transaction is ${found}, but must be an open transaction of the application's ` +
        'database: pass the tx of db.transaction(), or that of Kysely, Drizzle, Knex or Prisma',
      { cause },
    );
  const send = senderOf(Object(transaction) as AnyTransaction);
  if (send === undefined) throw refusal(kindOf(transaction));
  if (put.items.length === 0) return Promise.resolve(undefined);
  return Promise.resolve(send(JSON.stringify(put))).then(
    () => undefined,
    (error: unknown) => {
      const isForeign = /no such table: (?:main\.)?__bellwether_put/.test(String(error));
      throw isForeign ? refusal('that of another database', error) : error;
    },
  );
}

function senderOf(tx: AnyTransaction): ((json: string) => unknown) | undefined {
  const sql = PUT_STATEMENT;
  // Prisma comes first, because its models may have any of the other names.
  if (typeof tx.$executeRawUnsafe === 'function') return (json) => tx.$executeRawUnsafe!(sql, json);
  if (typeof tx.raw === 'function') return (json) => tx.raw!(sql, [json]);
  if (typeof tx.executeQuery === 'function') {
    const query = { kind: 'RawNode', sqlFragments: [sql], parameters: [] };
    const queryId = { queryId: 'bellwether-put' };
    return (json) => tx.executeQuery!({ sql, parameters: [json], query, queryId });
  }
  const own = tx.session?.database ?? tx;
  const isOwn = typeof own.timeMs === 'number' && typeof own.run === 'function';
  return isOwn ? (json) => own.run!(sql, json) : undefined;
}
