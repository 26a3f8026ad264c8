import { strict as assert } from 'node:assert';
import type { ResultSet, Row, SqlParameters, Statement } from '../types.ts';
import { SqlCache } from './cache.ts';
import { type Classified, classify, classifyQuery, mayReadClock } from './classify.ts';
import type { BoundStatement } from './command-codec.ts';
import type { Connection } from './connection.ts';
import { Costs } from './costs.ts';
import { SchemaCounters } from './counter-uses.ts';
import { functionOf } from './counters.ts';
import type { NativeStatement } from './driver.ts';
import { Postponed, refused, translate } from './failures.ts';
import { nativeArguments, type Placeholders, valuesFor } from './parameters.ts';
import { RecursionLimit } from './recursion.ts';
import { columnsOf, readResult, ResultBudget, toRow, toRunResult } from './rows.ts';
import { Schema } from './schema.ts';
import { tokensOf } from './tokens.ts';
import { type Allowance, Watch } from './watch.ts';

interface Query {
  readonly native: NativeStatement;
  readonly placeholders: Placeholders;
  columns: readonly string[] | undefined;
  /** The same query, prepared from the text with ticks. */
  ticked?: Query;
}

/** What the writers have committed. */
export interface Commits {
  readonly schemaGeneration: number;
  readonly changedRows: number;
  /** True while another process may change the schema at any moment. */
  readonly isSchemaVolatile: boolean;
}

export type ReadMethod = 'all' | 'get' | 'execute';

/** Answers queries from the last commit. */
export class Reader {
  readonly #connection: Connection;
  readonly #watch: Watch;
  readonly #recursion: RecursionLimit;
  readonly #queries: SqlCache<Query>;
  readonly #commits: Commits;
  readonly #checked = new WeakSet<Classified>();
  #costs: Costs | undefined;
  #schema: Schema | undefined;
  /** SQLite's version of the schema that `#costs` describes. */
  #costsVersion: unknown;
  #counters: SchemaCounters | undefined;
  #hasTimedViews: boolean | undefined;
  #schemaGeneration: number;

