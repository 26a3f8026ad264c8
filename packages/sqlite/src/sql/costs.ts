/* Bounds the work of statements. A bound decides where one runs, and never what it does. */
import { isSqlError } from '../errors.ts';
import { TIME_LIMITS } from '../limits.ts';
import type { SqlValue } from '../types.ts';
import { SqlCache } from './cache.ts';
import type { Classified } from './classify.ts';
import type { Connection } from './connection.ts';
import { countersIn } from './counters.ts';
import { readRows } from './driver.ts';
import { translate } from './failures.ts';
import { unguardedTablesOf } from './guards.ts';
import { type Bound, Bytecode, type Instruction } from './loops.ts';
import { nativeArguments } from './parameters.ts';
import type { Schema, Table } from './schema.ts';
import { Ticker } from './ticks.ts';
import { fold, nameOf, tokensOf } from './tokens.ts';
import { fromNative, quoteName } from './values.ts';

/** A form of a statement that a `Watch` can stop. */
export interface Ticked {
  readonly sql: string;
  /** One pass over this many rows may have no tick: in a virtual table, a trigger or a foreign key. */
  readonly blindRows: number;
}

/** A text with ticks, which does just what the statement does. */
interface Variant {
  readonly sql: string;
  readonly bytecode: Bytecode;
  readonly virtualTables: ReadonlySet<Table>;
}

/** Larger tables are not counted. Their size follows from their rowids, or from the file. */
const COUNTED_ROWS_MAX = 1000;
const ROW_BYTES_MIN = 32;
/** Of a statement whose plan some tick changes, this many ticks are tried one by one. */
const TRIED_TICKS_MAX = 32;

const OBJECTS = `SELECT 0, type, tbl_name, rootpage FROM main.sqlite_schema
  UNION ALL SELECT 1, type, tbl_name, rootpage FROM temp.sqlite_schema WHERE rootpage > 0`;

/** Valid until this many rows have changed in the database. */
interface Expiring<T> {
  readonly value: T;
  readonly until: number;
}

/** True for what takes time in proportion to the data, as CREATE INDEX does, unless it `mayRunQueries`. */
export function isMaintenance({ kind, isQuery, sql }: Classified): boolean {
  if (isQuery || kind === 'modify' || kind === 'setCounters') return false;
  if (kind === 'insert') return FULL_TEXT_COMMAND.test(sql);
  return kind !== 'createTable' || !/\bselect\b/i.test(sql);
}

/** True for maintenance that runs the actions of foreign keys, or may read a view. */
export const mayRunQueries = ({ kind, sql }: Classified): boolean =>
  kind === 'dropTable' || (kind === 'insert' && FULL_TEXT_COMMAND.test(sql));

/** True for an INSERT of listed rows without a trigger. @param withTriggers table names, in lower case */
export const isPlainInsert = (
  { kind, sql, targets }: Classified,
  withTriggers: ReadonlySet<string>,
): boolean => kind === 'insert' && !withTriggers.has(fold(targets[0]!)) && !/\bselect\b/i.test(sql);

export const readsChanges = (schema: Schema, { counterCalls }: Classified): boolean =>
  counterCalls.includes('changes') || schema.callsChanges;

