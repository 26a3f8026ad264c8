/** Executes users' statements on the writer's connection. The writer owns the transactions. */
import { isSqlError, SqlError } from '../errors.ts';
import type { ResultSet, SqlValue } from '../types.ts';
import { SqlCache } from './cache.ts';
import { checkInWrite, type Classified, classify, classifyQuery } from './classify.ts';
import type { Connection } from './connection.ts';
import { Costs, readsChanges, type Ticked } from './costs.ts';
import {
  type Counters,
  countersIn,
  type InsertWatch,
  insertWatch,
  setCounters,
  withTotalFrom,
} from './counters.ts';
import type { NativeStatement, Prepared } from './driver.ts';
import { PartialWrite, Postponed, refused, translate } from './failures.ts';
import { DeterministicFunctions, type Inputs } from './functions.ts';
import {
  defineGuardFunctions,
  dropGuards,
  rowidCheck,
  unguardedTablesOf,
  updateGuards,
} from './guards.ts';
import { nativeArguments } from './parameters.ts';
import { RecursionLimit } from './recursion.ts';
import { USE_QUERY } from './refusals.ts';
import { columnsOf, readResult, ResultBudget } from './rows.ts';
import { editSchema } from './schema-edits.ts';
import { MAY_FAIL, Schema, type Table } from './schema.ts';
import {
  actionMissing,
  addDeleteActions,
  dropTemporary,
  findOrphan,
  IS_ACTION,
} from './temporary.ts';
import { fromInteger } from './values.ts';
import { type Allowance, mayBeLong, Watch } from './watch.ts';

/** A statement, and what it can do under the current schema. */
export interface Plan {
  readonly statement: Classified;
  /** Whether its outcome is the same if it shares an SQLite transaction with other commands. */
  readonly isGroupable: boolean;
  readonly tables: readonly string[];
  readonly hasTriggers: boolean;
  readonly rowidChecks: readonly (() => void)[];
  readonly watchInsert?: InsertWatch | undefined;
  /** Both are set when it first runs. */
  prepared: Prepared | undefined;
  columns: readonly string[] | undefined;
  /** The same plan, prepared from the text with ticks. */
  ticked?: Plan | undefined;
}

/** Returns the statement's allowance, or undefined to let it run to its end. It may throw Postponed. */
export type Gate = (statement: Classified) => Allowance | undefined;

const NO_COLUMNS: readonly string[] = Object.freeze([]);

/** This row of `_bellwether_meta` counts the VACUUMs. They are performed after the commit. */
export const VACUUMS_KEY = 'vacuums';
const COUNT_VACUUM = `INSERT INTO _bellwether_meta VALUES ('${VACUUMS_KEY}', 1)
  ON CONFLICT DO UPDATE SET value = value + 1`;

export class Executor {
  /** The tables that the current command may have changed. */
  changed: (readonly string[])[] = [];
  /** Whether the current command has tried to change the schema. */
  hasDefined = false;
  /** The counters that the current command or step has set. Only its caller learns them. */
  counters: { -readonly [Name in keyof Counters]?: Counters[Name] } = {};
  /** Grows by about the number of rows that change, so that `Costs` knows when to count again. */
  changedRows = 0;
  /** Called before each statement. */
  gate: Gate | undefined;
  readonly #connection: Connection;
  readonly #functions: DeterministicFunctions;
  readonly #watch: Watch;
  readonly #recursion: RecursionLimit;
  readonly #plans = new SqlCache((sql) => this.#planFor(classify(sql)), release);
  readonly #queries = new SqlCache(localPlan, release);
  readonly #counters: NativeStatement;
  #schema: Schema | undefined;
  #isSchemaStale = true;
  #costs: Costs | undefined;
  #uncommittedRows = 0;
  /** The part of `total_changes()` that is not the open transaction's. */
  #foreignTotal = 0n;
  #keepsChanges = false;

