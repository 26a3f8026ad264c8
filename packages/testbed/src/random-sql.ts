/** Seeded random SQL, and one plain SQLite file that says what its results must be. */
import { DatabaseSync, type SQLInputValue } from 'node:sqlite';

type SqlValue = null | number | bigint | string | Uint8Array;

interface Statement {
  readonly sql: string;
  readonly params?: readonly SqlValue[] | undefined;
}

interface ResultSet {
  readonly changes: number;
  readonly rows: SqlValue[][];
}

type Outcome =
  { readonly ok: true; readonly value: unknown } | { readonly ok: false; readonly error: unknown };

export interface Operation {
  /** `caught` is a transaction function that catches the error of each statement. */
  readonly kind: 'statement' | 'batch' | 'script' | 'caught';
  readonly statements: Statement[];
}

const TABLES = ['t0', 't1', 't2', 't3'];

export class RandomSql {
  #state: number;

  constructor(seed: number) {
    this.#state = seed;
  }

  /** An integer from 0 to `count - 1`. */
  below(count: number): number {
    this.#state = (Math.imul(this.#state, 1_664_525) + 1_013_904_223) | 0;
    return Math.floor(((this.#state >>> 0) / 2 ** 32) * count);
  }

  setup(): Operation {
    const statements = [
      'CREATE TABLE log (n INTEGER PRIMARY KEY, what)',
      'CREATE VIRTUAL TABLE words USING fts5 (body)',
      ...TABLES.map((table) => this.#createTable(table)),
    ];
    return { kind: 'script', statements: statements.map((sql) => ({ sql })) };
  }

  operation(): Operation {
    const kind = this.below(4) > 0 ? 'statement' : this.#pick('batch', 'script', 'caught');
    const length = kind === 'statement' ? 1 : 1 + this.below(3);
    const statements = Array.from({ length }, (): Statement => {
      const sql = this.below(12) === 0 ? this.#definition() : this.#modification();
      if (kind === 'script') return { sql: sql.replaceAll('?', () => this.#literal()) };
      return { sql, params: Array.from(sql.matchAll(/\?/g), () => this.#value()) };
    });
    return { kind, statements };
  }

  #pick<const T>(...choices: T[]): T {
    return choices[this.below(choices.length)]!;
  }

  #value(): SqlValue {
    if (this.below(4) > 0) return this.below(30);
    return this.#pick<SqlValue>(null, -1, 2.5, 'é', '7', '2020-02-29', 2n ** 60n, Buffer.of(0, 1));
  }

  #literal(): string {
    return this.below(4) > 0 ? `${this.below(30)}` : this.#pick('NULL', "'a;b'", "x'00'", '0.5');
  }

  #createTable(table: string): string {
    const [key, options] = this.#pick(
      ['INTEGER PRIMARY KEY', ''],
      ['INTEGER PRIMARY KEY', ''],
      ['INTEGER PRIMARY KEY AUTOINCREMENT', ''],
      ['INT PRIMARY KEY DEFAULT 1', 'WITHOUT ROWID'],
    );
    const conflict = this.#pick('ABORT', 'REPLACE', 'ROLLBACK', 'FAIL', 'IGNORE');
    const a = this.#pick(
      '',
      'TEXT',
      `UNIQUE ON CONFLICT ${conflict}`,
      'NOT NULL',
      'CHECK (a < 27)',
    );
    // Not SET NULL: with it, plain SQLite lets a REPLACE store a row whose parent is missing.
    const action = this.#pick('CASCADE', 'SET DEFAULT', 'NO ACTION', 'RESTRICT');
    const deferred = this.#pick('', '', 'DEFERRABLE INITIALLY DEFERRED');
    const reference = `REFERENCES ${this.#pick(...TABLES)} ON DELETE ${action} ${deferred}`;
    const b = this.#pick('', 'REAL', "DEFAULT 'none'", reference, reference);
    return `CREATE TABLE IF NOT EXISTS ${table} (id ${key}, a ${a}, b ${b}) ${options}`;
  }

  #definition(): string {
    const table = this.#pick(...TABLES);
    const n = this.below(4);
    const indexed = this.#pick('a', 'b DESC, a', 'date(a)', 'length(b)');
    const event = `${this.#pick('BEFORE', 'AFTER')} ${this.#pick('INSERT', 'UPDATE', 'DELETE')}`;
    const row = event.endsWith('DELETE') ? 'old' : 'new';
    const raise = this.#pick("ABORT, 'no'", "FAIL, 'no'", "ROLLBACK, 'no'", 'IGNORE');
    const body = this.#pick(
      `INSERT INTO log (what) VALUES (${row}.a)`,
      `INSERT INTO log (what) VALUES (1); SELECT RAISE(${raise}) WHERE ${row}.a % 5 = 0`,
      `INSERT INTO words VALUES ('w' || quote(${row}.a))`,
    );
    return this.#pick(
      ...Array<string>(5).fill(this.#createTable(table)),
      `DROP TABLE ${table}`,
      `CREATE ${this.#pick('', 'UNIQUE')} INDEX i${n} ON ${table} (${indexed})`,
      `DROP INDEX i${n}`,
      `CREATE TRIGGER r${n} ${event} ON ${table} BEGIN ${body}; END`,
      `CREATE TRIGGER r${n} ${event} ON ${table} BEGIN ${body}; END`,
      `DROP TRIGGER r${n}`,
      `ALTER TABLE ${table} ADD c${n} ${this.#pick('DEFAULT 3', 'AS (date(a))')}`,
      `ALTER TABLE ${table} DROP c${n}`,
      `ALTER TABLE ${table} RENAME TO ${this.#pick(...TABLES)}`,
    );
  }