const FULL_TEXT_COMMAND = /values\s*\(\s*'(?:rebuild|optimize|integrity-check)'\s*\)/i;
const CONTENT_OPTION = /\bcontent\s*=\s*(?:['"`[](.+?)['"`\]]|([^\s,)]+))/i;
const WITHOUT_ROWS = /^(?:pragma|vacuum|explain|savepoint|release|rollback|begin|commit|end)\b/i;

/** For one connection and one schema. */
export class Costs {
  readonly #connection: Connection;
  readonly #progress: { readonly changedRows: number };
  readonly #schemaOf: () => Schema;
  /** Quoted table names, by database and root page. */
  readonly #tables = new Map<string, string>();
  readonly #withTriggers = new Set<string>();
  readonly #sizes = new Map<string, Expiring<number>>();
  readonly #counts = new SqlCache((select) => this.#connection.compile(`SELECT ${select}`));
  readonly #bytecodes = new WeakMap<Classified, Bytecode>();
  readonly #bounds = new WeakMap<Bytecode, { sizes: Map<string, number>; value: Bound }>();
  readonly #variants = new WeakMap<Classified, Variant>();
  readonly #visits = new WeakMap<Classified, Expiring<number | undefined>>();
  readonly #ticked = new WeakMap<Classified, Expiring<Ticked | undefined>>();

  constructor(
    connection: Connection,
    progress: { readonly changedRows: number },
    schemaOf: () => Schema,
  ) {
    this.#connection = connection;
    this.#progress = progress;
    this.#schemaOf = schemaOf;
    type Row = [database: number, type: string, table: string, rootPage: number];
    for (const [database, type, table, rootPage] of connection.query(OBJECTS) as Row[]) {
      if (type === 'trigger') this.#withTriggers.add(fold(table));
      else if (rootPage > 0) this.#tables.set(`${database} ${rootPage}`, quoteName(table));
    }
  }

  /**
   * The most rows that a statement can visit, whatever its parameters are. It is 0 if that does not
   * depend on the data, and undefined if the statement cannot be prepared under this schema.
   */
  visitsOf(statement: Classified): number | undefined {
    let known = this.#visits.get(statement);
    if (known === undefined || known.until < this.#progress.changedRows) {
      this.#visits.set(statement, (known = this.#findVisits(statement)));
    }
    return known.value;
  }

  /** For a statement that cannot be prepared yet: the product of the sizes of the tables that it names. */
  namedRowsOf({ sql }: Classified): number {
    const schema = this.#schemaOf();
    let rows = 1;
    for (const table of new Set([...tokensOf(sql)].map((it) => schema.find(nameOf(it))))) {
      if (table?.type === 'table') rows *= Math.max(1, this.#sizeOf(quoteName(table.name)).value);
    }
    return rows;
  }

  /** The rows that a statement visits in a few passes over its tables. It is 0 if it may do more. */
  passRowsOf(statement: Classified): number {
    const visits = isMaintenance(statement) ? 0 : (this.visitsOf(statement) ?? 0);
    const bytecode = this.#bytecodes.get(statement);
    if (bytecode === undefined) return 0;
    const rows = [...this.#bounds.get(bytecode)!.sizes.values()].reduce((sum, it) => sum + it, 0);
    return visits <= TIME_LIMITS.passesMax * rows ? Math.min(visits, rows) : 0;
  }

  /** What maintenance gets beyond the limit: Infinity if it is sure to take time in proportion. */
  graceMsOf(maintenance: Classified): number {
    const { passesMax, inlineRowsMax, maintainedBytesPerMs } = TIME_LIMITS;
    const rows = this.#rowsInFile();
    const isProportional = this.visitsOf(maintenance)! <= Math.max(inlineRowsMax, passesMax * rows);
    return isProportional ? Infinity : Math.ceil((rows * ROW_BYTES_MIN) / maintainedBytesPerMs);
  }

  /** Undefined if the statement could go on for long without a tick. */
  tickedOf(statement: Classified): Ticked | undefined {
    let known = this.#ticked.get(statement);
    if (known === undefined || known.until < this.#progress.changedRows) {
      this.#ticked.set(statement, (known = this.#findTicked(statement)));
    }
    return known.value;
  }

  #findVisits(statement: Classified): Expiring<number | undefined> {
    const { kind, sql } = statement;
    const free = { value: 0, until: Infinity };
    if (kind === 'setCounters')
      return { ...free, value: countersIn(statement.executable)!.changes };
    const isCheck = /(?:integrity|quick|foreign_key)_check/i.test(sql);
    if (!isCheck && WITHOUT_ROWS.test(sql)) return free;
    if (isCheck || isMaintenance(statement)) {
      if (kind === 'createTable') return free;
      return { value: Math.max(this.#rowsInFile(), this.#visitsOfQueriesIn(statement)), until: -1 };
    }
    if (isPlainInsert(statement, this.#withTriggers) && !this.#mayAdopt(statement)) return free;
    const bytecode = this.#bytecodes.get(statement) ?? this.#explain(statement);
    if (bytecode === undefined) return { value: undefined, until: -1 };
    if (!bytecode.hasLoops) return free;
    this.#bytecodes.set(statement, bytecode);
    const { value, until } = this.#boundOf(statement, bytecode);
    const { unwatchedRowsMax, inlineRowsMax } = TIME_LIMITS;
    const mayBeList = value.visits > unwatchedRowsMax && value.visits <= inlineRowsMax;
    return mayBeList && !bytecode.dependsOnSizes ? free : { value: value.visits, until };
  }

  /**
   * While a foreign key is violated, SQLite searches for the children of each new parent. An INSERT
   * that reads `changes()` must not be explained, because its command does not ask to keep that.
   */
  #mayAdopt(insert: Classified): boolean {
    if (insert.listedRows === 1) return false;
    const schema = this.#schemaOf();
    return schema.find(insert.targets[0]!)?.isParent === true && !readsChanges(schema, insert);
  }

  #visitsOfQueriesIn(maintenance: Classified): number {
    if (!mayRunQueries(maintenance)) return 0;
    if (maintenance.kind === 'dropTable') {
      const bytecode = this.#explain(maintenance);
      return bytecode === undefined ? 0 : this.#boundOf(maintenance, bytecode).value.visits;
    }
    const schema = this.#schemaOf();
    const option = CONTENT_OPTION.exec(schema.find(maintenance.targets[0]!)?.sql ?? '');
    return schema.find(option?.[1] ?? option?.[2] ?? '')?.type === 'view' ? Infinity : 0;
  }

  #findTicked(statement: Classified): Expiring<Ticked | undefined> {
    this.visitsOf(statement);
    const original = this.#bytecodes.get(statement);
    // The text of CREATE TABLE AS names its columns.
    if (original === undefined || statement.kind === 'createTable') {
      return { value: undefined, until: Infinity };
    }
    const variant = this.#variants.get(statement) ?? this.#variantOf(statement, original);
    this.#variants.set(statement, variant);
    const { value: bound, until } = this.#boundOf(statement, variant.bytecode);
    if (bound.unticked > TIME_LIMITS.inlineRowsMax) return { value: undefined, until };
    const sizes = [...variant.virtualTables].map((table) => this.#sizeOfVirtual(table));
    const blindRows = Math.max(bound.blindRows, ...sizes.map(({ value }) => value));
    const value = { sql: variant.sql, blindRows };
    return { value, until: Math.min(until, ...sizes.map((size) => size.until)) };
  }

  /** Its search is a single instruction. */
  #sizeOfVirtual(table: Table): Expiring<number> {
    const [shadow] = unguardedTablesOf(this.#schemaOf(), table);
    if (shadow !== undefined) return this.#sizeOf(quoteName(shadow.name));
    return { value: this.#rowsInFile(), until: this.#progress.changedRows + COUNTED_ROWS_MAX };
  }

  /** Has as many ticks as leave the statement's bytecode otherwise unchanged. */
  #variantOf(statement: Classified, original: Bytecode): Variant {
    const ticker = new Ticker(statement.executable, this.#schemaOf());
    const { virtualTables } = ticker;
    const { shape } = original;
    const attempt = (isWanted: (place: number) => boolean): Variant | undefined => {
      const sql = ticker.textWith(isWanted);
      const bytecode = this.#explain({ ...statement, executable: sql });
      return bytecode?.shape === shape ? { sql, bytecode, virtualTables } : undefined;
    };
    let best = attempt(() => true);
    if (best !== undefined) return best;
    const kept = new Set<number>();
    for (let next = 0; next < Math.min(ticker.places, TRIED_TICKS_MAX); next++) {
      const variant = attempt((place) => place === next || kept.has(place));
      if (variant !== undefined) kept.add(next);
      best = variant ?? best;
    }
    return best ?? { sql: statement.executable, bytecode: original, virtualTables };
  }

  #boundOf({ targets }: Classified, bytecode: Bytecode): Expiring<Bound> {
    let known = this.#bounds.get(bytecode);
    // The size of a small table expires often, but seldom changes.
    if (
      known === undefined ||
      [...known.sizes].some(([it, rows]) => this.#sizeOf(it).value !== rows)
    ) {
      const sizes = new Map<string, number>();
      const rowsIn = (table: string): number =>
        sizes.set(table, this.#sizeOf(table).value).get(table)!;
      const rowsOf = (rootPage: number, database: number): number => {
        const table = this.#tables.get(`${database} ${rootPage}`);
        return table === undefined ? this.#tables.size : rowsIn(table);
      };
      const cycles = targets.flatMap((target) => this.#schemaOf().cyclesFrom(target));
      const cycleRows = cycles.reduce((sum, { name }) => sum + rowsIn(quoteName(name)), 0);
      this.#bounds.set(bytecode, (known = { sizes, value: bytecode.bound({ rowsOf, cycleRows }) }));
    }
    const until = Math.min(...Array.from(known.sizes.keys(), (it) => this.#sizeOf(it).until));
    return { value: known.value, until };
  }

  #explain(statement: Classified): Bytecode | undefined {
    const rows: unknown = explain(this.#connection, statement);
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
    return unlessInvalid(() => Number(this.#counts.get(select)()[0]![0]));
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
