/** Finds an SQLite binding, and hides the differences between the two that are supported. */
import { constants } from 'node:buffer';
import { realpathSync } from 'node:fs';
import { join } from 'node:path';
import { SqlError } from '../errors.ts';
import type { SqlValue } from '../types.ts';

export interface Driver {
  readonly name: 'node:sqlite' | 'better-sqlite3';
  /** The argument of `require` that loads it, in any thread. */
  readonly specifier: string;
  open(file: string, options: { readonly readOnly: boolean }): NativeDatabase;
}

export interface NativeDatabase {
  readonly inTransaction: boolean;
  exec(sql: string): void;
  prepare(sql: string): Prepared;
  /** Integer arguments are bigints. A bigint result is an INTEGER, and a number is a REAL. */
  define(name: string, options: FunctionOptions, body: SqlFunction): void;
  setDefensive(on: boolean): void;
  close(): void;
}

export type SqlFunction = (...values: SqlValue[]) => SqlValue;

export interface FunctionOptions {
  readonly deterministic: boolean;
  /** Otherwise the function takes as many arguments as its body declares. */
  readonly varargs: boolean;
}

/** Rows are arrays, integers are bigints, and a number is bound as REAL. */
export interface NativeStatement {
  run(...args: unknown[]): { changes: number | bigint; lastInsertRowid: number | bigint };
  get(...args: unknown[]): SqlValue[] | undefined;
  iterate(...args: unknown[]): IterableIterator<SqlValue[]>;
  columns(): { name: string; type: string | null }[];
  /** Only in Node.js 24. Otherwise the garbage collector frees the statement. */
  close?(): void;
}

export interface Prepared {
  readonly native: NativeStatement;
  /** If false, only `run` may be called. */
  readonly returnsRows: boolean;
}

interface CommonDatabase<Statement> {
  exec(sql: string): void;
  prepare(sql: string): NativeStatement & Statement;
  function(name: string, options: object, body: SqlFunction): void;
  close(): void;
}

type BuiltInClass = new (
  file: string,
  options?: object,
) => CommonDatabase<{
  setReadBigInts(on: boolean): void;
  setReturnArrays(on: boolean): void;
}> & {
  readonly isTransaction: boolean;
  readonly limits?: { length: number };
  enableDefensive?(on: boolean): void;
};

type AddonClass = new (
  file: string,
  options?: object,
) => CommonDatabase<{
  readonly reader: boolean;
  safeIntegers(on: boolean): void;
  raw(on: boolean): void;
}> & { readonly inTransaction: boolean; unsafeMode(on: boolean): void };

const ADDON = 'better-sqlite3';
const ADDON_MAJOR_MIN = 12;

let loaded: Driver | undefined;

/** @throws SqlError DRIVER_MISSING, with the command that installs one */
export function loadDriver(): Driver {
  return (loaded ??= loadBuiltIn() ?? loadAddon());
}

/** For a child process, which must use its parent's driver and has no file to search from. */
export function useDriver(specifier: string): void {
  loaded = specifier === 'node:sqlite' ? loadBuiltIn() : loadAddon(specifier);
}

function loadBuiltIn(): Driver | undefined {
  const sqlite = process.getBuiltinModule('node:sqlite') as
    { DatabaseSync: BuiltInClass; StatementSync: { prototype: object } } | undefined;
  // Array rows are the newest of the features in use (Node.js 22.16 and 24.0).
  if (sqlite === undefined || !('setReturnArrays' in sqlite.StatementSync.prototype)) return;
  return {
    name: 'node:sqlite',
    specifier: 'node:sqlite',
    open: (file, options) => adaptBuiltIn(new sqlite.DatabaseSync(file, options)),
  };
}

