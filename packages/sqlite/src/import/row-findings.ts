/* Finds the rows and keys of an imported table that will make statements fail. */
import type { ThreadConnection } from '../files/sql-thread.ts';
import { missingCollationOf, sqlErrorOf } from '../files/stored-schema.ts';
import { SQL_LIMITS } from '../limits.ts';
import { ROWID_NAMES } from '../sql/schema.ts';
import { fold } from '../sql/tokens.ts';
import { INTEGER_MAX, quoteName, quoteText } from '../sql/values.ts';
import type { Finding } from './schema-findings.ts';

interface Subject {
  readonly connection: ThreadConnection;
  readonly table: string;
  readonly columns: readonly string[];
  readonly report: (fault: string, more?: { isFatal: true }) => void;
}

export async function rowFindings(connection: ThreadConnection, table: string): Promise<Finding[]> {
  const findings: Finding[] = [];
  const described = await connection.query<string[]>(`PRAGMA table_info(${quoteName(table)})`);
  const subject: Subject = {
    connection,
    table,
    columns: described.map((row) => row[1]!),
    report: (fault, more) => findings.push({ text: `table ${quoteName(table)} ${fault}`, ...more }),
  };
  for (const check of [checkRowids, checkParents, checkOrphans, checkConstraints, checkValues]) {
    // What keeps a check from running is a finding about the schema.
    await sqlErrorOf(check(subject));
  }
  return findings;
}

const FATAL = { isFatal: true } as const;
const rows = (count: number): string => (count === 1 ? '1 row' : `${count} rows`);

async function checkRowids({ connection, table, report }: Subject): Promise<void> {
  const name = quoteName(table);
  // For a table's name, this pragma returns rows only if the table is WITHOUT ROWID.
  if ((await connection.query(`PRAGMA index_xinfo(${name})`)).length > 0) return;
  const all = await connection.query<string[]>(`PRAGMA table_xinfo(${name})`);
  const free = ROWID_NAMES.find((it) => !all.some((row) => fold(row[1]!) === it));
  if (free === undefined) return report('has columns rowid, _rowid_ and oid: rename one', FATAL);
  const rowid = table === 'sqlite_sequence' ? 'CAST(seq AS INTEGER)' : free;
  const found = await connection.query(`SELECT 1 FROM ${name} WHERE ${rowid} = ${INTEGER_MAX}`);
  if (found.length === 0) return;
  const effect = 'after which SQLite chooses rowids at random';
  report(`has the rowid ${INTEGER_MAX}, ${effect}: use a smaller one, or WITHOUT ROWID`, FATAL);
}

async function checkParents({ connection, table, report }: Subject): Promise<void> {
  const missing = await connection.query<[string]>(`
    SELECT DISTINCT "table" FROM pragma_foreign_key_list(${quoteText(table)})
    WHERE lower("table") NOT IN (SELECT lower(name) FROM sqlite_schema)`);
  for (const [parent] of missing) {
    report(
      `has a foreign key to the missing table ${quoteName(parent)}, so writes to it fail: ` +
        'create that table, or rebuild this one without the key',
    );
  }
}

async function checkOrphans({ connection, table, report }: Subject): Promise<void> {
  const counts = connection.query<[string, number]>(
    `SELECT parent, count(*) FROM pragma_foreign_key_check(${quoteText(table)}) GROUP BY 1`,
  );
  const failure = await sqlErrorOf(counts);
  if (failure?.message.startsWith('foreign key mismatch')) {
    return report(
      `has a ${failure.message}, so writes to both fail: create a UNIQUE index on the ` +
        "parent's columns, or rebuild the table with a correct key",
    );
  }
  for (const [parent, count] of await counts) {
    report(
      `has ${rows(count)} whose foreign key has no parent in ${quoteName(parent)}, so every ` +
        'migration with PRAGMA foreign_keys = OFF fails: delete or correct the rows that ' +
        'PRAGMA foreign_key_check lists',
    );
  }
}

async function checkConstraints({ connection, table, report }: Subject): Promise<void> {
  await connection.exec('PRAGMA ignore_check_constraints = OFF');
  const checked = connection.query<[string]>(`PRAGMA quick_check(${quoteName(table)})`);
  const failure = await sqlErrorOf(checked);
  const collation = failure && missingCollationOf(failure);
  if (collation !== undefined) {
    const remedy = 'drop the index, or give it another collation';
    report(`has an index that cannot be read without the collation ${collation}: ${remedy}`, FATAL);
  } else if ((await checked).some(([text]) => text.startsWith('CHECK constraint'))) {
    report('has rows that violate a CHECK constraint, so updates of them can fail: correct them');
  }
}

async function checkValues({ connection, table, columns, report }: Subject): Promise<void> {
  const { resultBytesMax } = SQL_LIMITS;
  const names = columns.map(quoteName);
  const lengths = names.map((it) => `max(octet_length(${it}))`);
  const [found] = await connection.query(`SELECT ${lengths.join()} FROM ${quoteName(table)}`);
  for (const column of names.filter((_, at) => Number(found![at]) > resultBytesMax)) {
    const effect = 'which no query can return: read it in parts with substr()';
    report(`has a value of more than ${resultBytesMax} bytes in ${column}, ${effect}`);
  }
}
