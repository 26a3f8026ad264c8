import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { readSqlFile } from '../import/sql-file.ts';
import type { HistoryEntry, TrackedMigration } from '../migration-history.ts';
import { quoteText } from '../sql/values.ts';
import { checksumOf, pathOf } from './migration-files.ts';

const COLUMNS = `id TEXT PRIMARY KEY NOT NULL, checksum TEXT NOT NULL, finished_at DATETIME,
  migration_name TEXT NOT NULL, logs TEXT, rolled_back_at DATETIME,
  started_at DATETIME NOT NULL DEFAULT current_timestamp,
  applied_steps_count INTEGER UNSIGNED NOT NULL DEFAULT 0`;

const NOW_MS = "CAST(unixepoch('now', 'subsec') * 1000 AS INTEGER)";

export function readFolders(folder: string | URL): TrackedMigration[] {
  const path = pathOf(folder);
  return readdirSync(path)
    .filter((name) => !name.startsWith('.') && statSync(join(path, name)).isDirectory())
    .sort()
    .map((name) => {
      const file = readSqlFile(join(path, name, 'migration.sql'));
      return { name, ...file, history: historyEntry(name, file.sql) };
    });
}

function historyEntry(name: string, sql: string): HistoryEntry {
  const isAttempt = `migration_name = ${quoteText(name)} AND rolled_back_at IS NULL`;
  return {
    table: '_prisma_migrations',
    columns: COLUMNS,
    isApplied: `total(${isAttempt} AND finished_at IS NOT NULL) > 0`,
    isHalfApplied: `total(${isAttempt}) > 0`,
    row: {
      migration_name: quoteText(name),
      id: 'lower(hex(randomblob(16)))',
      checksum: quoteText(checksumOf(sql)),
      started_at: NOW_MS,
      finished_at: NOW_MS,
      applied_steps_count: '1',
    },
  };
}
