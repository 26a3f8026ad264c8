/* One connection to PostgreSQL, which may still hold the program's work. */

/** A connection that was taken from a `PostgresPool`. */
export interface PostgresClient {
  /** Runs several statements, and resolves with an array of their results. */
  query(text: string): Promise<unknown>;
  release(destroy?: boolean): void;
  on(event: 'error', listener: () => void): unknown;
  removeListener(event: 'error', listener: () => void): unknown;
}

/** What a client of the package `pg` has besides, depending on its version. */
interface PgClient extends PostgresClient {
  query(query: string | { readonly text: string; readonly types: object }): Promise<unknown>;
  readonly readyForQuery?: boolean;
  readonly getTypeParser?: unknown;
  getTransactionStatus?(): string | null;
}

/** The rows that the statements of one message have returned. */
export type Rows = readonly Readonly<Record<string, unknown>>[];

/** An SQL condition: the present message has begun its transaction, and so will commit it. */
export const OWNS_TRANSACTION =
  'pg_catalog.transaction_timestamp() = pg_catalog.statement_timestamp()';
const OWNERSHIP = `SELECT NULL AS owned WHERE ${OWNS_TRANSACTION}`;
const isOwned = (rows: Rows): boolean => rows.some((row) => 'owned' in row);

/** The SQLSTATEs of a transaction that is under way, and of one that has failed. */
const IN_TRANSACTION = new Set<unknown>(['25001', '25P02']);
const UNPARSED = { getTypeParser: () => String };

export const codeOf = (error: unknown): unknown => Reflect.get(Object(error) as object, 'code');

/** The query rejects too. Without a listener, the event would end the process. */
const ignore = (): void => {};

/**
 * A transaction of the program is left exactly as it is. After a rollback or a closed connection,
 * the program's COMMIT would succeed and store nothing.
 */
export class Session {
  readonly #client: PgClient;
  #state: 'usable' | 'running' | 'failed' | 'released' = 'usable';
  /** Present while a query of the program runs ahead of ours. */
  #queued: Promise<unknown> | undefined;

  constructor(client: PostgresClient) {
    this.#client = client;
    client.on('error', ignore);
  }

  get isBehindProgram(): boolean {
    return this.#queued !== undefined;
  }

  /**
   * Runs statements as a transaction of their own. Resolves with undefined if the program is using
   * the session. A write must have the condition `OWNS_TRANSACTION`, because a program can still
   * send BEGIN on a client that it has released.
   *
   * @param comment names the sender in `pg_stat_activity`
   */
  async transact(statements: string, comment: string): Promise<Rows | undefined> {
    try {
      if (!(this.#isKnownIdle ?? (await this.#askIsIdle(comment)))) return undefined;
      if (this.#state === 'released') return undefined;
      const rows = await this.query(`${comment} ${statements}; ${OWNERSHIP}`);
      return isOwned(rows) ? rows : undefined;
    } catch (error) {
      if (IN_TRANSACTION.has(codeOf(error))) return undefined;
      throw error;
    }
  }

  /** Bypasses the program's type parsers, if the client allows that. */
  async query(text: string): Promise<Rows> {
    const client = this.#client;
    this.#enter('running');
    try {
      const results = await client.query(client.getTypeParser ? { text, types: UNPARSED } : text);
      this.#enter('usable');
      if (Array.isArray(results)) return (results as { rows?: Rows }[]).flatMap(rowsIn);
      if (!text.includes(';')) return rowsIn(Object(results) as object);
      throw new Error('the pool does not return a result for each statement. Use the package pg');
    } catch (error) {
      this.#enter(IN_TRANSACTION.has(codeOf(error)) ? 'usable' : 'failed');
      throw error;
    }
  }

  /** Waits for the program's queries, including those that it sends when an earlier one ends. */
  async drain(): Promise<void> {
    while (this.#client.readyForQuery === false) await this.query('');
  }

  /** As in `pool.query`, a failure closes the connection. It may lead to a former primary. */
  release(): void {
    if (this.#state === 'released') return;
    const isBroken = this.#state !== 'usable' && !this.isBehindProgram;
    this.#state = 'released';
    const giveBack = (): void => {
      this.#client.release(isBroken);
      this.#client.removeListener('error', ignore);
    };
    if (this.#queued === undefined) giveBack();
    else this.#queued.finally(giveBack).catch(ignore);
  }

  #enter(state: 'usable' | 'running' | 'failed'): void {
    if (this.#state !== 'released') this.#state = state;
  }

  /** Undefined unless the client knows, which saves a round trip. */
  get #isKnownIdle(): boolean | undefined {
    const status = this.#client.getTransactionStatus?.();
    return status && this.#client.readyForQuery === true ? status === 'I' : undefined;
  }

  async #askIsIdle(comment: string): Promise<boolean> {
    if (this.#client.readyForQuery === false) {
      this.#queued = this.drain();
      await this.#queued.finally(() => (this.#queued = undefined));
    }
    if (this.#state === 'released') return false;
    return this.#isKnownIdle ?? isOwned(await this.query(`${comment} ${OWNERSHIP}`));
  }
}

const rowsIn = ({ rows = [] }: { readonly rows?: Rows }): Rows => rows;
