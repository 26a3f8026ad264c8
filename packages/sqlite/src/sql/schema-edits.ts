/**
 * Writes to sqlite_schema. A wrong one would damage every replica, so the statement changes a copy,
 * and only two kinds of result are taken over: a table's new definition that fits its stored rows
 * (sqlite.org/lang_altertable.html#otheralter), and a virtual table of a dump.
 */
import { isSqlError } from '../errors.ts';
import { classify } from './classify.ts';
import { type Connection, openConnection } from './connection.ts';
import { refused } from './failures.ts';
import { dropGuards } from './guards.ts';
import { SCHEMA_COPY } from './refusals.ts';
import { SHADOW_NAME } from './schema.ts';
import { fold, hasWord, tokensOf } from './tokens.ts';
import { quoteName, quoteText } from './values.ts';

type Row = [rowid: number, type: string, name: string, table: string, page: number, sql: string];

/** Root pages differ between replicas. */
const ROWS = 'SELECT rowid, type, name, tbl_name, 0, sql FROM main.sqlite_schema';
const COLUMNS = 'type, name, tbl_name, rootpage, sql';

/**
 * @param run executes the statement, on SCHEMA_COPY
 * @returns the tables that have changed. After an error, the caller must roll back
 */
export function editSchema(connection: Connection, run: () => void): string[] {
  connection.exec(`CREATE TABLE ${SCHEMA_COPY} (${COLUMNS});
    INSERT INTO ${SCHEMA_COPY} (rowid, ${COLUMNS}) ${ROWS}`);
  run();
  const changed = connection.query(`SELECT rowid, * FROM ${SCHEMA_COPY} EXCEPT ${ROWS} ORDER BY 1`);
  connection.exec(`DROP TABLE ${SCHEMA_COPY}`);
  return (changed as Row[]).map(([rowid, type, name, table, page, text]) => {
    const [old] = connection.query(`${ROWS} WHERE rowid = ?`, rowid) as Row[];
    const { kind, targets, sql, isTemporary } = classify(text);
    const isTable = type === 'table' && kind === 'createTable' && !isTemporary && page === 0;
    const isNamed = [table, targets[0], old?.[2] ?? name].every((it) => it === name);
    const tokens = [...tokensOf(sql)];
    const isPlain = !hasWord(tokens, 'select') && !hasWord(tokens.slice(0, 8), '.');
    if (!isTable || !isNamed || !isPlain) throw editRefused(name, 'it is not a table of that name');
    if (old === undefined) addVirtualTable(connection, name, sql);
    else redefineTable(connection, old, sql);
    return name;
  });
}

function addVirtualTable(connection: Connection, name: string, sql: string): void {
  const all = connection.query(ROWS) as Row[];
  if (!sql.startsWith('CREATE VIRTUAL TABLE ') || all.some((row) => fold(row[2]) === fold(name))) {
    throw editRefused(name, 'only a new virtual table can be inserted');
  }
  // SQLite checks the syntax.
  connection.prepare(sql).native.close?.();
  for (const [, type, , table] of all) {
    if (fold(SHADOW_NAME.exec(table)?.[1] ?? '') !== fold(name)) continue;
    if (type === 'trigger') throw editRefused(name, `its part ${table} has a trigger`);
    dropGuards(connection, table);
  }
  const values = ['table', name, name].map(quoteText).join();
  write(connection, `INSERT INTO main.sqlite_schema VALUES (${values}, 0, ${quoteText(sql)})`);
  verify(connection, name);
}

function redefineTable(
  connection: Connection,
  [rowid, type, name, , , old]: Row,
  sql: string,
): void {
  const scratch = openConnection(':memory:');
  try {
    scratch.exec(sql);
    const isOrdinary = type === 'table' && [old, sql].every((it) => /^CREATE TABLE /i.test(it));
    if (!isOrdinary || storageOf(scratch, name, sql) !== storageOf(connection, name, old)) {
      throw editRefused(name, 'its columns or keys would no longer match the stored rows');
    }
  } finally {
    scratch.close();
  }
  dropGuards(connection, name);
  write(connection, `UPDATE main.sqlite_schema SET sql = ${quoteText(sql)} WHERE rowid = ${rowid}`);
  verify(connection, name);
}

/** Everything about a table that decides how its rows and constraints are stored. */
function storageOf(connection: Connection, table: string, sql: string): string {
  const describe = (pragma: string, name: unknown) =>
    connection.query(`PRAGMA main.${pragma}(${quoteText(String(name))})`);
  const indexes = describe('index_list', table).filter((row) => row[3] !== 'c');
  return JSON.stringify([
    describe('table_list', table).map((row) => row.slice(2, 5)),
    describe('table_xinfo', table).map(([, name, , , , key, hidden]) => [name, key, hidden]),
    indexes.map(([, name]) => JSON.stringify([name, describe('index_xinfo', name)])).sort(),
    hasWord([...tokensOf(sql)], 'autoincrement'),
  ]);
}

/** The new version makes other connections read the schema again. */
function write(connection: Connection, statement: string): void {
  const version = Number(connection.query('PRAGMA main.schema_version')[0]![0]);
  connection.withWritableSchema(`${statement}; PRAGMA main.schema_version = ${version + 1}`);
}

function verify(connection: Connection, name: string): void {
  let finding: unknown;
  try {
    connection.exec(`SELECT * FROM main.${quoteName(name)} LIMIT 0`);
    finding = connection.query(`PRAGMA main.integrity_check(${quoteName(name)})`)[0]![0];
  } catch (error) {
    // This damage is the statement's own, and goes with its rollback.
    if (!isSqlError(error) && (error as { code?: unknown }).code !== 'STATE_DAMAGED') throw error;
    finding = (error as Error).message;
  }
  if (finding !== 'ok') throw editRefused(name, String(finding));
}

const editRefused = (name: string, reason: string): Error =>
  refused(`this change of ${name} in sqlite_schema`, `${reason}; use CREATE, ALTER or DROP`);
