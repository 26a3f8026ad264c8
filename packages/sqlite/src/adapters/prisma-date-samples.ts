/* Reads which formats the date columns of some tables have, at a bounded cost. */
import { isSqlError } from '../errors.ts';
import { quoteName } from '../sql/values.ts';
import type { Executor } from './common.ts';
import type { TimestampFormat } from './prisma-values.ts';

/** A sample has the first dates from each end of a table, among a limited number of rows. */
const SAMPLE = { dates: 32, rows: 1000, columnsPerQuery: 100, columnsToConfirm: 16 } as const;

/** The parameter is a JSON array of names, or NULL for all tables. A migrator has its own format. */
const IS_CHOSEN = `owner.type = 'table' AND owner.rootpage > 0
  AND owner.name NOT IN ('_prisma_migrations', 'knex_migrations')
  AND (?1 IS NULL OR instr(?1, json_quote(lower(owner.name))))`;
const DEFINITIONS = `SELECT group_concat(sql) FROM sqlite_schema AS owner WHERE ${IS_CHOSEN}`;
const DATE_COLUMNS = `SELECT owner.name, field.name, owner.sql NOT LIKE '%without%rowid%'
  FROM sqlite_schema AS owner, pragma_table_info(owner.name) AS field
  WHERE ${IS_CHOSEN} AND upper(field.type) IN ('DATETIME', 'TIMESTAMP')`;

type Column = readonly [table: string, name: string, hasRowid: number];

export interface Sample {
  readonly column: Column;
  readonly table: string;
  readonly name: string;
  readonly numbers: number;
  readonly texts: number;
}

/** Remembers the date columns of some tables, for as long as their definitions stay the same. */
export class Tables {
  readonly #params: readonly [string | null];
  /** Set if the latest sample had a single format. */
  #uniform: { readonly format: TimestampFormat; readonly sql: string } | undefined;
  #known: { readonly definitions: unknown; readonly columns: readonly Column[] } | undefined;

  constructor(names: ReadonlySet<string> | undefined) {
    this.#params = [names === undefined ? null : JSON.stringify([...names])];
  }

  /** The latest sample's format, if the first and the last rows still have that and no other. */
  async confirm(executor: Executor): Promise<TimestampFormat | undefined> {
    if (this.#uniform === undefined) return undefined;
    const { format, sql } = this.#uniform;
    const result = await executor.execute({ sql }).catch(unlessDropped);
    return result?.rows[0]![0] === FORMAT_BITS[format] ? format : undefined;
  }

  async sample(executor: Executor): Promise<Sample[]> {
    const samples = await this.#read(executor);
    const format = formatOf(samples);
    const dated = (it: Sample): number => Math.sign(it.numbers + it.texts);
    const columns = samples
      .toSorted((a, b) => dated(b) - dated(a))
      .slice(0, SAMPLE.columnsToConfirm)
      .map(({ column }) => column);
    this.#uniform = format && !isMixed(samples) ? { format, sql: endsQuery(columns) } : undefined;
    return samples;
  }

  async #read(executor: Executor): Promise<Sample[]> {
    const read = async (sql: string) =>
      (await executor.execute({ sql, params: this.#params })).rows;
    const known = this.#known;
    // Concurrent queries share one round trip to the leader.
    const [rows, samples] = await Promise.all([
      read(DEFINITIONS),
      known && sampleColumns(executor, known.columns).catch(unlessDropped),
    ]);
    const definitions = rows[0]![0];
    if (samples !== undefined && definitions === known?.definitions) return samples;
    const columns = (await read(DATE_COLUMNS)) as unknown as Column[];
    this.#known = { definitions, columns };
    return sampleColumns(executor, columns);
  }
}

function unlessDropped(error: unknown): undefined {
  if (isSqlError(error, 'SQLITE_ERROR')) return undefined;
  throw error;
}

async function sampleColumns(executor: Executor, columns: readonly Column[]): Promise<Sample[]> {
  const queries: string[] = [];
  for (let at = 0; at < columns.length; at += SAMPLE.columnsPerQuery) {
    queries.push(
      columns
        .slice(at, at + SAMPLE.columnsPerQuery)
        .map(countsQuery)
        .join(' UNION ALL '),
    );
  }
  const results = await Promise.all(queries.map((sql) => executor.execute({ sql })));
  const counts = results.flatMap(({ rows }) => rows) as [number, number][];
  return columns.map((column, at) => {
    const [table, name] = column;
    const [numbers, texts] = counts[at]!;
    return { column, table, name, numbers, texts };
  });
}

/** Seconds since 1970 are not Prisma's, and say nothing about its format. */
const IS_NUMBER = "typeof(v) = 'integer' AND v NOT BETWEEN 1e9 AND 1e10";
/** CURRENT_TIMESTAMP writes text without the T, whatever Prisma's format is. */
const IS_TEXT = "v GLOB '*-??T*'";
const FORMAT_BITS = { 'unixepoch-ms': 1, iso8601: 2 } as const;

/** Queries of a column's values, as `v`, from each end of its table. */
const endsOf = ([table, name, hasRowid]: Column): string[] =>
  (hasRowid === 1 ? ['', 'ORDER BY _rowid_ DESC'] : ['']).map(
    (order) => `SELECT ${quoteName(name)} AS v FROM ${quoteName(table)} NOT INDEXED ${order}`,
  );

function countsQuery(column: Column): string {
  const ends = endsOf(column).map(
    (rows) => `SELECT v FROM (SELECT v FROM (${rows} LIMIT ${SAMPLE.rows})
      WHERE v NOT NULL LIMIT ${SAMPLE.dates})`,
  );
  return `SELECT total(${IS_NUMBER}), total(${IS_TEXT}) FROM (${ends.join(' UNION ALL ')})`;
}

/** Selects the `FORMAT_BITS` of the first and the last rows. */
function endsQuery(columns: readonly Column[]): string {
  const ends = columns.flatMap(endsOf).map((rows) => `SELECT (${rows} LIMIT 1) AS v`);
  return `SELECT max(${IS_NUMBER}) + 2 * max(${IS_TEXT}) FROM (${ends.join(' UNION ALL ')})`;
}

const totalOf = (samples: readonly Sample[], kind: 'numbers' | 'texts'): number =>
  samples.reduce((sum, sample) => sum + sample[kind], 0);

export function formatOf(samples: readonly Sample[]): TimestampFormat | undefined {
  const [numbers, texts] = [totalOf(samples, 'numbers'), totalOf(samples, 'texts')];
  if (numbers + texts === 0) return undefined;
  return numbers > texts ? 'unixepoch-ms' : 'iso8601';
}

export const isMixed = (samples: readonly Sample[]): boolean =>
  totalOf(samples, 'numbers') > 0 && totalOf(samples, 'texts') > 0;
