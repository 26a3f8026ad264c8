/** A writer and a reader on one file, driven as the cluster would drive them. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import type { SqlError } from '../../src/errors.ts';
import {
  batchCommand,
  type Command,
  commandCodec,
  migrateCommand,
  scriptCommand,
  statementCommand,
  transactionCommand,
} from '../../src/sql/commands.ts';
import { type Connection, openConnection } from '../../src/sql/connection.ts';
import { parametersOf } from '../../src/sql/parameters.ts';
import { type Commits, Reader } from '../../src/sql/reader.ts';
import { type CheckResult, type Outcome, Writer } from '../../src/sql/writer.ts';
import type {
  ResultSet,
  SqlArguments,
  SqlValue,
  Statement,
  Transactions,
} from '../../src/types.ts';

/** 2021-03-04 05:06:07.089 UTC. */
const TIME_MS = Date.UTC(2021, 2, 4, 5, 6, 7, 89);

export function temporaryFile(): string {
  const directory = mkdtempSync(join(tmpdir(), 'bellwether-sql-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  return join(directory, 'test.sqlite');
}

export class Replica {
  index = 0;
  connection!: Connection;
  writer!: Writer;
  reader!: Reader;
  #readOnly!: Connection;
  readonly #transactions: Transactions;
  readonly #file: string;

  constructor(transactions: Transactions = {}, file = temporaryFile()) {
    this.#transactions = transactions;
    this.#file = file;
    this.#open();
    onTestFinished(() => this.#close());
  }

  /** Loses what has not been committed. */
  reopen(): void {
    this.#close();
    this.#open();
  }

  apply(command: Command): Outcome {
    const context = { index: ++this.index, term: 1, origin: 1, timeMs: TIME_MS };
    return this.writer.apply(commandCodec.decode(commandCodec.encode(command)), context);
  }

  commit(): string[] {
    return this.writer.commit(this.index).sort();
  }

  run(sql: string, ...args: SqlArguments): ResultSet {
    const command = statementCommand({ sql, params: parametersOf(args) });
    return (this.#value(command) as ResultSet[])[0]!;
  }

  batch(...statements: (string | Statement)[]): ResultSet[] {
    return this.#value(batchCommand(statements)) as ResultSet[];
  }

  exec(sql: string): this {
    this.#value(scriptCommand(sql));
    return this;
  }

  migrate(number: number, sql: string): boolean {
    return this.#value(migrateCommand(number, `step ${number}`, sql)) as boolean;
  }

  call(name: string, ...args: unknown[]): unknown {
    return this.#value(transactionCommand(name, args));
  }

  /** Commits, and returns the values of a query's rows as one list. */
  values(sql: string): SqlValue[] {
    this.commit();
    return this.reader.execute(sql).rows.flat();
  }

  /** One whole pass of `check` commands. */
  checks(): CheckResult[] {
    const results: CheckResult[] = [];
    do
      results.push(
        this.#value({ kind: 'check', cursor: results.at(-1)?.next ?? '' }) as CheckResult,
      );
    while (results.at(-1)!.next !== '');
    return results;
  }

  #value(command: Command): unknown {
    const outcome = this.apply(command);
    if (!outcome.ok) throw outcome.error;
    return outcome.value;
  }

  #open(): void {
    this.connection = openConnection(this.#file);
    this.connection.exec('PRAGMA synchronous = OFF; PRAGMA journal_mode = WAL');
    this.writer = new Writer(this.connection, this.#transactions);
    this.#readOnly = openConnection(this.#file, { readOnly: true });
    this.reader = new Reader(this.#readOnly, commitsOf(this.writer));
    this.index = this.writer.appliedIndex;
  }

  #close(): void {
    this.#readOnly.close();
    this.connection.close();
  }
}

const commitsOf = (writer: Writer): Commits => ({
  get schemaGeneration() {
    return writer.schemaGeneration;
  },
  get changedRows() {
    return writer.executor.changedRows;
  },
  isSchemaVolatile: false,
});

/** Returns what `action` throws. */
export function errorOf(action: () => unknown): SqlError {
  try {
    action();
  } catch (error) {
    return error as SqlError;
  }
  throw new Error(`no error from ${String(action)}`);
}

export const codeOf = (action: () => unknown): string => errorOf(action).code;