function adaptBuiltIn(database: InstanceType<BuiltInClass>): NativeDatabase {
  // better-sqlite3 always has these two settings; Node.js 22 offers neither.
  database.enableDefensive?.(true);
  if (database.limits !== undefined) database.limits.length = constants.MAX_STRING_LENGTH;
  return {
    get inTransaction() {
      return database.isTransaction;
    },
    exec: (sql) => database.exec(sql),
    prepare(sql) {
      const native = database.prepare(sql);
      native.setReadBigInts(true);
      native.setReturnArrays(true);
      return { native, returnsRows: native.columns().length > 0 };
    },
    define: (name, options, body) =>
      database.function(name, { ...options, useBigIntArguments: true }, body),
    setDefensive: (on) => database.enableDefensive?.(on),
    close: () => database.close(),
  };
}

function loadAddon(specifier?: string): Driver {
  const found = findAddon(specifier);
  if (found === undefined) throw missing(`${ADDON} is not installed`);
  const { version } = found.load(`${ADDON}/package.json`) as { version: string };
  const major = Number.parseInt(version, 10);
  // A later version crashes the process on Node.js 20, so it must not even be loaded.
  if (major < ADDON_MAJOR_MIN || (major > ADDON_MAJOR_MIN && isNode20())) {
    throw missing(`${ADDON} ${version} is not supported on it`);
  }
  try {
    const Database = found.load(found.specifier) as AddonClass;
    new Database(':memory:').close();
    return {
      name: ADDON,
      specifier: found.specifier,
      open: (file, { readOnly }) => adaptAddon(new Database(file, { readonly: readOnly })),
    };
  } catch (cause) {
    throw missing(`${ADDON} failed to load (${String(cause).split('\n')[0]})`, { cause });
  }
}

function adaptAddon(database: InstanceType<AddonClass>): NativeDatabase {
  return {
    get inTransaction() {
      return database.inTransaction;
    },
    exec: (sql) => database.exec(sql),
    prepare(sql) {
      const native = database.prepare(sql);
      native.safeIntegers(true);
      if (native.reader) native.raw(true);
      return { native, returnsRows: native.reader };
    },
    define: (name, options, body) =>
      database.function(name, { ...options, safeIntegers: true }, body),
    setDefensive: (on) => database.unsafeMode(!on),
    close: () => database.close(),
  };
}

/** Searches from this file, then from the program. Bundlers do not follow these calls. */
function findAddon(
  known?: string,
): { specifier: string; load: (id: string) => unknown } | undefined {
  const { createRequire } = process.getBuiltinModule('node:module');
  for (const start of [known, ownFile(), process.argv[1], join(process.cwd(), 'package.json')]) {
    if (start === undefined) continue;
    try {
      const load = createRequire(start === process.argv[1] ? realpathSync(start) : start);
      return { specifier: load.resolve.call(undefined, ADDON), load };
    } catch {
      // The package is not installed there.
    }
  }
  return undefined;
}

/** The path or URL of this module or its bundle, which has no `import.meta` in CommonJS. */
function ownFile(): string | undefined {
  return /at (?:[^(\n]*\()?(.+?):\d+:\d+\)?$/m.exec(new Error('here').stack ?? '')?.[1];
}

const isNode20 = (): boolean => process.versions.node.startsWith('20.');

function missing(fault: string, options?: { cause: unknown }): SqlError {
  return new SqlError(
    'DRIVER_MISSING',
    `Node.js ${process.versions.node} has no usable node:sqlite, and ${fault}: ` +
      `run \`npm install ${ADDON}@${ADDON_MAJOR_MIN}\`, or use Node.js 26`,
    options,
  );
}

/** Runs a statement to its end, or until `convert` throws. */
export function readRows(
  statement: NativeStatement,
  args: readonly unknown[],
  converter: { convert(row: SqlValue[]): SqlValue[] },
): SqlValue[][] {
  const rows: SqlValue[][] = [];
  const iterator = statement.iterate(...args);
  try {
    for (const row of iterator) rows.push(converter.convert(row));
    return rows;
  } catch (error) {
    // node:sqlite does not reset a statement that fails, and would throw again at its next use.
    iterator.return?.();
    throw error;
  }
}
