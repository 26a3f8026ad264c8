/** The table in which an ORM records its migrations. Its migrator and `migrations` both keep it. */
import { SqlError } from './errors.ts';
import type { SqlFile } from './import/sql-file.ts';
import { statementsOf } from './sql/tokens.ts';
import { quoteName, quoteText } from './sql/values.ts';
import type { ResultSet } from './types.ts';

/** One migration's place in that table, as SQL. It is plain data, so a build can store it as JSON. */
export interface HistoryEntry {
  readonly table: string;
  readonly columns: string;
  /** Both are aggregate conditions over the table's rows. */
  readonly isApplied: string;
  readonly isHalfApplied?: string;
  /** Whether the ORM has down migrations, which remove the row. */
  readonly isRevertible?: boolean;
  /** Expressions by column. The first column is NOT NULL. */
  readonly row: Readonly<Record<string, string>>;
}

export interface TrackedMigration extends SqlFile {
  readonly name: string;
  readonly history: HistoryEntry;
}

export type Read = (sql: string) => ResultSet | Promise<ResultSet>;

/** @throws SqlError MIGRATION_OUT_OF_ORDER if the ORM began the migration and did not finish it */
export async function isInHistory(read: Read, migration: TrackedMigration): Promise<boolean> {
  const { table, isApplied, isHalfApplied = '0' } = migration.history;
  const found = await read(
    `SELECT 1 FROM sqlite_schema WHERE name = ${quoteText(table)} COLLATE NOCASE`,
  );
  if (found.rows.length === 0) return false;
  const { rows } = await read(`SELECT ${isApplied}, ${isHalfApplied} FROM ${quoteName(table)}`);
  const [applied, halfApplied] = rows[0]!;
  if (applied === 1 || halfApplied !== 1) return applied === 1;
  throw new SqlError(
    'MIGRATION_OUT_OF_ORDER',
    `${table} says that migration "${migration.name}" failed halfway: open the database without ` +
      'migrations, undo its changes and delete its row, so that it can run again',
  );
}

/** A script that adds the entry. It fails if another replica has been faster. */
export function recordingScript({ table, columns, isApplied, row }: HistoryEntry): string {
  const name = quoteName(table);
  const [first, ...others] = Object.values(row);
  return `CREATE TABLE IF NOT EXISTS ${name} (${columns});
    INSERT INTO ${name} (${Object.keys(row).join()})
    VALUES ((SELECT iif(${isApplied}, NULL, ${first}) FROM ${name}), ${others.join()});`;
}

/** A script that applies and records the migration, and succeeds only once. */
export function applyingScript({ sql, history }: TrackedMigration): string {
  const pragma = needsForeignKeysOff(sql) ? 'PRAGMA foreign_keys = OFF;' : '';
  // The migration may end inside a comment of either kind.
  return `${sql}\n/**/;${pragma}${recordingScript(history)}`;
}

/** Whether it may rebuild a table, and dropping the old one would delete the rows that refer to it. */
export function needsForeignKeysOff(sql: string): boolean {
  const openings = Array.from(statementsOf(sql), (tokens) =>
    tokens
      .slice(0, 4)
      .map(({ key }) => key)
      .join(' '),
  );
  const has = (words: string): boolean => openings.some((opening) => opening.startsWith(words));
  return has('drop table') && has('create table') && !has('pragma foreign_keys = off');
}
