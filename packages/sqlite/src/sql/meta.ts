/** The writer's SQLite transactions, and the state that it stores with each of them. */
import type { ResultSet, SqlValue } from '../types.ts';
import type { Connection } from './connection.ts';
import { isBusy, Postponed } from './failures.ts';
import { checkFormat, TABLES_FORMAT } from './format.ts';
import { type LockState, UNLOCKED } from './write-lock.ts';

/** WITHOUT ROWID, so that writing it leaves `last_insert_rowid()` as it is. */
const CREATE =
  'CREATE TABLE IF NOT EXISTS _bellwether_meta (key TEXT PRIMARY KEY, value) WITHOUT ROWID';
const CREATE_TEMPORARY = 'CREATE TEMP TABLE _bellwether_rowid (single UNIQUE)';

const STORE = `REPLACE INTO _bellwether_meta
  VALUES ('applied_index', ?), ('outcome_hash', ?), ('last_rowid', last_insert_rowid())`;

/** Inserting a row is the only way to set `last_insert_rowid()`. */
const RESTORE_ROWID = `REPLACE INTO _bellwether_rowid (rowid, single)
  VALUES (coalesce((SELECT value FROM _bellwether_meta WHERE key = 'last_rowid'), 0), 1)`;

const RESET_ROWID = 'REPLACE INTO _bellwether_rowid (rowid, single) VALUES (0, 1)';

const FNV_PRIME = 0x01000193;

export class Meta {
  storedIndex = 0;
  lock: LockState = UNLOCKED;
  /** A running hash of the outcomes of writes. It leaves out messages, which versions reword. */
  outcomeHash = 0;
  readonly #connection: Connection;
  readonly #begin: () => void;
  readonly #commit: () => void;
  readonly #store: (index: number, outcomeHash: number) => void;
  readonly #restoreRowid: () => void;
  readonly #resetChanges: () => void;
  readonly #resetRowid: () => void;
  readonly #get: (key: string) => SqlValue[][];
  readonly #set: (key: string, value: SqlValue) => void;
  #storedLock = UNLOCKED;
  #isOpen = false;
  /** The row is added with the next commit, so that opening a database needs no free space. */
  #hasFormat = false;
  /** After a restart or a rollback, `last_insert_rowid()` is not that of the last commit. */
  #isRowidStale = true;

  constructor(connection: Connection) {
    checkFormat(connection);
    connection.exec(`${CREATE}; ${CREATE_TEMPORARY}`);
    this.#connection = connection;
    this.#begin = connection.compile('BEGIN IMMEDIATE');
    this.#commit = connection.compile('COMMIT');
    this.#store = connection.compile(STORE);
    this.#restoreRowid = connection.compile(RESTORE_ROWID);
    this.#resetChanges = connection.compile('DELETE FROM _bellwether_rowid WHERE 0');
    this.#resetRowid = connection.compile(RESET_ROWID);
    this.#get = connection.compile('SELECT value FROM _bellwether_meta WHERE key = ?');
    this.#set = connection.compile('REPLACE INTO _bellwether_meta VALUES (?, ?)');
    this.load();
  }

  load(): void {
    const lock = this.get('lock');
    this.lock = this.#storedLock = typeof lock === 'string' ? JSON.parse(lock) : UNLOCKED;
    this.#isRowidStale = true;
    this.#hasFormat = this.get('format') !== undefined;
    this.storedIndex = Number(this.get('applied_index') ?? 0);
    this.outcomeHash = Number(this.get('outcome_hash') ?? 0);
  }

  get(key: string): SqlValue | undefined {
    return this.#get(key)[0]?.[0];
  }

  set(key: string, value: SqlValue): void {
    this.#set(key, value);
  }

  deleteAll(prefix: string): void {
    this.#connection.query('DELETE FROM _bellwether_meta WHERE key GLOB ?', `${prefix}*`);
  }

  /**
   * A TEMP trigger cannot be dropped once another connection has dropped its table. Changing this
   * setting deletes all temporary objects.
   */
  resetTemporaryObjects(): void {
    this.#connection.exec(
      `PRAGMA temp_store = FILE; PRAGMA temp_store = DEFAULT; ${CREATE_TEMPORARY}`,
    );
  }

  /** Does nothing if a transaction is open. @throws Postponed */
  begin(): void {
    if (this.#isOpen) return;
    try {
      this.#begin();
    } catch (error) {
      throw isBusy(error) ? new Postponed('locked') : error;
    }
    this.#isOpen = true;
    if (!this.#hasFormat) this.set('format', TABLES_FORMAT);
    if (this.#isRowidStale) this.#restoreRowid();
    this.#isRowidStale = false;
  }

  /** Begins a transaction in which `changes()` starts at 0. */
  beginAlone(): void {
    this.begin();
    this.#resetChanges();
  }

  /** Sets `last_insert_rowid()` and `changes()` to 0. */
  resetCounters(): void {
    this.#resetRowid();
    this.#resetChanges();
  }

  /** @throws SqlError for a deferred foreign key; the transaction then stays open */
  commit(index: number): void {
    this.begin();
    this.#store(index, this.outcomeHash);
    if (this.lock !== this.#storedLock) {
      this.set('lock', this.lock === UNLOCKED ? null : JSON.stringify(this.lock));
    }
    this.#commit();
    this.#isOpen = false;
    this.#hasFormat = true;
    this.#storedLock = this.lock;
    this.storedIndex = index;
  }

  rollback(): void {
    if (this.#connection.inTransaction) this.#connection.exec('ROLLBACK');
    this.#isOpen = false;
    this.#isRowidStale = true;
  }

  recordResult({ changes, lastInsertRowid, rows }: ResultSet): void {
    this.#mix(changes);
    this.#mix(Number(lastInsertRowid));
    this.#mix(rows.length);
  }

  recordFailure(code: string): void {
    for (let at = 0; at < code.length; at++) this.#mix(code.charCodeAt(at));
  }

  /** Each step is one-to-one, so hashes that differ stay different. */
  #mix(value: number): void {
    this.outcomeHash = (Math.imul(this.outcomeHash ^ value, FNV_PRIME) + 1) | 0;
  }
}
