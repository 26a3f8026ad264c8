import type { ThreadConnection } from '../files/sql-thread.ts';
import { doubleQuotedOf, schemaOf, withSingleQuotes } from '../files/stored-schema.ts';
import { editSchema } from '../files/vacuum.ts';
import { type Connection, openConnection } from '../sql/connection.ts';
import { quoteText } from '../sql/values.ts';

/**
 * Puts the strings of tables and indexes into single quotes. SQLite reads a stored definition with
 * double quotes, but then refuses to rename or drop a column of any table.
 */
export async function correctDoubleQuotes(connection: ThreadConnection): Promise<void> {
  const schema = await schemaOf(connection);
  const definitions = ['table', 'index'].flatMap((type) => schema.filter((it) => it.type === type));
  const scratch = openConnection(':memory:');
  const updates = definitions.flatMap(({ rowid, sql }) => {
    const corrected = definedIn(scratch, sql);
    const update = `UPDATE sqlite_schema SET sql = ${quoteText(corrected)} WHERE rowid = ${rowid}`;
    return corrected === sql ? [] : [update];
  });
  scratch.close();
  if (updates.length > 0) await editSchema(connection, updates);
}

/** Returns the text that SQLite has accepted. The findings report its other errors. */
function definedIn(scratch: Connection, sql: string): string {
  try {
    scratch.query(sql);
    return sql;
  } catch (error) {
    const text = doubleQuotedOf(error as Error);
    const corrected = text === undefined ? sql : withSingleQuotes(sql, text);
    return corrected === sql ? sql : definedIn(scratch, corrected);
  }
}
