/** Hashes the database in slices. A hash depends on the contents, not on the file or the build. */
import { createHash, type Hash } from 'node:crypto';
import { isSqlError } from '../errors.ts';
import { SQL_LIMITS } from '../limits.ts';
import type { SqlValue } from '../types.ts';
import type { Connection } from './connection.ts';
import { translate } from './failures.ts';
import { isReserved } from './refusals.ts';
import type { KeyColumn, Schema, Table } from './schema.ts';
import { canonicalText } from './tokens.ts';
import { quoteName } from './values.ts';

export interface Slice {
  /** What was hashed: 'the schema', or 'table NAME'. */
  readonly subject: string;
  readonly hash: string;
  /** The cursor of the next slice. Empty after the last one, and for the first. */
  readonly next: string;
}

/** A table's name, and the key of the last row that has been hashed, in the form of `contentOf`. */
type Cursor = readonly [table: string, ...key: string[]];

export function hashSlice(connection: Connection, schema: Schema, cursor: string): Slice {
  const tables = [...schema.tables.values()].filter(isCompared);
  tables.sort((a, b) => (a.name < b.name ? -1 : 1));
  const [name, ...key] = cursor === '' ? [] : (JSON.parse(cursor) as Cursor);
  const table = name === undefined ? undefined : tables.find((other) => other.name >= name);
  const hash = createHash('sha256');
  if (table === undefined) {
    hashSchema(connection, hash);
    const next = name === undefined ? cursorAt(tables[0]) : '';
    return { subject: 'the schema', hash: hash.digest('hex'), next };
  }
  // The table may have been dropped or replaced since the previous slice.
  const resumes = table.name === name && key.length === table.key.length;
  let last: string[] | undefined;
  try {
    last = hashRows(connection, table, resumes ? key : [], hash);
  } catch (error) {
    // An imported table may need a collation that no replica has.
    if (!isSqlError(error)) throw error;
    hash.update(error.code);
  }
  const next = last ? cursorAt(table, last) : cursorAt(tables[tables.indexOf(table) + 1]);
  return { subject: `table ${table.name}`, hash: hash.digest('hex'), next };
}

const cursorAt = (table: Table | undefined, key: readonly string[] = []): string =>
  table === undefined ? '' : JSON.stringify([table.name, ...key]);

/** Of a virtual table, the documents are compared. The layout of its index may differ. */
function isCompared({ name, type }: Table): boolean {
  if (type === 'shadow') return /_(?:content|docsize|rowid)$/.test(name);
  return type === 'table' && !isLocal(name);
}

const isLocal = (name: string): boolean =>
  name.startsWith('sqlite_stat') || (isReserved(name) && name !== '_bellwether_migrations');

function hashSchema(connection: Connection, hash: Hash): void {
  const entries = connection.query(
    'SELECT name, sql FROM main.sqlite_schema WHERE sql IS NOT NULL ORDER BY name, type',
  ) as [string, string][];
  for (const [name, sql] of entries) {
    if (!isLocal(name)) hash.update(`${canonicalText(sql)};`);
  }
  for (const field of ['user_version', 'application_id']) {
    hash.update(`${connection.query(`PRAGMA main.${field}`)[0]![0] as number};`);
  }
}

/** Returns the key of the last row, or undefined if the table has no more rows. */
function hashRows(
  connection: Connection,
  table: Table,
  after: readonly string[],
  hash: Hash,
): string[] | undefined {
  const { key } = table;
  const order = key.map((column) => `${collated(column)}${column.isDescending ? ' DESC' : ''}`);
  const select = selectFrom(connection, table);
  let values = 0;
  let bytes = 0;
  for (const [range, args] of rangesAfter(key, after)) {
    const { native } = connection.prepare(`${select} WHERE ${range} ORDER BY ${order.join()}`);
    try {
      for (const row of native.iterate(...args)) {
        const texts = row.map(textOf);
        const line = `${texts.join()}\n`;
        hash.update(line);
        values += row.length;
        bytes += line.length / 2;
        if (values < SQL_LIMITS.checkValuesMax && bytes < SQL_LIMITS.checkBytesMax) continue;
        const last = texts.slice(0, key.length);
        // A key that was cut short cannot be a cursor, so the rest of this table is left out.
        return last.some((text) => text.includes(CUT)) ? undefined : last;
      }
    } catch (error) {
      throw translate(error);
    }
  }
  return undefined;
}

/** Selects the key, and then the other columns. The boxes of an R-tree replace its page numbers. */
function selectFrom(connection: Connection, { name, type, key, columns }: Table): string {
  const keys = key.map((column) => column.name);
  let from = `main.${quoteName(name)} AS t`;
  let others = columns.filter((column) => !keys.includes(column)).map((c) => `t.${quoteName(c)}`);
  if (type === 'shadow' && name.endsWith('_rowid')) {
    const tree = `main.${quoteName(name.slice(0, -'_rowid'.length))}`;
    from += ` CROSS JOIN ${tree} AS v ON v._rowid_ = t.${quoteName(keys[0]!)}`;
    const boxes = connection.prepare(`SELECT * FROM ${tree}`).native.columns();
    others = boxes.map((column) => `v.${quoteName(column.name)}`);
  }
  const selected = [...keys.map((column) => `t.${quoteName(column)}`), ...others];
  return `SELECT ${selected.slice(0, SQL_LIMITS.columnsMax).map(contentOf).join()} FROM ${from}`;
}

const CUT = '+';

/** Reads the start of a value as bytes, because text need not be valid UTF-8. */
function contentOf(column: string): string {
  const max = SQL_LIMITS.checkValueBytesMax;
  const length = `octet_length(${column})`;
  return `CASE WHEN typeof(${column}) IN ('text', 'blob')
    THEN substr(typeof(${column}), 1, 1) || hex(substr(CAST(${column} AS BLOB), 1, ${max}))
      || iif(${length} > ${max}, '${CUT}' || ${length}, '')
    ELSE ${column} END`;
}

/** A letter for the type, and the value. JavaScript prints a REAL exactly, unlike some SQLites. */
function textOf(value: SqlValue): string {
  if (typeof value === 'bigint') return `i${value}`;
  return typeof value === 'number' ? `r${value}` : ((value as string | null) ?? 'n');
}

function valueOf(text: string): SqlValue {
  const rest = text.slice(1);
  if (text[0] === 'i') return BigInt(rest);
  return text[0] === 'r' ? Number(rest) : rest;
}

const PLACEHOLDERS: Record<string, string> = { t: 'CAST(unhex(?) AS TEXT)', b: 'unhex(?)' };

const collated = ({ name, collation }: KeyColumn): string =>
  `t.${quoteName(name)} COLLATE ${quoteName(collation)}`;

/**
 * The conditions for the rows after a key, in their order. One comparison of row values could not
 * follow a key that has ascending and descending columns.
 */
function rangesAfter(key: readonly KeyColumn[], after: readonly string[]): [string, SqlValue[]][] {
  if (after.length === 0) return [['1', []]];
  const compare = (at: number, operator: string): string =>
    `${collated(key[at]!)} ${operator} ${PLACEHOLDERS[after[at]![0]!] ?? '?'}`;
  const ranges = key.map(({ isDescending }, last): [string, SqlValue[]] => {
    const equal = key.slice(0, last).map((_, at) => compare(at, '='));
    const range = [...equal, compare(last, isDescending ? '<' : '>')].join(' AND ');
    return [range, after.slice(0, last + 1).map(valueOf)];
  });
  return ranges.reverse();
}