  constructor(connection: Connection) {
    this.#connection = connection;
    this.#functions = new DeterministicFunctions(connection);
    this.#watch = new Watch(connection);
    this.#recursion = new RecursionLimit(connection, this.#watch);
    defineGuardFunctions(connection);
    this.#counters = connection.prepare(
      'SELECT changes(), last_insert_rowid(), total_changes()',
    ).native;
  }

  startCommand(inputs: Inputs): void {
    this.#functions.startCommand(inputs);
    this.changed = [];
    this.counters = {};
    this.hasDefined = this.#keepsChanges = false;
  }

  startStep(number: number): void {
    this.#functions.startStep(number);
    this.counters = {};
  }

  /** Makes `total_changes()` in a transaction's queries count from here. */
  resetTotal(): void {
    this.#foreignTotal = this.#readCounters()[2];
  }

  /** Call it before the commit of a command that is not grouped. */
  endCommand(): void {
    // A schema that cannot be guarded fails the command that creates it.
    this.currentSchema();
    if (this.hasDefined && dropTemporary(this.#connection)) this.#forgetSchema();
  }

  onCommitted(): void {
    this.#uncommittedRows = 0;
  }

  /** Also for the rollback to a savepoint. */
  onRolledBack(): void {
    this.changedRows += this.#uncommittedRows;
    if (this.hasDefined) this.#forgetSchema();
  }

  visitsOf(statement: Classified): number {
    return this.#bounding(statement, (costs) => costs.visitsOf(statement)) ?? 0;
  }

  /** Whether the statement needs an allowance to run on the event loop. */
  mayBeLong(statement: Classified): boolean {
    return mayBeLong(this.visitsOf(statement), () => this.canWatch(statement));
  }

  /** See `Costs.passRowsOf`. It writes nothing, so the child process may have the file's lock. */
  passRowsOf(statement: Classified): number {
    return this.#explaining(false, (costs) => costs.passRowsOf(statement));
  }

  /** See `Costs.graceMsOf`. */
  graceMsOf(statement: Classified): number {
    return this.#bounding(statement, (costs) => costs.graceMsOf(statement));
  }

  /** Whether an allowance can stop the statement. */
  canWatch(statement: Classified): boolean {
    return this.#tickedOf(statement) !== undefined;
  }

  #tickedOf(statement: Classified): Ticked | undefined {
    const keepsChanges = !statement.isQuery && readsChanges(this.currentSchema(), statement);
    return this.#explaining(this.#keepsChanges || keepsChanges, (it) => it.tickedOf(statement));
  }

  /**
   * A bound that is not cached explains the statement, and for a write that sets `changes()` to 0.
   * Versions up to 2 leave it so, which their entries must still see. Later ones ask to keep it.
   * No version expects it of a DROP TABLE.
   */
  #bounding<T>({ kind }: Classified, find: (costs: Costs) => T): T {
    return this.#explaining(this.#keepsChanges || kind === 'dropTable', find);
  }

  #explaining<T>(keepsChanges: boolean, find: (costs: Costs) => T): T {
    const costs = (this.#costs ??= new Costs(this.#connection, this, () => this.currentSchema()));
    if (!keepsChanges) return find(costs);
    const [changes, rowid] = this.#readCounters();
    const found = find(costs);
    if (this.#readCounters()[0] !== changes) this.#setCounters(rowid, Number(changes));
    return found;
  }

  #setCounters(rowid: bigint, changes: number): void {
    const totalBefore = this.#readCounters()[2];
    setCounters(this.#connection, rowid, changes);
    this.#foreignTotal += this.#readCounters()[2] - totalBefore;
  }

  /** Returns the schema, after updating it and the guards if a statement has changed it. */
  currentSchema(): Schema {
    if (this.#isSchemaStale) {
      this.#schema = new Schema(this.#connection, this.#schema);
      updateGuards(this.#connection, this.#schema);
      this.#isSchemaStale = false;
    }
    return this.#schema!;
  }

  /**
   * Gives SQLite the schema and statistics that a restart would. Only some builds collect and use
   * sqlite_stat4, and with it they would choose other plans, and visit rows in another order.
   */
  reloadSchema(): void {
    this.#connection.exec('DROP TABLE IF EXISTS main.sqlite_stat4; PRAGMA writable_schema = RESET');
    this.#forgetSchema();
  }

  /** Returns a cached plan, which is valid until the schema changes. */
  plan(sql: string): Plan {
    return this.#plans.get(sql);
  }

  /** Executes a statement of a script, which is not worth a place in the cache. */
  executeOnce(statement: Classified): ResultSet {
    const plan = this.#planFor(statement);
    try {
      return this.execute(plan, [], new ResultBudget());
    } finally {
      release(plan);
    }
  }

  #planFor(statement: Classified): Plan {
    checkInWrite(statement);
    const schema = this.currentSchema();
    const local = statement.localSources.find((name) => !schema.has(name));
    if (local !== undefined) throw refused(`${local} in a write`, USE_QUERY);
    const reach = reachOf(schema, statement);
    const created = statement.targets.filter((name) => schema.find(name) === undefined);
    const stored = reach.filter(({ database }) => database === 'main').map(({ name }) => name);
    const tables = statement.isTemporary ? stored : [...stored, ...created];
    refuseShadowTables(schema, tables);
    const unguarded = isModification(statement)
      ? reach.flatMap((table) => unguardedTablesOf(schema, table))
      : [];
    return {
      statement,
      isGroupable: isGroupable(schema, statement, reach),
      tables,
      hasTriggers: reach.some((table) => table.events.size > 0),
      rowidChecks: unguarded.map((table) => rowidCheck(this.#connection, table)),
      watchInsert: insertWatch(this.#connection, reach[0], statement.inserts),
      prepared: undefined,
      columns: undefined,
    };
  }

  /** After an error, the caller must undo what the statement has changed. */
  execute(plan: Plan, values: readonly SqlValue[], budget: ResultBudget): ResultSet {
    const { statement } = plan;
    const args = nativeArguments(statement.placeholders, values);
    try {
      const admitted = this.#admit(plan);
      if (isModification(statement)) return this.#modify(admitted, args, budget);
      if (statement.isQuery) return this.#read(admitted, args, budget);
      this.#perform(admitted, args);
      return { changes: 0, lastInsertRowid: 0, columns: NO_COLUMNS, rows: [] };
    } catch (error) {
      throw translate(error);
    } finally {
      this.#watch.end();
    }
  }

  /** For a check that the writer runs itself. @throws Postponed */
  admitUnwatched(sql: string): void {
    if (this.gate?.(classify(sql)) !== undefined) throw new Postponed('costly');
  }

  /** Returns the plan to execute. `Watch.end` must follow. */
  #admit(plan: Plan): Plan {
    const { statement } = plan;
    const allowance = this.gate?.(statement);
    this.#recursion.startStatement();
    if (allowance === undefined) return plan;
    const executable = this.#watch.begin(statement, this.#tickedOf(statement), allowance);
    // A column without an alias is named after its text.
    return (plan.ticked ??= {
      ...plan,
      statement: { ...statement, executable },
      columns: this.#columnsOf(plan),
      prepared: undefined,
    });
  }

  #columnsOf(plan: Plan): readonly string[] {
    const { native, returnsRows } = this.#prepared(plan);
    return returnsRows ? (plan.columns ??= columnsOf(native)) : NO_COLUMNS;
  }

  /** Executes a transaction's query, which runs only here and so need not be deterministic. */
  query(sql: string, values: readonly SqlValue[], mode: 'execute' | 'first'): ResultSet {
    this.#functions.isLocal = true;
    try {
      const plan = this.#queries.get(sql);
      const own = plan.statement.callsTotalChanges ? this.#withOwnTotal(plan) : plan;
      return this[mode](own, values, new ResultBudget('local'));
    } finally {
      this.#functions.isLocal = false;
    }
  }

  /** The columns keep the names that they have in the caller's text. */
  #withOwnTotal(plan: Plan): Plan {
    const executable = withTotalFrom(plan.statement.executable, this.#foreignTotal);
    const statement = { ...plan.statement, executable };
    return { ...plan, statement, columns: this.#columnsOf(plan), prepared: undefined };
  }

  /** Executes a query as far as its first row. */
  first(plan: Plan, values: readonly SqlValue[], budget: ResultBudget): ResultSet {
    try {
      const admitted = this.#admit(plan);
      const { native } = this.#prepared(admitted);
      const row = native.get(...nativeArguments(plan.statement.placeholders, values));
      const rows = row === undefined ? [] : [budget.convert(row)];
      return {
        changes: 0,
        lastInsertRowid: 0,
        columns: this.#columnsOf(admitted),
        rows,
      };
    } catch (error) {
      throw translate(error);
    } finally {
      this.#watch.end();
    }
  }

  #prepared(plan: Plan): Prepared {
    return (plan.prepared ??= this.#connection.prepare(plan.statement.executable));
  }

  #read(plan: Plan, args: readonly unknown[], budget: ResultBudget): ResultSet {
    const { native } = this.#prepared(plan);
    return readResult(native, args, budget, plan);
  }

  #modify(plan: Plan, args: readonly unknown[], budget: ResultBudget): ResultSet {
    // A trigger can change rows even if its statement changes none.
    const totalBefore = plan.hasTriggers ? this.#readCounters()[2] : undefined;
    const hasInserted = plan.watchInsert?.();
    let result: ResultSet;
    try {
      result = this.#change(plan, args, budget);
    } catch (error) {
      throw this.#failureOf(plan, translate(error), totalBefore);
    }
    for (const check of plan.rowidChecks) check();
    this.counters.changes = result.changes;
    if (hasInserted?.(result.changes) === true) this.counters.rowid = result.lastInsertRowid;
    const total = totalBefore === undefined ? 0 : Number(this.#readCounters()[2] - totalBefore);
    const rows = Math.max(total, result.changes);
    this.changedRows += rows;
    this.#uncommittedRows += rows;
    if (rows > 0) this.changed.push(plan.tables);
    return result;
  }

  #change(plan: Plan, args: readonly unknown[], budget: ResultBudget): ResultSet {
    const { native, returnsRows } = this.#prepared(plan);
    if (returnsRows) {
      const returned = this.#read(plan, args, budget);
      const [changes, rowid] = this.#readCounters();
      return { ...returned, changes: Number(changes), lastInsertRowid: fromInteger(rowid) };
    }
    const { changes, lastInsertRowid } = native.run(...args);
    const rowid = fromInteger(lastInsertRowid);
    return { changes: Number(changes), lastInsertRowid: rowid, columns: NO_COLUMNS, rows: [] };
  }

  /** Only FAIL leaves `changes()` above 0. The total also counts what triggers did before an ABORT. */
  #failureOf({ statement }: Plan, error: unknown, totalBefore: bigint | undefined): unknown {
    if (!isSqlError(error, 'SQLITE_CONSTRAINT') || !this.#connection.inTransaction) return error;
    const [changes, , total] = this.#readCounters();
    const mayFail = (): boolean => this.currentSchema().mayFail || MAY_FAIL.test(statement.sql);
    const hasKept = changes > 0 || (total > (totalBefore ?? total) && mayFail());
    return hasKept ? new PartialWrite(error) : error;
  }

  #readCounters(): [changes: bigint, lastRowid: bigint, totalChanges: bigint] {
    return this.#counters.get() as [bigint, bigint, bigint];
  }

  /** Executes a statement that has no result. */
  #perform(plan: Plan, args: readonly unknown[]): void {
    const { kind, sql, executable } = plan.statement;
    const connection = this.#connection;
    switch (kind) {
      case 'ignored':
      case 'foreignKeysOn':
        return;
      case 'setting':
      case 'savepoint':
        connection.exec(sql);
        if (sql.startsWith('ROLLBACK')) this.onRolledBack();
        return;
      case 'setCounters': {
        const { rowid, changes, isKept } = countersIn(executable)!;
        this.#keepsChanges ||= isKept;
        return this.#setCounters(rowid, changes);
      }
      case 'vacuum':
        this.hasDefined = true;
        return connection.exec(COUNT_VACUUM);
      case 'deleteActionsOn':
        if (this.#areForeignKeysOn()) return;
        this.hasDefined = true;
        return addDeleteActions(connection, this.currentSchema().tables);
      case 'deleteActionsOff':
        if (dropTemporary(connection, IS_ACTION)) this.#checkCycles();
        return;
      case 'editSchema':
      case 'addVirtualTable':
        this.hasDefined = true;
        this.#forgetSchema();
        this.changed.push(
          editSchema(connection, () => connection.prepare(executable).native.run(...args)),
        );
        return;
      default:
        return this.#define(plan, args);
    }
  }

  #areForeignKeysOn(): boolean {
    return this.#connection.query('PRAGMA foreign_keys')[0]![0] === 1;
  }

  /**
   * A trigger does not fire itself, so a cascade stops where it returns to a table. The check at the
   * commit would miss the rows that have got a new parent by then.
   */
  #checkCycles(): void {
    const schema = this.currentSchema();
    const changed = new Set(this.changed.flat());
    for (const parent of schema.tables.values()) {
      const children = changed.has(parent.name) ? [...parent.spreadsTo] : [];
      if (!children.some((child) => schema.reachOf(child).includes(parent))) continue;
      for (const { name } of children) {
        const sql = findOrphan(name, parent.name);
        this.admitUnwatched(sql);
        if (this.#connection.query(sql).length === 0) continue;
        throw new SqlError('SQLITE_CONSTRAINT_FOREIGNKEY', actionMissing(name));
      }
    }
  }

  #define({ statement, tables }: Plan, args: readonly unknown[]): void {
    const versionBefore = this.#schemaVersion();
    this.hasDefined = true;
    this.#forgetSchema();
    if (statement.kind === 'alterTable') dropGuards(this.#connection, statement.targets[0]!);
    this.#functions.isClockRefused = statement.kind !== 'createTable';
    try {
      this.#connection.prepare(statement.executable).native.run(...args);
    } finally {
      this.#functions.isClockRefused = false;
    }
    if (this.#schemaVersion() !== versionBefore) this.changed.push(tables);
    if (statement.kind === 'analyze') this.reloadSchema();
  }

  #schemaVersion(): unknown {
    return this.#connection.query('PRAGMA main.schema_version')[0]![0];
  }

  #forgetSchema(): void {
    this.#isSchemaStale = true;
    this.#plans.clear();
    this.#queries.clear();
    this.#costs = undefined;
  }
}

