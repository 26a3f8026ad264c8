/* `bellwether sql --restore-table`. */
import {
  isSqlError,
  type Queries,
  restoreTable,
  type RestoreTableOptions,
} from '@bellwether/sqlite';
import { EXIT_DONE, EXIT_USAGE } from '../../common/exit-codes.ts';
import { UserError } from '../../common/user-error.ts';
import { nameForTerminal } from '../keys/text.ts';

export interface RestoreFlags extends Pick<RestoreTableOptions, 'only' | 'skipTriggers'> {
  readonly restoreTable?: string;
  readonly columns?: string;
  readonly file?: string;
  readonly asDump: boolean;
}

/** @returns undefined unless a table is to be restored */
export function restoreOptionsOf(
  sql: string | undefined,
  { restoreTable: table, file: from, only, columns, skipTriggers, asDump }: RestoreFlags,
): RestoreTableOptions | undefined {
  if (table === undefined) {
    if ((only ?? columns ?? skipTriggers) === undefined) return undefined;
    throw new UserError('--only, --columns and --skip-triggers need --restore-table', EXIT_USAGE);
  }
  if (from === undefined || sql !== undefined || asDump) {
    const message = '--restore-table takes an SQLite file in --file, and neither SQL nor --as-dump';
    throw new UserError(message, EXIT_USAGE);
  }
  return { table, from, only, skipTriggers, columns: columns?.split(',').map((it) => it.trim()) };
}

export async function runRestore(
  database: Queries,
  options: RestoreTableOptions,
  { json }: { readonly json: boolean },
): Promise<number> {
  const counts = await restoreTable(database, options).catch((error: unknown) => {
    throw isSqlError(error) ? new UserError(nameForTerminal(error.message)) : error;
  });
  const text = `restored ${options.table}: ${counts.updated} updated, ${counts.inserted} inserted`;
  process.stdout.write(`${json ? JSON.stringify(counts) : nameForTerminal(text)}\n`);
  return EXIT_DONE;
}
