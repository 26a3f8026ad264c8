import { getHeapStatistics } from 'node:v8';
import { isSqlError, type Queries, type ResultSet } from '@bellwether/sqlite';
import { classify } from '@bellwether/sqlite/internal';
import { UserError } from '../../common/user-error.ts';
import { forTerminal, jsonForTerminal, nameForTerminal } from '../keys/text.ts';
import { resultJson, resultText } from './result-text.ts';
import { SHELL_HELP } from './sql-command.ts';
import { SqlCounters, usesCounters } from './sql-counters.ts';
import { classified, INPUT_CHARACTERS_MAX, type Step } from './sql-input.ts';
import { commit, tryOut } from './sql-transaction.ts';

const BEGIN = /^begin( deferred| immediate| exclusive)?( transaction)?$/;
const END = /^(commit|end|rollback)( transaction)?$/;
const SETS_FOREIGN_KEYS = /^pragma foreign_keys [=(]/;
/** These have no effect beyond their write. */
const NEEDS_REST = /^(savepoint |create temp(orary)? |create \w+ temp \.)/;
const OF_USER =
  "FROM sqlite_schema WHERE name NOT GLOB 'sqlite_*' AND name NOT GLOB '_bellwether_*'";
export const TABLES = `SELECT name ${OF_USER} AND type IN ('table', 'view') ORDER BY name`;
const SCHEMA = `SELECT sql || ';' ${OF_USER} AND tbl_name LIKE ? ORDER BY rowid`;

/** With its result, a short statement takes many times the memory of its text. */
const TRANSACTION_CHARACTERS_MAX = Math.max(
  INPUT_CHARACTERS_MAX,
  getHeapStatistics().heap_size_limit / 32,
);

interface SessionOptions {
  readonly databases: readonly string[];
  readonly json: boolean;
  readonly timeoutMs: number;
  /** False for the shell, whose input has no foreseeable end. */
  readonly isScript: boolean;
}

interface Transaction {
  readonly steps: Step[];
  readonly line: number;
  characters: number;
  /** True if it has no BEGIN, and takes in the rest of the script. */
  readonly isImplicit: boolean;
}

/** Runs the steps of a script or a shell, and prints their results. */
export class SqlSession {
  /** The line of the step that is running, or has failed. */
  line: number | undefined;
  hasExited = false;
  readonly #database: Queries;
  readonly #options: SessionOptions;
  readonly #counters = new SqlCounters();
  #transaction: Transaction | undefined;
  /** The pragma lasts for one write, so it precedes each. */
  #areKeysOff = false;
  #statements = 0;
  /** Set if the script begins with COMMIT, and so expects a migrator's transaction around it. */
  #isEnclosed = false;

  constructor(database: Queries, options: SessionOptions) {
    this.#database = database;
    this.#options = options;
  }

  get isInTransaction(): boolean {
    return this.#transaction !== undefined;
  }

  async run(steps: readonly Step[], signal?: AbortSignal): Promise<void> {
    for (const step of steps) {
      const database = this.#database.with({ signal });
      this.line = step.line;
      await (step.opening === '.' ? this.#command(step, database) : this.#sql(step, database));
      this.line = undefined;
    }
  }

  /** @throws UserError if a transaction is open */
  async end(): Promise<void> {
    if (this.#transaction === undefined) return;
    const { steps, line, isImplicit } = this.#transaction;
    this.line = line;
    if (isImplicit || this.#isEnclosed) return this.#commit(steps, this.#database);
    throw new UserError(
      'BEGIN has no COMMIT, so its statements were not executed. Is a semicolon missing?',
    );
  }

  async #sql(step: Step, database: Queries): Promise<void> {
    const { text: sql, opening, line } = step;
    const { isScript } = this.#options;
    const transaction = this.#transaction;
    const isFirst = this.#statements++ === 0;
    if (transaction !== undefined) {
      if (transaction.isImplicit || !END.test(opening)) return collect(transaction, step);
      this.#transaction = undefined;
      const { steps } = transaction;
      if (!opening.startsWith('rollback')) return this.#commit(steps, database);
      // In the shell, ROLLBACK also takes back a mistake, which should not hold up other writers.
      if (isScript || steps.some((it) => classified(it)?.isQuery)) {
        await this.#commit(steps, database, tryOut);
      }
    } else if (END.test(opening)) {
      this.#isEnclosed = isScript && isFirst && opening.startsWith('commit');
      if (!this.#isEnclosed) throw new UserError('no transaction is open: BEGIN is missing');
    } else if (BEGIN.test(opening)) {
      this.#transaction = { steps: [], line, characters: 0, isImplicit: false };
    } else if (SETS_FOREIGN_KEYS.test(opening)) {
      this.#areKeysOff = classify(sql).kind === 'foreignKeysOff';
    } else if (isScript && NEEDS_REST.test(opening)) {
      this.#beginImplicitly(step);
    } else if (this.#areKeysOff && !classify(sql).isQuery) {
      await this.#commit([step], database).catch((error: unknown) => {
        // In the middle of a table's rebuild, its children have no parents.
        if (!isScript || !isSqlError(error, 'SQLITE_CONSTRAINT_FOREIGNKEY')) throw error;
        this.#beginImplicitly(step);
      });
    } else if (usesCounters(step)) {
      const [result] = await this.#counters.around([step], (steps) =>
        database.executeBatch(steps.map(({ text }) => ({ sql: text }))),
      );
      await this.#printResult(result!, step);
    } else {
      await this.#printResult(await database.execute({ sql }), step);
    }
  }

  #beginImplicitly(step: Step): void {
    this.#transaction = { steps: [step], line: step.line, characters: 0, isImplicit: true };
  }

  async #commit(all: readonly Step[], database: Queries, send = commit): Promise<void> {
    const steps = withSavepoints(all);
    if (steps.length === 0) return;
    const { timeoutMs } = this.#options;
    try {
      const areKeysOff = this.#areKeysOff;
      const results = await this.#counters.around(steps, (sent) =>
        send(database, { steps: sent, areKeysOff, timeoutMs }),
      );
      const hasCounts = !areKeysOff || send !== commit;
      for (const [at, result] of results.entries())
        if (hasCounts || result.columns.length > 0) await this.#printResult(result, steps[at]!);
    } catch (error) {
      if (isSqlError(error)) this.line = steps[error.statementIndex ?? -1]?.line ?? this.line;
      throw error;
    }
  }

  async #command({ text }: Step, database: Queries): Promise<void> {
    const [, name, argument = ''] = /^(\S+?)(?:\s+(.*?))?;?$/s.exec(text)!;
    const column = async (sql: string, ...params: string[]): Promise<string[]> =>
      (await database.execute({ sql, params })).rows.map(([value]) => value as string);
    switch (name) {
      case '.tables':
        return this.#printList(await column(TABLES), nameForTerminal);
      case '.databases':
        return this.#printList(this.#options.databases, nameForTerminal);
      case '.schema': {
        const found = await column(SCHEMA, argument.replace(/^(["'])(.*)\1$/, '$2') || '%');
        if (found.length === 0 && argument !== '')
          throw new UserError(`no such table: ${argument}`);
        return this.#printList(found, (sql) =>
          forTerminal(Buffer.from(sql.replaceAll('\r\n', '\n'))),
        );
      }
      case '.help':
        return this.#printList(SHELL_HELP.split('\n'), String);
      case '.exit':
      case '.quit':
        return void (this.hasExited = true);
      default:
        throw new UserError(`unknown command ${name}: .help lists the commands`);
    }
  }

  #printList(items: readonly string[], textOf: (item: string) => string): Promise<void> {
    return print(this.#options.json ? [jsonForTerminal(items)] : items.map(textOf));
  }

  #printResult(result: ResultSet, { opening }: Step): Promise<void> {
    return print(this.#options.json ? [resultJson(result)] : resultText(result, opening));
  }
}

function collect(transaction: Transaction, step: Step): void {
  if (!transaction.isImplicit && BEGIN.test(step.opening)) {
    throw new UserError('a transaction is open: COMMIT is missing');
  }
  transaction.steps.push(step);
  transaction.characters += step.text.length;
  if (transaction.characters <= TRANSACTION_CHARACTERS_MAX) return;
  throw new UserError('the transaction is too large: split it, or load the file with --as-dump');
}

/** Turns the transactions within an implicit one into savepoints. */
function withSavepoints(steps: readonly Step[]): Step[] {
  const last = steps.findLast(({ opening }) => BEGIN.test(opening) || END.test(opening));
  if (last !== undefined && BEGIN.test(last.opening)) {
    throw new UserError(`the BEGIN in line ${last.line} has no COMMIT`);
  }
  return steps.map((step) => {
    const end = step.opening.startsWith('rollback') ? 'rollback to' : 'release';
    const verb = BEGIN.test(step.opening) ? 'savepoint' : END.test(step.opening) ? end : undefined;
    return verb === undefined ? step : { ...step, text: `${verb} "BEGIN"`, opening: `${verb} ` };
  });
}

/** Waits for the write, because the process exits without flushing a pipe. */
function print(lines: readonly string[]): Promise<void> {
  if (lines.length === 0) return Promise.resolve();
  return new Promise((resolve, reject) => {
    process.stdout.write(`${lines.join('\n')}\n`, (error?: NodeJS.ErrnoException | null) =>
      error && error.code !== 'EPIPE' ? reject(error) : resolve(),
    );
  });
}