  #modification(): string {
    const [table, other] = [this.#pick(...TABLES), this.#pick(...TABLES)];
    const or = this.#pick('', '', '', 'OR IGNORE', 'OR REPLACE', 'OR FAIL', 'OR ROLLBACK');
    const returning = this.#pick('', '', 'RETURNING *');
    return this.#pick(
      `INSERT ${or} INTO ${table} (a, b) VALUES (?, NULL) ${returning}`,
      `INSERT ${or} INTO ${table} (id, a, b) VALUES (?, ?, ?) ${returning}`,
      `INSERT ${or} INTO ${table} (id, a) VALUES (?, ?), (?, ?), (?, ?) ${returning}`,
      `INSERT ${or} INTO ${table} (a) SELECT a + ? FROM ${other} ORDER BY id LIMIT 3`,
      `INSERT INTO ${table} (id, a) VALUES (?, ?) ON CONFLICT DO UPDATE SET b = ? ${returning}`,
      `UPDATE ${or} ${table} SET a = ?, b = (SELECT min(id) FROM ${other})
        WHERE id = ? ${returning}`,
      `UPDATE ${or} ${table} SET id = ? WHERE id = ? ${returning}`,
      `UPDATE ${table} SET b = coalesce(date(?, '+1 day'), b) WHERE id % 4 = ${this.below(4)}`,
      `DELETE FROM ${table} WHERE id % 7 = ${this.below(7)} ${returning}`,
      `SELECT count(*), max(id), typeof(?) FROM ${table}`,
      this.#pick(
        "INSERT INTO words VALUES ('w' || quote(?))",
        "SELECT count(*) FROM words ('w1*')",
        `INSERT INTO ${table} (a) VALUES (json('{'))`,
        `UPDATE ${table} SET`,
      ),
    );
  }
}

/** A statement's changes and rows, or the primary result code of its error. */
type Expected = { changes: number; rows: unknown[][] } | string;

const PRIMARY_CODES: Record<number, string> = { 1: 'ERROR', 19: 'CONSTRAINT', 20: 'MISMATCH' };

/** Such as CONSTRAINT, from the error of a driver or an SqlError. */
function primaryCodeOf(error: unknown): string {
  const { code, errcode, message } = error as { code?: string; errcode?: number; message?: string };
  // The refusal of FAIL, whose rows `PlainSqlite` undoes too.
  if (code === 'SQL_REFUSED' && message?.includes('as FAIL does')) return 'CONSTRAINT';
  const name = errcode ? PRIMARY_CODES[errcode & 0xff] : /^SQLITE_([A-Z]+)/.exec(code ?? '')?.[1];
  if (name === undefined) throw error;
  return name;
}

/** Converts an operation's outcome to the form of `PlainSqlite.perform`. */
export function summaryOf(outcome: Outcome): Expected[] | string {
  if (!outcome.ok) return primaryCodeOf(outcome.error);
  return ((outcome.value ?? []) as (ResultSet | { code: string })[]).map((result) =>
    'code' in result ? primaryCodeOf(result) : { changes: result.changes, rows: result.rows },
  );
}

/** The driver itself, with one SQLite transaction for each operation. */
export class PlainSqlite {
  readonly #database: DatabaseSync;

  constructor(file: string) {
    this.#database = new DatabaseSync(file);
    this.#database.exec('PRAGMA synchronous = OFF; PRAGMA journal_mode = WAL');
  }

  /** Returns the result of each statement, or the code with which the whole operation fails. */
  perform({ kind, statements }: Operation): Expected[] | string {
    this.#database.exec('BEGIN');
    try {
      const results = statements.map((statement) =>
        kind === 'caught' ? this.#runCaught(statement) : this.#run(statement),
      );
      this.#database.exec('COMMIT');
      return kind === 'script' ? [] : results;
    } catch (error) {
      if (this.#database.isTransaction) this.#database.exec('ROLLBACK');
      return primaryCodeOf(error);
    }
  }

  rows(sql: string, params: readonly unknown[] = []): unknown[][] {
    const statement = this.#database.prepare(sql);
    statement.setReadBigInts(true);
    return statement
      .all(...(params as SQLInputValue[]))
      .map((row) => Object.values(row).map(simplified));
  }

  /** Queries that together return all of the contents. */
  contentQueries(): string[] {
    const condition = "tbl_name NOT GLOB 'words_*' AND tbl_name NOT GLOB '_bellwether_*'";
    const tables = this.rows(
      `SELECT name FROM sqlite_schema WHERE type = 'table' AND ${condition}`,
    );
    return [
      `SELECT name, sql FROM sqlite_schema WHERE ${condition} ORDER BY name`,
      ...tables.map(([name]) => `SELECT * FROM ${name as string} ORDER BY 1`),
    ];
  }

  close(): void {
    this.#database.close();
  }

  #run({ sql, params }: Statement): Expected {
    const rows = this.rows(sql, params);
    const isModification = /^(?:INSERT|UPDATE|DELETE)/.test(sql);
    return { changes: isModification ? (this.rows('SELECT changes()')[0]![0] as number) : 0, rows };
  }

  #runCaught(statement: Statement): Expected {
    this.#database.exec('SAVEPOINT s');
    try {
      return this.#run(statement);
    } catch (error) {
      if (!this.#database.isTransaction) throw error;
      this.#database.exec('ROLLBACK TO s');
      return primaryCodeOf(error);
    }
  }
}

function simplified(value: unknown): unknown {
  if (value instanceof Uint8Array) return Buffer.from(value);
  return typeof value === 'bigint' && Number.isSafeInteger(Number(value)) ? Number(value) : value;
}
