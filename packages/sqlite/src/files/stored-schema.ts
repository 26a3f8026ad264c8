/* The definitions of a file that another program wrote. They may need what this SQLite lacks. */
import { isSqlError, type SqlError } from '../errors.ts';
import { nameOf, replaceTokens } from '../sql/tokens.ts';
import { quoteText } from '../sql/values.ts';
import type { ThreadConnection } from './sql-thread.ts';

export interface SchemaEntry {
  readonly rowid: number;
  readonly type: 'table' | 'virtual table' | 'index' | 'view' | 'trigger';
  readonly name: string;
  readonly table: string;
  /** Empty for the index of a constraint. */
  readonly sql: string;
}

export async function schemaOf(connection: ThreadConnection): Promise<SchemaEntry[]> {
  const rows = await connection.query<[number, SchemaEntry['type'], string, string, string]>(`
    SELECT rowid, iif(sql LIKE 'CREATE VIRTUAL %', 'virtual table', type), name, tbl_name,
      coalesce(sql, '') FROM main.sqlite_schema ORDER BY rowid`);
  return rows.map(([rowid, type, name, table, sql]) => ({ rowid, type, name, table, sql }));
}

/** Returns the SqlError of `work`, if it has one. Other errors are thrown. */
export async function sqlErrorOf(work: Promise<unknown>): Promise<SqlError | undefined> {
  try {
    await work;
    return undefined;
  } catch (error) {
    if (isSqlError(error)) return error;
    throw error;
  }
}

export const missingFunctionOf = ({ message }: Error): string | undefined =>
  /(?:no such|unknown) function: (.+?)(?:\(\))?$/.exec(message)?.[1];

export const missingCollationOf = ({ message }: Error): string | undefined =>
  /no such collation sequence: (.+)/.exec(message)?.[1];

/** Other builds of SQLite read a name in double quotes as a string if there is no such column. */
export const doubleQuotedOf = ({ message }: Error): string | undefined =>
  /no such column: "(.*)" - should this be a string/s.exec(message)?.[1];

/** Keeps the meaning of a table or an index, in which a name can only be one of its columns. */
export const withSingleQuotes = (sql: string, text: string): string =>
  replaceTokens(sql, (token) =>
    token.text.startsWith('"') && nameOf(token) === text ? quoteText(text) : undefined,
  );
