/** The writer's SQLite transactions, and the state that it stores with each of them. */
import type { ResultSet, SqlValue } from '../types.ts';
import type { Connection } from './connection.ts';
import { checkFormat, TABLES_FORMAT } from './format.ts';

/** WITHOUT ROWID, so that writing it leaves `last_insert_rowid()` as it is. */
const CREATE = `
  CREATE TABLE IF NOT EXISTS _bellwether_meta (key TEXT PRIMARY KEY, value) WITHOUT ROWID;
  CREATE TEMP TABLE _bellwether_rowid (single UNIQUE)`;

const STORE = `REPLACE INTO _bellwether_meta
  VALUES ('applied_index', ?), ('outcome_hash', ?), ('last_rowid', last_insert_rowid())`;

/** Inserting a row is the only way to set `last_insert_rowid()`. */
const RESTORE_ROWID = `REPLACE INTO _bellwether_rowid (rowid, single)
  VALUES (coalesce((SELECT value FROM _bellwether_meta WHERE key = 'last_rowid'), 0), 1)`;

const FNV_PRIME = 0x01000193;

export class Meta {
  appliedIndex: number;
  /** A running hash of the outcomes of writes. It leaves out messages, which versions reword. */
  outcomeHash: number;
  readonly #connection: Connection;
  readonly #begin: () => void;
  readonly #commit: () => void;
  readonly #store: (index: number, outcomeHash: number) => void;
  readonly #restoreRowid: () => void;
  readonly #resetChanges: () => void;
  #isOpen = false;
  /** The row is added with the next commit, so that opening a database needs no free space. */
  #hasFormat: boolean;
  /** After a restart or a rollback, `last_insert_rowid()` is not that of the last commit. */
  #isRowidStale = true;

  constructor(connection: Connection) {
    checkFormat(connection);
    connection.exec(CREATE);
    this.#connection = connection;
    this.#begin = connection.compile('BEGIN');
    this.#commit = connection.compile('COMMIT');
    this.#store = connection.compile(STORE);
    this.#restoreRowid = connection.compile(RESTORE_ROWID);
    this.#resetChanges = connection.compile('DELETE FROM _bellwether_rowid WHERE 0');
    this.#hasFormat = this.get('format') !== undefined;
    this.appliedIndex = Number(this.get('applied_index') ?? 0);
    this.outcomeHash = Number(this.get('outcome_hash') ?? 0);
  }

  get(key: string): SqlValue | undefined {
    return this.#connection.query('SELECT value FROM _bellwether_meta WHERE key = ?', key)[0]?.[0];
  }

  set(key: string, value: SqlValue): void {
    this.#connection.query('REPLACE INTO _bellwether_meta VALUES (?, ?)', key, value);
  }

  /** Does nothing if a transaction is open. */
  begin(): void {
    if (this.#isOpen) return;
    this.#begin();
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

  /** @throws SqlError for a deferred foreign key; the transaction then stays open */
  commit(index: number): void {
    this.begin();
    this.#store(index, this.outcomeHash);
    this.#commit();
    this.#isOpen = false;
    this.#hasFormat = true;
    this.appliedIndex = index;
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
