import { strict as assert } from 'node:assert';
import type { ResultSet, Row, SqlParameters } from '../types.ts';
import { SqlCache } from './cache.ts';
import { classify } from './classify.ts';
import type { Connection } from './connection.ts';
import { type NativeStatement, readRows } from './driver.ts';
import { translate } from './failures.ts';
import { nativeArguments, type Placeholders, valuesFor } from './parameters.ts';
import { RecursionLimit } from './recursion.ts';
import { columnsOf, ResultBudget, toRow, toRunResult } from './rows.ts';

interface Query {
  readonly native: NativeStatement;
  readonly placeholders: Placeholders;
  columns: readonly string[] | undefined;
}

/** Answers queries from the last commit, with SQLite's own functions. */
export class Reader {
  readonly #connection: Connection;
  readonly #recursion: RecursionLimit;
  readonly #queries: SqlCache<Query>;
  readonly #writer: { readonly schemaGeneration: number };
  #schemaGeneration: number;

  /** @param connection a read-only connection to the writer's file */
  constructor(connection: Connection, writer: { readonly schemaGeneration: number }) {
    this.#connection = connection;
    this.#recursion = new RecursionLimit(connection);
    this.#writer = writer;
    this.#schemaGeneration = writer.schemaGeneration;
    this.#queries = new SqlCache(
      (sql) => prepareQuery(connection, sql),
      ({ native }) => native.close?.(),
    );
  }

  get(sql: string, params?: SqlParameters): Row | undefined {
    const query = this.#prepared(sql);
    try {
      const values = query.native.get(...argumentsFor(query, params));
      if (values === undefined) return undefined;
      return toRow((query.columns ??= columnsOf(query.native)), new ResultBudget().convert(values));
    } catch (error) {
      throw translate(error);
    }
  }

  all(sql: string, params?: SqlParameters): Row[] {
    return toRunResult(this.execute(sql, params)).rows;
  }

  execute(sql: string, params?: SqlParameters): ResultSet {
    const query = this.#prepared(sql);
    try {
      const rows = readRows(query.native, argumentsFor(query, params), new ResultBudget());
      query.columns ??= columnsOf(query.native);
      return { changes: 0, lastInsertRowid: 0, columns: query.columns, rows };
    } catch (error) {
      throw translate(error);
    }
  }

  #prepared(sql: string): Query {
    // The columns of a SELECT * change with the schema.
    if (this.#schemaGeneration !== this.#writer.schemaGeneration) {
      this.#schemaGeneration = this.#writer.schemaGeneration;
      this.#queries.clear();
      // SQLite would not load the statistics of a later ANALYZE by itself.
      this.#connection.exec('PRAGMA writable_schema = RESET');
    }
    this.#recursion.startStatement();
    return this.#queries.get(sql);
  }
}

function prepareQuery(connection: Connection, sql: string): Query {
  const { executable, isQuery, placeholders } = classify(sql);
  assert(isQuery, 'a reader gets only queries');
  return { native: connection.prepare(executable).native, placeholders, columns: undefined };
}

const argumentsFor = ({ placeholders }: Query, params: SqlParameters | undefined): unknown[] =>
  nativeArguments(placeholders, valuesFor(placeholders, params));