function localPlan(sql: string): Plan {
  const effects = { isGroupable: true, tables: [], hasTriggers: false, rowidChecks: [] };
  return { statement: classifyQuery(sql), ...effects, prepared: undefined, columns: undefined };
}

function release(plan: Plan): void {
  plan.prepared?.native.close?.();
  if (plan.ticked !== undefined) release(plan.ticked);
  plan.prepared = plan.ticked = undefined;
}

export const isModification = ({ kind }: Classified): boolean =>
  kind === 'insert' || kind === 'modify';

/** The existing tables that a statement can change. */
function reachOf(schema: Schema, statement: Classified): Table[] {
  const { kind, targets } = statement;
  return targets.flatMap((name) => {
    const table = schema.find(name);
    if (table === undefined) return [];
    const onlyAdds = kind === 'insert' && table.events.size === 0 && !table.replacesOnConflict;
    const spreads = kind === 'dropTable' || (isModification(statement) && !onlyAdds);
    return spreads ? schema.reachOf(table) : [table];
  });
}

/** Node.js 22 cannot put SQLite into the defensive mode that would do this. */
function refuseShadowTables(schema: Schema, names: readonly string[]): void {
  const shadow = names.find((name) => schema.isShadow(name));
  if (shadow === undefined) return;
  throw refused(`changing ${shadow}`, 'the name belongs to a virtual table; change that instead');
}

/**
 * COMMIT checks deferred foreign keys and writes full-text indexes, and `changes()` would count the
 * previous command.
 */
function isGroupable(schema: Schema, statement: Classified, reach: readonly Table[]): boolean {
  if (!statement.isQuery && !isModification(statement)) return false;
  if (readsChanges(schema, statement)) return false;
  return !reach.some(({ isDeferred, type }) => isDeferred || type === 'virtual');
}
