/*
 * Prisma's built-in driver stored milliseconds, and its adapters store text. SQLite sorts all
 * numbers before all text, so the wrong format makes every comparison of dates wrong. Any replica or
 * script may load other rows at any time, so the rows are sampled for each statement with a date.
 */
import { realTime } from '@bellwether/basics';
import { isSqlError } from '../errors.ts';
import { SqlCache } from '../sql/cache.ts';
import { classify } from '../sql/classify.ts';
import { fold, keyAt, nameOf, tokensOf } from '../sql/tokens.ts';
import { quoteName } from '../sql/values.ts';
import { type Executor, refusal } from './common.ts';
import type { TimestampFormat } from './prisma-values.ts';

/** A sample has the first dates from each end of a table, among a limited number of rows. */
const SAMPLE = { dates: 32, rows: 1000, columnsPerQuery: 100, columnsToConfirm: 16 } as const;

/** The parameter is a JSON array of names, or NULL for all tables. */
const IS_CHOSEN = `owner.type = 'table' AND owner.rootpage > 0 AND owner.name <> '_prisma_migrations'
  AND (?1 IS NULL OR instr(?1, json_quote(lower(owner.name))))`;
const DEFINITIONS = `SELECT group_concat(sql) FROM sqlite_schema AS owner WHERE ${IS_CHOSEN}`;
const DATE_COLUMNS = `SELECT owner.name, field.name, owner.sql NOT LIKE '%without%rowid%'
  FROM sqlite_schema AS owner, pragma_table_info(owner.name) AS field
  WHERE ${IS_CHOSEN} AND upper(field.type) IN ('DATETIME', 'TIMESTAMP')`;

type Column = readonly [table: string, name: string, hasRowid: number];

interface Sample {
  readonly column: Column;
  readonly table: string;
  readonly name: string;
  readonly numbers: number;
  readonly texts: number;
}

interface Choice {
  readonly format: TimestampFormat;
  /** Set for a write that selects rows by a column which has no dates yet. */
  readonly isGuess: boolean;
}

export class DateFormats {
  readonly #all = new Tables(undefined);
  readonly #statements = new SqlCache((sql) => {
    const tokens = [...tokensOf(sql)];
    const names = tokens.map((token) => fold(nameOf(token)));
    const compared = names.filter((_, at) => ['<', '>', 'between'].includes(keyAt(tokens, at + 1)));
    return { tables: new Tables(new Set(names)), compared };
  });
  readonly #reported = new Set<string>();
  #previous: TimestampFormat | undefined;

  /**
   * Follows the columns that the statement compares, or else its tables, or else all tables.
   *
   * @throws SqlError SQL_REFUSED for a write that would select the wrong rows in either format
   */
  async choose(executor: Executor, sql: string): Promise<Choice> {
    const { tables, compared } = this.#statements.get(sql);
    const { isQuery } = classify(sql);
    const confirmed = (isQuery || compared.length === 0) && (await tables.confirm(executor));
    if (confirmed) return { format: confirmed, isGuess: false };
    const named = await tables.sample(executor);
    const deciding = named.filter(({ name }) => compared.includes(fold(name)));
    const selectsForWrite = deciding.length > 0 && !isQuery;
    if (selectsForWrite && isMixed(deciding)) {
      throw refusal(`the write would change the wrong rows, because ${mixture(deciding)}`);
    }
    const own = formatOf(deciding) ?? formatOf(named);
    const ofOthers = own === undefined ? await this.#all.confirm(executor) : undefined;
    const isAsBefore = this.#previous !== undefined && (own ?? ofOthers) === this.#previous;
    const samples = isAsBefore ? named : await this.#all.sample(executor);
    if (isMixed(samples)) this.#report(mixture(samples));
    this.#previous = own ?? ofOthers ?? formatOf(samples) ?? this.#previous;
    const isGuess = selectsForWrite && formatOf(deciding) === undefined;
    return { format: this.#previous ?? 'iso8601', isGuess };
  }

  #report(text: string): void {
    if (this.#reported.has(text) || this.#reported.size >= REPORTS_MAX) return;
    this.#reported.add(text);
    process.emitWarning(text, 'DatabaseWarning');
  }
}

const REPORTS_MAX = 10;

/** Remembers the date columns of some tables, for as long as their definitions stay the same. */
class Tables {
  readonly #params: readonly [string | null];
  /** The statements of one turn share a query, which starts after all of them. */
  readonly #planned = new Map<Executor, Promise<TimestampFormat | undefined>>();
  /** Set if the latest sample had a single format. */
  #uniform: { readonly format: TimestampFormat; readonly sql: string } | undefined;
  #known: { readonly definitions: unknown; readonly columns: readonly Column[] } | undefined;

  constructor(names: ReadonlySet<string> | undefined) {
    this.#params = [names === undefined ? null : JSON.stringify([...names])];
  }

  /** The latest sample's format, if the first and the last rows still have that and no other. */
  confirm(executor: Executor): Promise<TimestampFormat | undefined> {
    const answer = this.#planned.get(executor) ?? this.#confirmSoon(executor);
    this.#planned.set(executor, answer);
    return answer;
  }

  async #confirmSoon(executor: Executor): Promise<TimestampFormat | undefined> {
    await new Promise<void>((resolve) => realTime.setImmediate(resolve));
    this.#planned.delete(executor);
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

const IS_NUMBER = "typeof(v) = 'integer'";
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

function formatOf(samples: readonly Sample[]): TimestampFormat | undefined {
  const [numbers, texts] = [totalOf(samples, 'numbers'), totalOf(samples, 'texts')];
  if (numbers + texts === 0) return undefined;
  return numbers > texts ? 'unixepoch-ms' : 'iso8601';
}

const isMixed = (samples: readonly Sample[]): boolean =>
  totalOf(samples, 'numbers') > 0 && totalOf(samples, 'texts') > 0;

function mixture(samples: readonly Sample[]): string {
  const first = (kind: 'numbers' | 'texts') => samples.find((sample) => sample[kind] > 0)!;
  const [[table, column], ofText] = [first('numbers'), first('texts')].map((it) =>
    [it.table, it.name].map(quoteName),
  ) as [string[], string[]];
  return (
    `the database has dates both as numbers (in ${table}.${column}) and as text (in ` +
    `${ofText.join('.')}), which do not compare correctly. Convert each such column: ` +
    `UPDATE ${table} SET ${column} = strftime('%Y-%m-%dT%H:%M:%f+00:00', ${column} / 1000.0, ` +
    `'unixepoch') WHERE typeof(${column}) = 'integer'`
  );
}
