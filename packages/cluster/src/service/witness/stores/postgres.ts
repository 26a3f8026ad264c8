/*
 * The record as a row. Each call is one message of several statements, which PostgreSQL runs as one
 * transaction. So a replica that freezes holds no lock, and PgBouncer sees no session state.
 */
import { problemInOptions, type KnownOptions } from '@bellwether/basics';
import { ClusterError } from '../../../shared/errors.ts';
import type { Witness } from '../../../shared/witness/witness.ts';
import { namedByCluster } from './default-name.ts';
import { STORE_LIMITS } from './limits.ts';
import { DirectConnections } from './postgres-direct.ts';
import { findPlace, type Place } from './postgres-place.ts';
import { type PostgresPool, Transactions } from './postgres-pool.ts';
import { codeOf, OWNS_TRANSACTION, type Rows } from './postgres-session.ts';
import { actAs, encoded, literal, PREAMBLE, textIn } from './postgres-sql.ts';

/** Options of `postgresWitness`. */
export interface PostgresWitnessOptions {
  /** The row. Each cluster needs its own. Default: the application's name, or the `clusterId`. */
  readonly key?: string | undefined;
  /** `table` or `schema.table`. Default: 'bellwether_witness'. */
  readonly table?: string | undefined;
}

const OPTIONS: KnownOptions<PostgresWitnessOptions> = { key: 'text', table: 'text' };

const SQLSTATE = {
  undefinedTable: '42P01',
  insufficientPrivilege: '42501',
  readOnly: '25006',
  inRecovery: '0A000',
  undefinedColumn: '42703',
  lockTimeout: '55P03',
  cancelled: '57014',
} as const;
/** Another session has created the table at the same time. */
const DUPLICATES = new Set<unknown>(['23505', '42P07', '42710']);
const COLUMNS = '(key text PRIMARY KEY, value text NOT NULL)';

const refusal = (message: string): ClusterError =>
  new ClusterError('BAD_OPTIONS', `witness: ${message}`);

/**
 * A witness in a row of PostgreSQL. It creates its table, and borrows a connection for each request.
 * It never joins or ends a transaction that the program has left open on that connection.
 *
 * @param pool a `Pool` of the package `pg`, connected to the primary
 * @throws ClusterError BAD_OPTIONS
 */
export function postgresWitness(pool: PostgresPool, options: PostgresWitnessOptions = {}): Witness {
  const given = Object(pool) as Record<string, unknown>;
  if (typeof given['connect'] !== 'function' || 'connectionParameters' in given) {
    throw refusal('postgresWitness needs a Pool of the package pg, not a Client or a URL');
  }
  const problem = problemInOptions(options, OPTIONS);
  if (problem !== undefined) throw refusal(problem);
  const table = options.table ?? 'bellwether_witness';
  if (!/^([\w-]{1,63}\.)?[\w-]{1,63}$/.test(table)) {
    throw refusal("table must be NAME or SCHEMA.NAME, of up to 63 letters, digits, '_' and '-'");
  }
  const open = (key: string): Witness => new RowWitness(pool, table, key);
  const { key } = options;
  if (typeof key !== 'string') return namedByCluster('key', ({ name }) => open(name));
  const { keyCharactersMax } = STORE_LIMITS;
  if (key.length <= keyCharactersMax && /^[^\p{Cc}\p{Cs}]+$/u.test(key)) return open(key);
  throw refusal(`key must be 1 to ${keyCharactersMax} printable characters`);
}

/** Returns SQL, given the table's qualified name. */
type Statement = (table: string) => string;

const CREATE: Statement = (table) => `CREATE TABLE IF NOT EXISTS ${table} ${COLUMNS}`;

class RowWitness implements Witness {
  readonly description: string;
  readonly #transactions: Transactions;
  readonly #direct: DirectConnections | undefined;
  /** The option `table`. */
  readonly #table: string;
  /** As SQL. */
  readonly #key: string;
  /** Set by the first request that succeeds, and never changed. */
  #place: Place | undefined;

  constructor(pool: PostgresPool, table: string, key: string) {
    this.description = `PostgreSQL row ${JSON.stringify(key)} of ${table}`;
    this.#transactions = new Transactions(pool, `/* witness in ${table} */`);
    this.#direct = DirectConnections.of(pool);
    this.#table = table;
    this.#key = literal(key);
  }

  readonly read: Witness['read'] = async ({ signal }) =>
    textIn(await this.#run(this.#select, signal), 'value');

  readonly compareAndSet: Witness['compareAndSet'] = async (expected, next, { signal }) => {
    const write: Statement = (table) =>
      expected === undefined
        ? `INSERT INTO ${table} (key, value) SELECT ${this.#key}, ${literal(next)} ` +
          `WHERE ${OWNS_TRANSACTION} ON CONFLICT (key) DO NOTHING`
        : `UPDATE ${table} SET value = ${literal(next)} ` +
          `WHERE key = ${this.#key} AND value = ${literal(expected)} AND ${OWNS_TRANSACTION}`;
    const rows = await this.#run((table) => `${write(table)} RETURNING NULL AS written`, signal);
    return rows.some((row) => 'written' in row);
  };

  readonly #select: Statement = (table) =>
    `SELECT ${encoded('value')} AS value FROM ${table} WHERE key = ${this.#key}`;

  async #run(statement: Statement, signal: AbortSignal): Promise<Rows> {
    let place = this.#place;
    try {
      place ??= await this.#findPlace(signal);
      const rows = await this.#runWithTable(place, statement, signal);
      this.#place ??= { ...place, exists: true };
      return rows;
    } catch (cause) {
      const remedy = this.#remedyFor(codeOf(cause), place?.table ?? this.#table);
      if (remedy === undefined) throw cause;
      throw new Error(`${(cause as Error).message}. ${remedy}`, { cause });
    }
  }

  #findPlace(signal: AbortSignal): Promise<Place> {
    return findPlace(this.#table, {
      transactions: this.#transactions,
      direct: this.#direct,
      signal,
      hasRecord: async (place) =>
        textIn(await this.#transact(place, this.#select, signal), 'value') !== undefined,
    });
  }

  async #runWithTable(place: Place, statement: Statement, signal: AbortSignal): Promise<Rows> {
    try {
      if (place.exists) return await this.#transact(place, statement, signal);
    } catch (error) {
      if (codeOf(error) !== SQLSTATE.undefinedTable) throw error;
    }
    await this.#transact(place, CREATE, signal).catch((error: unknown) => {
      if (!DUPLICATES.has(codeOf(error))) throw error;
    });
    return this.#transact(place, statement, signal);
  }

  #transact({ table, role }: Place, statement: Statement, signal: AbortSignal): Promise<Rows> {
    return this.#transactions.run(`${PREAMBLE}; ${actAs(role)}; ${statement(table)}`, signal);
  }

  #remedyFor(code: unknown, table: string): string | undefined {
    switch (code) {
      case SQLSTATE.insufficientPrivilege:
        return (
          `As an administrator, run: ${CREATE(table)}; ` +
          `GRANT SELECT, INSERT, UPDATE ON ${table} TO the_role`
        );
      case SQLSTATE.readOnly:
      case SQLSTATE.inRecovery:
        return 'The server is a standby or read-only. Connect the pool to the primary';
      case SQLSTATE.undefinedColumn:
        return `The table must have the columns ${COLUMNS}. Choose another with the option table`;
      case SQLSTATE.lockTimeout:
      case SQLSTATE.cancelled:
        return `Look in pg_locks for a transaction that blocks ${table}`;
      default:
        return undefined;
    }
  }
}
