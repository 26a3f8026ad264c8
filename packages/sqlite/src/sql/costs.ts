/* Guesses what a statement will cost. A guess decides where it runs, and never what it does. */
import { isSqlError } from '../errors.ts';
import type { SqlValue } from '../types.ts';
import type { Classified } from './classify.ts';
import type { Connection } from './connection.ts';
import { countersIn } from './counters.ts';
import { readRows } from './driver.ts';
import { translate } from './failures.ts';
import { Bytecode, COUNT_STEP, ENDLESS_STEPS, type Instruction } from './loops.ts';
import { nativeArguments } from './parameters.ts';
import { STEP } from './recursion.ts';
import { fold } from './tokens.ts';
import { fromNative, quoteName } from './values.ts';

/** In rows visited. */
export interface Cost {
  /** If every condition matches every row. */
  readonly worst: number;
  /** If indexes are selective. It is 0 unless loops multiply, as in a join without a condition. */
  readonly nested: number;
}

const FREE: Cost = { worst: 0, nested: 0 };
/** The statement cannot be prepared under the current schema. */
export const UNKNOWN_COST: Cost = { ...FREE };

const WORST = { equalRows: Infinity, virtualRows: 1000, recursionSteps: ENDLESS_STEPS };
const LIKELY = { equalRows: 10, virtualRows: 10, recursionSteps: 1000 };
/** This many visits for each row of the largest table still count as one pass over it. */
const PASS_FACTOR = 30;
/** Larger tables are not counted. Their size follows from their rowids, or from the file. */
const COUNTED_ROWS_MAX = 1000;
const ROW_BYTES_MIN = 32;

const OBJECTS = `SELECT 0, type, tbl_name, rootpage FROM main.sqlite_schema
  UNION ALL SELECT 1, type, tbl_name, rootpage FROM temp.sqlite_schema WHERE rootpage > 0`;

/** Valid until this many rows have changed in the database. */
interface Expiring<T> {
  readonly value: T;
  readonly until: number;
}

/** True for what takes time in proportion to the data, as CREATE INDEX does, and always ends. */
export function isMaintenance({ kind, isQuery, sql }: Classified): boolean {
  if (isQuery || kind === 'modify' || kind === 'setCounters') return false;
  if (kind === 'insert') return FULL_TEXT_COMMAND.test(sql);
  return kind !== 'createTable' || !/\bselect\b/i.test(sql);
}

/** True for an INSERT that has no loop. @param withTriggers names of tables, in lower case */
export const isPlainInsert = (
  { kind, sql, targets }: Classified,
  withTriggers: ReadonlySet<string>,
): boolean => kind === 'insert' && !withTriggers.has(fold(targets[0]!)) && !/\bselect\b/i.test(sql);

const FULL_TEXT_COMMAND = /values\s*\(\s*'(?:rebuild|optimize|integrity-check)'\s*\)/i;
const WITHOUT_ROWS = /^(?:pragma|vacuum|explain|savepoint|release|rollback|begin|commit|end)\b/i;

/** Estimates for one connection and one schema. */
export class Costs {
  readonly #connection: Connection;
  readonly #progress: { readonly changedRows: number };
  /** Quoted table names, by database and root page. */
  readonly #tables = new Map<string, string>();
  readonly #withTriggers = new Set<string>();
  readonly #sizes = new Map<string, Expiring<number>>();
  readonly #costs = new WeakMap<Classified, Expiring<Cost>>();
  readonly #bytecodes = new WeakMap<Classified, Bytecode>();
  #hasVirtualTables = false;

  constructor(connection: Connection, progress: { readonly changedRows: number }) {
    this.#connection = connection;
    this.#progress = progress;
    type Row = [database: number, type: string, table: string, rootPage: number];
    for (const [database, type, table, rootPage] of connection.query(OBJECTS) as Row[]) {
      if (type === 'trigger') this.#withTriggers.add(fold(table));
      else if (rootPage > 0) this.#tables.set(`${database} ${rootPage}`, quoteName(table));
      else this.#hasVirtualTables ||= type === 'table';
    }
  }

  of(statement: Classified): Cost {
    let cost = this.#costs.get(statement);
    if (cost === undefined || cost.until < this.#progress.changedRows) {
      this.#costs.set(statement, (cost = this.#estimate(statement)));
    }
    return cost.value;
  }

