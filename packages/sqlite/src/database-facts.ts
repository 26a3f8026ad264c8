import { statSync } from 'node:fs';
import type { DatabaseFacts, DatabaseSchema } from '@bellwether/cluster/internal';
import type { OpenState } from './machine/open-state.ts';
import { describeCheck } from './check-progress.ts';
import { loadDriver } from './sql/driver.ts';

const MIGRATIONS = 'SELECT number, name, applied_ms FROM _bellwether_migrations ORDER BY number';

let engine: string | undefined;

/** Describes a replica for metrics and the dashboard. It reads no rows of the user's tables. */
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

/** The files may be missing, damaged or being replaced, which the node reports itself. */
function unlessFailing<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}
