import { SQL_LIMITS } from '../limits.ts';
import type { SqlValue } from '../types.ts';
import {
  type FunctionOptions,
  loadDriver,
  type NativeDatabase,
  type Prepared,
  readRows,
  type SqlFunction,
} from './driver.ts';
import { translate } from './failures.ts';
import { asInteger, fromNative, untilNul } from './values.ts';

/** The settings in which the drivers' defaults could differ. Both refuse double-quoted strings. */
const SETTINGS = `
  PRAGMA busy_timeout = ${SQL_LIMITS.busyTimeoutMs};
  PRAGMA foreign_keys = ON;
  PRAGMA recursive_triggers = OFF;
  PRAGMA trusted_schema = ON;
  PRAGMA cache_size = -${SQL_LIMITS.pageCacheBytes / 1024};`;

const UNLIMITED = { convert: (row: SqlValue[]) => row.map((it) => untilNul(fromNative(it))) };

/** Opens an SQLite file, or ':memory:', with the same behaviour for both drivers. */
export function openConnection(file: string, options: { readOnly?: boolean } = {}): Connection {
  const driver = loadDriver();
  let database: NativeDatabase | undefined;
  try {
    database = driver.open(file, { readOnly: options.readOnly ?? false });
    database.exec(SETTINGS);
    return new Connection(database);
  } catch (error) {
    database?.close();
    throw translate(error);
  }
}

/** Calls `read` with a read-only connection. */
export function readDatabase<T>(file: string, read: (connection: Connection) => T): T {
  const connection = openConnection(file, { readOnly: true });
  try {
    return read(connection);
  } finally {
    connection.close();
  }
}

/** A connection for trusted SQL: it refuses nothing. Errors are those of `translate`. */
export class Connection {
  readonly #database: NativeDatabase;
  #isOpen = true;

  constructor(database: NativeDatabase) {
    this.#database = database;
  }

  get inTransaction(): boolean {
    return this.#database.inTransaction;
  }

  exec(sql: string): void {
    try {
      this.#database.exec(sql);
    } catch (error) {
      throw translate(error);
    }
  }

  /** Like `exec`, for SQL that writes to sqlite_schema. SQLite then reads the schema again. */
  withWritableSchema(sql: string): void {
    this.#database.setDefensive(false);
    try {
      this.exec(`PRAGMA writable_schema = ON; ${sql}`);
    } finally {
      this.#database.setDefensive(true);
      this.exec('PRAGMA writable_schema = RESET');
    }
  }

  /** Runs one statement, and returns its rows. A whole number is bound as an INTEGER. */
  query(sql: string, ...values: SqlValue[]): SqlValue[][] {
    return this.compile(sql)(...values);
  }

  /** Like `query`, for a statement that runs often. */
  compile(sql: string): (...values: SqlValue[]) => SqlValue[][] {
    const { native, returnsRows } = this.prepare(sql);
    return (...values) => {
      try {
        const args = values.map(asInteger);
        if (returnsRows) return readRows(native, args, UNLIMITED);
        native.run(...args);
        return [];
      } catch (error) {
        throw translate(error);
      }
    };
  }

  /** Returns the driver's statement. The caller converts its values and translates its errors. */
  prepare(sql: string): Prepared {
    try {
      return this.#database.prepare(sql);
    } catch (error) {
      throw translate(error);
    }
  }

  /** Adds an SQL function, or replaces a built-in one. */
  define(name: string, options: FunctionOptions, body: SqlFunction): void {
    this.#database.define(name, options, body);
  }

  /** Discards an open transaction. May be called again. */
  close(): void {
    if (this.#isOpen) this.#database.close();
    this.#isOpen = false;
  }
}
