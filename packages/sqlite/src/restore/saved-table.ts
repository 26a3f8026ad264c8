/* Reads one table of an SQLite file. */
import type { Connection } from '../sql/connection.ts';
import { badArgument } from '../sql/parameters.ts';
import { isReserved } from '../sql/refusals.ts';
import { Schema } from '../sql/schema.ts';
import { asInteger, quoteName } from '../sql/values.ts';
import type { SqlValue, Statement } from '../types.ts';

/** One write of the copy, which is small so that the application's writes pass in between. */
const BATCH = { rows: 500, bytes: 512 * 1024 } as const;

export interface SavedTable {
  readonly name: string;
  /** Without generated columns. */
  readonly columns: readonly string[];
  /** The primary key, or else the rowid. */
  readonly key: readonly string[];
  /** The name of the rowid, unless a column holds it or the table has none. */
  readonly rowid: string | undefined;
  /** The CREATE statements of the table, and then of its indexes and triggers. */
  readonly definitions: readonly string[];
  /** The AUTOINCREMENT counter, or null. */
  readonly sequence: SqlValue;
}

export const COLUMNS = 'SELECT name FROM pragma_table_info(?)';
const KEY = `${COLUMNS} WHERE pk > 0 ORDER BY pk`;
const KEY_INDEX = "SELECT 1 FROM pragma_index_list(?) WHERE origin = 'pk'";
const DEFINITIONS = `SELECT sql FROM sqlite_schema WHERE tbl_name = ? COLLATE NOCASE AND sql NOT NULL
  ORDER BY type <> 'table', rowid`;
const SEQUENCE = 'SELECT seq FROM sqlite_sequence WHERE name = ?';

/** @throws SqlError SQL_BAD_ARGUMENT */
export function describeTable(file: Connection, wanted: string): SavedTable {
  const schema = new Schema(file);
  const table = schema.find(wanted);
  if (table?.type !== 'table' || isReserved(wanted)) {
    throw badArgument(`the file has no ordinary table ${quoteName(wanted)}: check the name`);
  }
  const { name, rowidNames } = table;
  const list = (sql: string) => file.query(sql, name).flat() as string[];
  const primary = list(KEY);
  const rowid = primary.length === 0 || list(KEY_INDEX).length > 0 ? rowidNames[0] : undefined;
  const key = primary.length > 0 ? primary : [rowid!];
  const hasNull = key.map((it) => `${quoteName(it)} IS NULL`).join(' OR ');
  if (file.query(`SELECT 1 FROM ${quoteName(name)} WHERE ${hasNull} LIMIT 1`).length > 0) {
    throw badArgument(
      `a row of ${quoteName(name)} has NULL in its primary key, so it cannot be matched: ` +
        'delete it from a copy of the file',
    );
  }
  const sequence = schema.has('sqlite_sequence') ? asInteger(list(SEQUENCE)[0] ?? null) : null;
  return { name, columns: list(COLUMNS), key, rowid, definitions: list(DEFINITIONS), sequence };
}

/** The columns with the rowid. */
export const fieldsOf = ({ columns, rowid }: SavedTable): readonly string[] =>
  rowid === undefined ? columns : [...columns, rowid];

/**
 * Yields the batches that copy the rows into `target`. Text travels as bytes, because it need not
 * be valid UTF-8.
 */
export function* copyingBatches(
  file: Connection,
  table: SavedTable,
  target: string,
): Generator<Statement[]> {
  const text = file.query('PRAGMA encoding')[0]![0] === 'UTF-8' ? 'BLOB' : 'TEXT';
  const fields = fieldsOf(table).map(quoteName);
  const pairs = fields.map(
    (it) => `typeof(${it}), iif(typeof(${it}) = 'text', CAST(${it} AS ${text}), ${it})`,
  );
  const { native } = file.prepare(`SELECT ${pairs.join()} FROM ${quoteName(table.name)}`);
  let batch: Statement[] = [];
  let bytes = 0;
  for (const row of native.iterate()) {
    const params = fields.map((_, at) => row[2 * at + 1]!);
    const values = fields.map((_, at) => (row[2 * at] === 'text' ? 'CAST(? AS TEXT)' : '?'));
    const sql = `INSERT INTO ${target} VALUES (${values.join()})`;
    const size = params.reduce<number>((sum, it) => sum + sizeOf(it), sql.length);
    if (batch.length === BATCH.rows || (bytes > 0 && bytes + size > BATCH.bytes)) {
      yield batch;
      [batch, bytes] = [[], 0];
    }
    batch.push({ sql, params });
    bytes += size;
  }
  if (batch.length > 0) yield batch;
}

const sizeOf = (value: SqlValue): number =>
  9 + ((value as { length?: number } | null)?.length ?? 0);
