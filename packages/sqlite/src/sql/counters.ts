/** `last_insert_rowid()` and `changes()` belong to the writer's connection, which all callers share. */
import { SQL_LIMITS } from '../limits.ts';
import type { Connection } from './connection.ts';
import type { Table } from './schema.ts';
import { callsOf, findOutside, verbPosition } from './syntax.ts';
import { fold, hasWord, keyAt, nameOf, type Tokens, tokensOf } from './tokens.ts';
import { quoteName } from './values.ts';

/** One caller's values. Null stands for one that is not known. */
export interface Counters {
  readonly rowid: number | bigint | null;
  readonly changes: number | null;
}

export type Counter = keyof Counters;

/** The caller of a transaction, whose previous write may be answered only after the call. */
export interface Caller {
  readonly counters: Counters;
}

export const UNKNOWN_COUNTERS: Counters = { rowid: null, changes: null };

export const functionOf = (counter: Counter): string =>
  counter === 'rowid' ? 'last_insert_rowid' : counter;

export const COUNTER_FUNCTIONS = new Map(
  (['rowid', 'changes'] as const).map((counter) => [functionOf(counter), counter]),
);

export const countersCalledIn = (tokens: Tokens): Counter[] =>
  callsOf(tokens, COUNTER_FUNCTIONS).map(({ name }) => COUNTER_FUNCTIONS.get(name)!);

/** Not one of SQLite's pragmas. */
export const COUNTERS = 'bellwether_counters';

/**
 * Sets both, so that a write continues from its caller's previous one.
 *
 * @param mode 'kept' also protects `changes()` for the rest of the write; see `Executor.visitsOf`
 */
export const countersPragma = (rowid: number | bigint, changes: number, mode?: 'kept'): string =>
  `PRAGMA ${COUNTERS} = '${rowid} ${changes}${mode === undefined ? '' : ` ${mode}`}'`;

/** The first version of the state machine that accepts the mode 'kept'. */
export const KEPT_VERSION = 3;

/** @returns undefined if the pragma's argument is invalid */
export function countersIn(
  argument: string,
): { rowid: bigint; changes: number; isKept: boolean } | undefined {
  const match = /^(-?\d{1,19}) (\d+)( kept)?$/.exec(argument);
  if (match === null) return undefined;
  const [rowid, changes] = [BigInt(match[1]!), Number(match[2])];
  const fits = BigInt.asIntN(64, rowid) === rowid && changes <= SQL_LIMITS.recursionStepsMax;
  return fits ? { rowid, changes, isKept: match[3] !== undefined } : undefined;
}

/** The only way is to insert that rowid, that many times. `Meta` creates the table. */
export function setCounters(connection: Connection, rowid: bigint, changes: number): void {
  const insert = `REPLACE INTO _bellwether_rowid (rowid, single) SELECT ${rowid}, 1`;
  connection.exec(`${insert};
    WITH n AS (SELECT 1 UNION ALL SELECT 1 FROM n LIMIT ${changes}) ${insert} FROM n`);
}

/** Call it before a statement. Its result tells afterwards whether the statement has set the rowid. */
export type InsertWatch = () => (changes: number) => boolean;

const hasChanges = (changes: number): boolean => changes > 0;

/** A new row may get the rowid that another table's row has just got, so the value does not tell. */
export function insertWatch(
  connection: Connection,
  table: Table | undefined,
  inserts: Inserts,
): InsertWatch | undefined {
  if (inserts === 'never' || table === undefined) return undefined;
  if (table.type === 'virtual') return () => hasChanges;
  const [rowid] = table.rowidNames;
  if (rowid === undefined) return undefined;
  if (inserts !== 'orUpdates') return () => hasChanges;
  const read = connection.compile(`SELECT last_insert_rowid(), EXISTS (SELECT 1
    FROM ${table.database}.${quoteName(table.name)} WHERE ${rowid} = last_insert_rowid())`);
  return () => {
    const before = read().join();
    return () => read().join() !== before;
  };
}

/** Whether a statement that succeeds adds a row to an ordinary table. */
export type Inserts = 'never' | 'always' | 'maybe' | 'orUpdates';

export function insertsOf(tokens: Tokens): Inserts {
  const verb = verbPosition(tokens);
  if (!['insert', 'replace'].includes(keyAt(tokens, verb))) return 'never';
  if (hasWord(tokens, 'update')) return 'orUpdates';
  return findOutside(tokens, verb, 'ignore', 'select', 'nothing') < 0 ? 'always' : 'maybe';
}

export const TOTAL_CHANGES = new Set(['total_changes']);

/** Makes a query's `total_changes()` count from `start`. */
export function withTotalFrom(sql: string, start: bigint): string {
  const tokens = [...tokensOf(sql)];
  return tokens.reduceRight((text, token, at) => {
    const isCall = keyAt(tokens, at + 1) === '(' && keyAt(tokens, at + 2) === ')';
    if (!isCall || !TOTAL_CHANGES.has(fold(nameOf(token)))) return text;
    const rest = text.slice(tokens[at + 2]!.start + 1);
    return `${text.slice(0, token.start)}(total_changes() - ${start})${rest}`;
  }, sql);
}