  /** @param connection a read-only connection to the writer's file */
  constructor(connection: Connection, commits: Commits) {
    this.#connection = connection;
    this.#watch = new Watch(connection);
    this.#recursion = new RecursionLimit(connection, this.#watch);
    this.#commits = commits;
    this.#schemaGeneration = commits.schemaGeneration;
    this.#queries = new SqlCache(
      (sql) => prepareQuery(connection, sql, this.counters),
      ({ native, ticked }) => [native, ticked?.native].forEach((it) => it?.close?.()),
    );
  }

  /** Also for writes, which a read-only connection can explain. */
  get costs(): Costs {
    this.#followSchema();
    if (this.#costs !== undefined) return this.#costs;
    this.#costsVersion = this.#schemaVersion();
    const schemaOf = (): Schema => (this.#schema ??= new Schema(this.#connection));
    return (this.#costs = new Costs(this.#connection, this.#commits, schemaOf));
  }

  get counters(): SchemaCounters {
    this.#followSchema();
    return (this.#counters ??= new SchemaCounters(this.#connection));
  }

  /** Whether a query can read the clock without naming it. */
  get hasTimedViews(): boolean {
    this.#followSchema();
    return (this.#hasTimedViews ??= this.#connection
      .query("SELECT sql FROM sqlite_schema WHERE type = 'view'")
      .some(([sql]) => mayReadClock([...tokensOf(sql as string)])));
  }

  /**
   * A newer SQLite may have the function, and would then execute a write whose caller was told that it
   * had failed: on another replica, or in a replay of the log.
   *
   * @throws SqlError if the write calls a function that this SQLite lacks
   */
  checkFunctions(write: Classified): void {
    if (!write.modifiesWithCalls || this.#checked.has(write)) return;
    try {
      this.#connection.prepare(write.sql).native.close?.();
      this.#checked.add(write);
    } catch (error) {
      const name = /^no such function: (.+)/.exec((error as Error).message)?.[1];
      // Any other error may be due to a schema that is not current.
      if (name !== undefined && write.sql.includes(name)) throw error;
    }
  }

  get(sql: string, params?: SqlParameters): Row | undefined {
    return READS.get(this.#prepared(sql), params);
  }

  all(sql: string, params?: SqlParameters): Row[] {
    return READS.all(this.#prepared(sql), params);
  }

  execute(sql: string, params?: SqlParameters): ResultSet {
    return READS.execute(this.#prepared(sql), params);
  }

  /** Answers a query that may be long. @throws Postponed if it is */
  watched(
    method: ReadMethod,
    statement: Classified,
    params: SqlParameters | undefined,
    allowance: Allowance,
  ): unknown {
    const query = this.#prepared(statement.sql);
    let result: unknown;
    try {
      const sql = this.#watch.begin(statement, this.costs.tickedOf(statement), allowance);
      // A column without an alias is named after its text.
      query.ticked ??= {
        ...query,
        native: this.#connection.prepare(sql).native,
        columns: columnsOf(query.native),
      };
      result = READS[method](query.ticked, params);
    } catch (error) {
      this.#checkSchema();
      throw error;
    } finally {
      this.#watch.end();
    }
    this.#checkSchema();
    return result;
  }

  /** The text with ticks depends on the schema. */
  #checkSchema(): void {
    if (!this.#commits.isSchemaVolatile || this.#schemaVersion() === this.#costsVersion) return;
    throw new Postponed('costly');
  }

  #schemaVersion(): unknown {
    return this.#connection.query('PRAGMA schema_version')[0]![0];
  }

  #prepared(sql: string): Query {
    this.#followSchema();
    this.#recursion.startStatement();
    const query = this.#queries.get(sql);
    if (this.#commits.isSchemaVolatile) query.columns = undefined;
    return query;
  }

  /** The columns of a SELECT * change with the schema. */
  #followSchema(): void {
    if (this.#schemaGeneration === this.#commits.schemaGeneration) return;
    this.#schemaGeneration = this.#commits.schemaGeneration;
    this.#queries.clear();
    this.#costs = this.#schema = this.#counters = this.#hasTimedViews = undefined;
    // SQLite would not load the statistics of a later ANALYZE by itself.
    this.#connection.exec('PRAGMA writable_schema = RESET');
  }
}

const READS = {
  get(query: Query, params: SqlParameters | undefined): Row | undefined {
    try {
      const values = query.native.get(...argumentsFor(query, params));
      if (values === undefined) return undefined;
      return toRow(
        (query.columns ??= columnsOf(query.native)),
        new ResultBudget('local').convert(values),
      );
    } catch (error) {
      throw translate(error);
    }
  },

  all: (query: Query, params: SqlParameters | undefined): Row[] =>
    toRunResult(READS.execute(query, params)).rows,

  execute(query: Query, params: SqlParameters | undefined): ResultSet {
    try {
      return readResult(
        query.native,
        argumentsFor(query, params),
        new ResultBudget('local'),
        query,
      );
    } catch (error) {
      throw translate(error);
    }
  },
};

function prepareQuery(connection: Connection, sql: string, schema: SchemaCounters): Query {
  const query = classifyQuery(sql);
  const { executable, isQuery, kind, placeholders, callsTotalChanges } = query;
  assert(isQuery, 'a reader gets only queries');
  const [name] = callsTotalChanges ? ['total_changes'] : schema.readsOf(query).map(functionOf);
  if (kind === 'query' && name !== undefined) {
    throw refused(
      `${name}() in a query by itself`,
      'it would be 0; use the result of run(), or one transaction() with the write',
    );
  }
  return { native: connection.prepare(executable).native, placeholders, columns: undefined };
}

const argumentsFor = (
  { placeholders }: Query,
  params: SqlParameters | undefined,
): readonly unknown[] => nativeArguments(placeholders, valuesFor(placeholders, params));

export function unbound({ sql, values }: BoundStatement): Statement {
  const { names, isPositional } = classify(sql).placeholders;
  if (isPositional) return { sql, params: values };
  return { sql, params: Object.fromEntries(names!.map((name, at) => [name, values[at]!])) };
}
