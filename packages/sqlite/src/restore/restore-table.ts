import { randomBytes } from 'node:crypto';
import { type KnownOptions, problemInOptions } from '@bellwether/basics';
import { isSqlError, SqlError } from '../errors.ts';
import { TIME_LIMITS, TRANSACTION_LIMITS } from '../limits.ts';
import { ignore } from '../replica.ts';
import { type Connection, openConnection } from '../sql/connection.ts';
import { badArgument } from '../sql/parameters.ts';
import { quoteName } from '../sql/values.ts';
import type { Queries, RestoredTable, RestoreTableOptions } from '../types.ts';
import { Merge } from './merge.ts';
import { copyingBatches, describeTable, fieldsOf, type SavedTable } from './saved-table.ts';

const OPTIONS: KnownOptions<RestoreTableOptions> = {
  table: 'text',
  from: 'text',
  only: ['changed', 'deleted'],
  columns: true,
  skipTriggers: 'flag',
};

const LIMITS = { statementTimeoutMs: TIME_LIMITS.longMs, transactionTimeoutMs: TIME_LIMITS.longMs };
const COPIES = "SELECT name FROM sqlite_schema WHERE type = 'table' AND instr(name, ?) = 1";

/**
 * Gives the rows of one table the values that they have in a file, atomically. Deleted rows return,
 * and so does a dropped table. Newer rows stay, as do the rows that refer to the table.
 *
 * @throws SqlError, which changed nothing; ClusterError
 */
export async function restoreTable(
  database: Pick<Queries, 'with'>,
  options: RestoreTableOptions,
): Promise<RestoredTable> {
  const problem = problemInOptions(options, OPTIONS);
  if (problem !== undefined) throw badArgument(problem);
  if (!options?.table || !options.from) throw badArgument('restoreTable needs `table` and `from`');
  const { columns = [] } = options;
  if (!Array.isArray(columns) || columns.some((it) => typeof it !== 'string')) {
    throw badArgument('columns: must be an array of names');
  }
  const file = openFile(options.from);
  try {
    return await restore(database.with(LIMITS), file, describeTable(file, options.table), options);
  } catch (error) {
    throw explained(error, options);
  } finally {
    file.close();
  }
}

function openFile(path: string): Connection {
  try {
    return openConnection(path, { readOnly: true });
  } catch (cause) {
    if (isSqlError(cause, 'DRIVER_MISSING')) throw cause;
    const message = `cannot read ${path} as an SQLite file: name a backup of the database`;
    throw new SqlError('SQL_BAD_ARGUMENT', `${message} (${(cause as Error).message})`, { cause });
  }
}

/** The rows travel into a table of their own, so that only the merge holds up other writes. */
async function restore(
  db: Queries,
  file: Connection,
  saved: SavedTable,
  options: RestoreTableOptions,
): Promise<RestoredTable> {
  const prefix = `bellwether restores ${saved.name}: `;
  const copy = quoteName(prefix + randomBytes(4).toString('hex'));
  // A restore that was killed has left its copy behind.
  for (const { name } of await db.all<{ name: string }>(COPIES, prefix)) {
    await db.run(`DROP TABLE IF EXISTS ${quoteName(name)}`);
  }
  await db.run(`CREATE TABLE ${copy} (${fieldsOf(saved).map(quoteName).join()})`);
  try {
    for (const batch of copyingBatches(file, saved, copy)) await db.executeBatch(batch);
    return await db.transaction(async (tx) => {
      // A row may refer to another that is restored after it.
      await tx.run('PRAGMA defer_foreign_keys = ON');
      const counts = await new Merge(tx, saved, copy).run(options);
      await tx.run(`DROP TABLE ${copy}`);
      return counts;
    });
  } catch (error) {
    const briefly = db.with({ timeoutMs: TRANSACTION_LIMITS.timeoutMs });
    await briefly.run(`DROP TABLE IF EXISTS ${copy}`).catch(ignore);
    throw error;
  }
}

const SKIP_TRIGGERS = 'use --skip-triggers (skipTriggers in a program)';
const REMEDIES: Readonly<Record<string, string>> = {
  SQLITE_CONSTRAINT_UNIQUE:
    'If a newer row has taken the value, change or delete that row. If restored rows have ' +
    `exchanged their values, ${SKIP_TRIGGERS}`,
  SQLITE_CONSTRAINT_FOREIGNKEY: 'Restore the deleted rows of the tables that it refers to first',
  SQLITE_CONSTRAINT_TRIGGER: `To restore it without its triggers, ${SKIP_TRIGGERS}`,
};

function explained(cause: unknown, { table }: RestoreTableOptions): unknown {
  if (!isSqlError(cause)) return cause;
  const sentences = [
    `${quoteName(table)} was not restored: ${cause.message}`,
    REMEDIES[cause.code],
  ];
  return new SqlError(cause.code, sentences.filter(Boolean).join('. '), { cause });
}
