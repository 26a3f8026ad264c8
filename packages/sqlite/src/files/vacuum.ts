/*
 * Rewrites a database without its free pages and the remains of deleted rows. SQLite's VACUUM
 * renumbers the rows of a table without an index, but VACUUM INTO does not.
 */
import { type FileCalls, OWN_CALLS, writeNewFile } from '@bellwether/cluster/internal';
import { CREATE_SEQUENCE } from '../sql/dump.ts';
import { fold, nameOf, replaceTokens } from '../sql/tokens.ts';
import { quoteText } from '../sql/values.ts';
import { whileFlushing } from './flushing.ts';
import { removeDatabase, removeGradually, scratchPathOf } from './journals.ts';
import type { ThreadConnection } from './sql-thread.ts';
import { doubleQuotedOf, missingCollationOf, missingFunctionOf } from './stored-schema.ts';
import { schemaOf, sqlErrorOf, withSingleQuotes, type SchemaEntry } from './stored-schema.ts';

/**
 * Nothing may write to the file meanwhile. Queries give the same results afterwards. The result is
 * copied back in one transaction, so other connections stay open, and a crash leaves either state.
 *
 * @param connection one that may write `file`. After an error, it may have another file open
 * @throws as a Connection; system errors
 */
export function vacuum(connection: ThreadConnection, file: string): Promise<void> {
  return rewrite(connection, file, async (compact) => {
    await connection.open(file, 'write');
    // The drivers do not report another program's lock during a copy.
    await connection.exec('BEGIN IMMEDIATE; ROLLBACK');
    await connection.open(compact, 'write');
    await whileFlushing([`${file}-wal`], () => connection.copyTo(file));
  });
}

/** As `vacuum`, for a file that has no other connection and no WAL. The result replaces it. */
export function vacuumPrivate(connection: ThreadConnection, file: string): Promise<void> {
  return rewrite(connection, file, async (compact) => {
    if (connection.files === OWN_CALLS) await removeGradually(file);
    await connection.files.call('rename', compact, file);
  });
}

/** @param install receives the finished file, while the connection is closed */
async function rewrite(
  connection: ThreadConnection,
  file: string,
  install: (compact: string) => Promise<void>,
): Promise<void> {
  const [compact, editable] = [scratchPathOf(file, 'compact'), scratchPathOf(file, 'editable')];
  const write = async (): Promise<void> => {
    const schema = await schemaOf(connection);
    const sequence = await sequenceOf(connection, schema);
    if (await sqlErrorOf(vacuumInto(connection, compact))) {
      await createEmpty(connection.files, editable);
      await connection.copyTo(editable);
      await connection.open(editable, 'write');
      await vacuumWithStandIns(connection, compact);
    }
    await connection.open(compact, 'write');
    await restoreSchema(connection, schema);
    if (sequence.length > 0) await connection.execEach(['BEGIN', ...sequence, 'COMMIT']);
    await connection.close();
  };
  try {
    await whileFlushing([compact, editable], write, connection.files);
    await install(compact);
    await connection.open(file, 'write');
  } finally {
    for (const path of [compact, editable]) await removeDatabase(path, connection.files);
  }
}

/** Statements that refill sqlite_sequence, which VACUUM drops if no table needs it. */
async function sequenceOf(connection: ThreadConnection, schema: SchemaEntry[]): Promise<string[]> {
  if (!schema.some(({ name }) => name === 'sqlite_sequence')) return [];
  const rows = await connection.query<[string]>(
    "SELECT rowid || ',' || quote(name) || ',' || quote(seq) FROM sqlite_sequence",
  );
  return rows.map(([row]) => `REPLACE INTO sqlite_sequence (rowid, name, seq) VALUES (${row})`);
}

async function createEmpty(files: FileCalls, file: string): Promise<void> {
  await removeDatabase(file, files);
  await writeNewFile(file, [], files);
}

async function vacuumInto(connection: ThreadConnection, target: string): Promise<void> {
  await createEmpty(connection.files, target);
  await connection.exec(`VACUUM INTO ${quoteText(target)}`);
}

/** VACUUM compiles each definition, but copies the rows and indexes without evaluating any. */
async function vacuumWithStandIns(connection: ThreadConnection, target: string): Promise<void> {
  for (const seen = new Set<string>(); ;) {
    const error = await sqlErrorOf(vacuumInto(connection, target));
    if (error === undefined) return;
    if (seen.has(error.message)) throw error;
    seen.add(error.message);
    const missing = missingFunctionOf(error);
    if (missing !== undefined) await connection.declare(missing);
    const updates = (await schemaOf(connection)).flatMap(({ rowid, type, sql }) => {
      const text = type === 'table' || type === 'index' ? standInFor(sql, error) : sql;
      const update = `UPDATE sqlite_schema SET sql = ${quoteText(text)} WHERE rowid = ${rowid}`;
      return text === sql ? [] : [update];
    });
    await editSchema(connection, updates);
  }
}

function standInFor(sql: string, error: Error): string {
  const text = doubleQuotedOf(error);
  if (text !== undefined) return withSingleQuotes(sql, text);
  const collation = fold(missingCollationOf(error) ?? '');
  return replaceTokens(sql, (token, previous) =>
    previous?.key === 'collate' && fold(nameOf(token)) === collation ? 'BINARY' : undefined,
  );
}

/** Restores the order of the definitions too, which a write that reads them could depend on. */
async function restoreSchema(connection: ThreadConnection, schema: SchemaEntry[]): Promise<void> {
  if ((await schemaOf(connection)).length < schema.length)
    await connection.execEach(CREATE_SEQUENCE);
  const updates = schema.map(
    ({ rowid, type, name, sql }) => `
      UPDATE sqlite_schema SET rowid = ${rowid}, sql = nullif(${quoteText(sql)}, '')
      WHERE name = ${quoteText(name)} AND (type = 'trigger') = ${type === 'trigger'}`,
  );
  return editSchema(connection, ['UPDATE sqlite_schema SET rowid = -rowid', ...updates]);
}

export const editSchema = (
  connection: ThreadConnection,
  updates: readonly string[],
): Promise<void> =>
  connection.execEach([
    'PRAGMA synchronous = OFF; PRAGMA writable_schema = ON; BEGIN',
    ...updates,
    'COMMIT; PRAGMA writable_schema = RESET',
  ]);
