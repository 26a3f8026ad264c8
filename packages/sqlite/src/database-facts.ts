import { statSync } from 'node:fs';
import type { DatabaseFacts, DatabaseSchema } from '@bellwether/cluster/internal';
import type { OpenState } from './machine/open-state.ts';
import { describeCheck } from './check-progress.ts';
import { loadDriver } from './sql/driver.ts';
import { quoteName } from './sql/values.ts';

const MIGRATIONS = 'SELECT number, name, applied_ms FROM _bellwether_migrations ORDER BY number';

const ORM_MIGRATIONS = /^(__drizzle|_prisma|knex|kysely)_migrations?(_lock)?$/;

let engine: string | undefined;

/** Describes a replica for metrics, backups and the dashboard. */
export function databaseFacts(
  path: () => string,
  state: () => OpenState | undefined,
): DatabaseFacts {
  const sizeOf = (file: string): number => unlessFailing(() => statSync(file).size) ?? 0;
  return {
    problem: () => state()?.problem,
    bytes: () => sizeOf(path()) + sizeOf(`${path()}-wal`),
    schema: () => {
      const open = state();
      return open && unlessFailing(() => schemaOf(open));
    },
    engine: () => (engine ??= `SQLite ${sqliteVersion()}`),
    describeCheck,
    isImporting: () => state()?.control.import?.phase === 'copying',
    isBlank: () => {
      const open = state();
      return open !== undefined && unlessFailing(() => hasRows(open)) === false;
    },
  };
}

function sqliteVersion(): string {
  const database = loadDriver().open(':memory:', { readOnly: false });
  try {
    return database.prepare('SELECT sqlite_version()').native.get()![0] as string;
  } finally {
    database.close();
  }
}

function schemaOf({ tables, store }: OpenState): DatabaseSchema {
  const rows = store.reading.query(MIGRATIONS) as [number, string, number][];
  const migrations = rows.map(([number, name, appliedMs]) => ({ number, name, appliedMs }));
  return { tables, migrations };
}

function hasRows({ tables, store }: OpenState): boolean {
  const hasRow = (table: string): boolean =>
    store.reading.query(`SELECT 1 FROM ${quoteName(table)} LIMIT 1`).length > 0;
  return tables.some((table) => !ORM_MIGRATIONS.test(table) && hasRow(table));
}

/** The files may be missing, damaged or being replaced, which the node reports itself. */
function unlessFailing<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}