  #estimate(statement: Classified): Expiring<Cost> {
    const { kind, sql } = statement;
    const free = { value: FREE, until: Infinity };
    if (kind === 'setCounters') {
      return { ...free, value: { worst: countersIn(statement.executable)!.changes, nested: 0 } };
    }
    const isCheck = /(?:integrity|quick|foreign_key)_check/i.test(sql);
    if (!isCheck && WITHOUT_ROWS.test(sql)) return free;
    if (isCheck || isMaintenance(statement)) {
      if (kind === 'createTable') return free;
      return { value: { worst: this.#rowsInFile(), nested: 0 }, until: -1 };
    }
    if (isPlainInsert(statement, this.#withTriggers)) return free;
    const bytecode = this.#bytecodes.get(statement) ?? this.#explain(statement);
    if (bytecode === undefined) return { value: UNKNOWN_COST, until: -1 };
    if (!bytecode.hasLoops) return free;
    this.#bytecodes.set(statement, bytecode);
    return this.#evaluate(bytecode);
  }

  #evaluate(bytecode: Bytecode): Expiring<Cost> {
    let until = this.#hasVirtualTables ? this.#progress.changedRows + COUNTED_ROWS_MAX : Infinity;
    let largest = 1;
    const rowsOf = (rootPage: number, database: number): number => {
      const table = this.#tables.get(`${database} ${rootPage}`);
      if (table === undefined) return this.#tables.size;
      const size = this.#sizeOf(table);
      until = Math.min(until, size.until);
      largest = Math.max(largest, size.value);
      return size.value;
    };
    const virtualRows = Math.max(
      WORST.virtualRows,
      this.#hasVirtualTables ? this.#rowsInFile() : 0,
    );
    const worst = bytecode.visits({ ...WORST, virtualRows, rowsOf });
    const likely = bytecode.visits({ ...LIKELY, rowsOf });
    return { value: { worst, nested: likely > PASS_FACTOR * largest ? likely : 0 }, until };
  }

  #explain(statement: Classified): Bytecode | undefined {
    const rows: unknown = explain(this.#connection, statement)?.map((row) =>
      (String(row[5]).startsWith(STEP) ? row.with(1, COUNT_STEP) : row).slice(0, 5),
    );
    return rows === undefined ? undefined : new Bytecode(rows as Instruction[]);
  }

  #sizeOf(table: string): Expiring<number> {
    const { changedRows } = this.#progress;
    const known = this.#sizes.get(table);
    if (known !== undefined && known.until >= changedRows) return known;
    let rows =
      this.#number(`count(*) FROM (SELECT 1 FROM ${table} LIMIT ${COUNTED_ROWS_MAX})`) ?? 0;
    if (rows === COUNTED_ROWS_MAX) {
      const span = `(SELECT max(_rowid_) FROM ${table}) - (SELECT min(_rowid_) FROM ${table}) + 1`;
      // Rowids may be far apart, or missing.
      rows = Math.max(rows, Math.min(this.#number(span) ?? Infinity, 4 * this.#rowsInFile()));
    }
    const size = { value: rows, until: changedRows + rows / 2 + 16 };
    this.#sizes.set(table, size);
    return size;
  }

  #rowsInFile(): number {
    const pragma = (name: string): number =>
      Number(this.#connection.query(`PRAGMA ${name}`)[0]![0]);
    return (pragma('page_count') * pragma('page_size')) / ROW_BYTES_MIN;
  }

  #number(select: string): number | undefined {
    return unlessInvalid(() => Number(this.#connection.query(`SELECT ${select}`)[0]![0]));
  }
}

/** The rows of EXPLAIN, or undefined if the statement cannot be prepared. */
export function explain(
  connection: Connection,
  { executable, placeholders }: Classified,
): SqlValue[][] | undefined {
  const args = nativeArguments(placeholders, new Array<SqlValue>(placeholders.count).fill(null));
  return unlessInvalid(() => {
    const { native } = connection.prepare(`EXPLAIN ${executable}`);
    const rows = readRows(native, args, { convert: (row) => row.map(fromNative) });
    native.close?.();
    return rows;
  });
}

function unlessInvalid<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (cause) {
    const error = translate(cause);
    if (isSqlError(error)) return undefined;
    throw error;
  }
}
