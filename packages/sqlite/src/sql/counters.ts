/** `last_insert_rowid()` and `changes()` belong to the writer's connection, which all callers share. */
import { SQL_LIMITS } from '../limits.ts';
import type { Connection } from './connection.ts';

/** Not one of SQLite's pragmas. */
export const COUNTERS = 'bellwether_counters';

/** Sets both, so that a write of `bellwether sql` continues from that command's previous one. */
export const countersPragma = (rowid: number | bigint, changes: number): string =>
  `PRAGMA ${COUNTERS} = '${rowid} ${changes}'`;

/** @returns undefined if the pragma's argument is invalid */
export function countersIn(argument: string): { rowid: bigint; changes: number } | undefined {
  const match = /^(-?\d{1,19}) (\d+)$/.exec(argument);
  if (match === null) return undefined;
  const [rowid, changes] = [BigInt(match[1]!), Number(match[2])];
  const fits = BigInt.asIntN(64, rowid) === rowid && changes <= SQL_LIMITS.recursionStepsMax;
  return fits ? { rowid, changes } : undefined;
}

/** The only way is to insert that rowid, that many times. `Meta` creates the table. */
export function setCounters(connection: Connection, argument: string): void {
  const { rowid, changes } = countersIn(argument)!;
  const insert = `REPLACE INTO _bellwether_rowid (rowid, single) SELECT ${rowid}, 1`;
  connection.exec(`${insert};
    WITH n AS (SELECT 1 UNION ALL SELECT 1 FROM n LIMIT ${changes}) ${insert} FROM n`);
}
