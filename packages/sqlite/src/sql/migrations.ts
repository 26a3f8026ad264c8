/** The record of applied migrations. */
import { createHash } from 'node:crypto';
import { isSqlError, SqlError } from '../errors.ts';
import type { CommandOf } from './command-codec.ts';
import type { Connection } from './connection.ts';
import { canonicalText } from './tokens.ts';

type Migration = Pick<CommandOf<'migrate'>, 'number' | 'name' | 'sql'>;

export const CREATE_MIGRATIONS = `CREATE TABLE IF NOT EXISTS _bellwether_migrations (
  number INTEGER PRIMARY KEY, name TEXT NOT NULL, hash TEXT NOT NULL, applied_ms INTEGER NOT NULL
) WITHOUT ROWID`;

/** @throws SqlError MIGRATION_CHANGED if another migration was applied with this number */
export function isApplied(connection: Connection, migration: Migration): boolean {
  const sql = 'SELECT name, hash FROM _bellwether_migrations WHERE number = ?';
  const [applied] = connection.query(sql, migration.number) as [string, string][];
  if (applied === undefined) return false;
  if (applied[1] === hashOf(migration)) return true;
  throw migrationChanged(migration, applied[0]);
}

export function migrationChanged(migration: Migration, appliedName: string): SqlError {
  const name = unsigned(appliedName);
  const former = name === unsigned(migration.name) ? '' : ` as "${name}"`;
  return new SqlError(
    'MIGRATION_CHANGED',
    `${titleOf(migration)} differs from the SQL that was applied${former}: ` +
      'restore it, and append a new migration for the change',
  );
}

/** @throws SqlError MIGRATION_OUT_OF_ORDER unless it is the next one */
export function recordMigration(
  connection: Connection,
  migration: Migration,
  timeMs: number,
): void {
  const count = connection.query('SELECT count(*) FROM _bellwether_migrations')[0]![0] as number;
  const { number, name } = migration;
  if (number !== count + 1) {
    throw new SqlError(
      'MIGRATION_OUT_OF_ORDER',
      `${titleOf(migration)} is not the next one: apply migration ${count + 1} first`,
    );
  }
  const sql = 'INSERT INTO _bellwether_migrations VALUES (?, ?, ?, ?)';
  connection.query(sql, number, name, hashOf(migration), timeMs);
}

export const hashOf = ({ sql }: Pick<Migration, 'sql'>): string =>
  createHash('sha256').update(canonicalText(sql)).digest('hex');

export const titleOf = ({ number, name }: Omit<Migration, 'sql'>): string =>
  `migration ${number}${name === '' ? '' : ` ("${unsigned(name)}")`}`;

/** Ends the name of a command that has other SQL than the user's migration, and identifies that. */
export const signatureOf = (migration: Migration): string => ` sha256:${hashOf(migration)}`;

const unsigned = (name: string): string => name.replace(/ sha256:[\da-f]{64}$/, '');

export function failureOf(migration: Omit<Migration, 'sql'>, error: unknown): unknown {
  if (!isSqlError(error) || error.code === 'MIGRATION_CHANGED') return error;
  const { code, message, statementIndex } = error;
  const where = statementIndex === undefined ? '' : ` at statement ${statementIndex + 1}`;
  const text = `${titleOf(migration)} failed${where}, and changed nothing: ${message}`;
  return Object.assign(new SqlError(code, text, { cause: error }), { statementIndex });
}
