import { join } from 'node:path';
import { readSqlFile } from '../import/sql-file.ts';
import type { TrackedMigration } from '../migration-history.ts';
import { badArgument } from '../sql/parameters.ts';
import { checksumOf, pathOf } from './migration-files.ts';

interface Entry {
  readonly tag: string;
  /** When Drizzle Kit generated it. This identifies it in Drizzle's table. */
  readonly when: number | string;
}

interface File extends Entry {
  readonly when: number;
  readonly hash: string;
}

const COLUMNS = 'id SERIAL PRIMARY KEY, hash text NOT NULL, created_at numeric';

export function readJournal(
  folder: string | URL,
  table = '__drizzle_migrations',
): TrackedMigration[] {
  const path = pathOf(folder);
  const files = entriesIn(join(path, 'meta', '_journal.json')).map(({ tag, when }) => {
    const file = readSqlFile(join(path, `${tag}.sql`));
    return { tag, when: Number(when) || 0, file, hash: checksumOf(file.sql) };
  });
  return files.map(({ tag, when, file, hash }, at) => {
    const row = { hash: `'${hash}'`, created_at: String(when) };
    return {
      name: tag,
      ...file,
      history: { table, columns: COLUMNS, isApplied: isApplied(files, at), row },
    };
  });
}

function entriesIn(journal: string): readonly Entry[] {
  const text = readSqlFile(journal).sql.trim();
  let problem = 'it has no list of entries with tags';
  try {
    const { entries } = JSON.parse(text) as { entries?: Entry[] };
    if (Array.isArray(entries) && entries.every((it) => typeof it.tag === 'string')) return entries;
  } catch (error) {
    problem = (error as Error).message;
  }
  throw badArgument(`${journal} is not a journal of drizzle-kit (${problem}): restore it`);
}

/**
 * Drizzle skips whatever is older than its newest row. Here only the rows of later entries count:
 * the times in a merged journal can be out of order, and two journals can share a table.
 */
function isApplied(files: readonly File[], at: number): string {
  const { when, hash } = files[at]!;
  const earlier = files.slice(0, at);
  const earlierTimes = new Set(earlier.map((file) => file.when));
  const laterTimes = files
    .slice(at + 1)
    .map((file) => file.when)
    .filter((time) => time > when && !earlierTimes.has(time));
  return [
    `total(created_at = ${when}) > ${earlier.filter((file) => file.when === when).length}`,
    `total(hash = '${hash}') > ${earlier.filter((file) => file.hash === hash).length}`,
    `total(created_at IN (${laterTimes.join()})) > 0`,
  ].join(' OR ');
}
