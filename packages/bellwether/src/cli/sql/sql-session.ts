import { isSqlError, type Queries, type ResultSet } from '@bellwether/sqlite';
import { classify } from '@bellwether/sqlite/internal';
import { UserError } from '../../common/user-error.ts';
import { forTerminal, jsonForTerminal, nameForTerminal } from '../keys/text.ts';
import { resultJson, resultText } from './result-text.ts';
import { SHELL_HELP } from './sql-command.ts';
import { INPUT_CHARACTERS_MAX, type Step } from './sql-input.ts';

const BEGIN = /^begin( deferred| immediate| exclusive)?( transaction)?$/;
const END = /^(commit|end|rollback)( transaction)?$/;
const SETS_FOREIGN_KEYS = /^pragma foreign_keys [=(]/;
const OF_USER =
  "FROM sqlite_schema WHERE name NOT GLOB 'sqlite_*' AND name NOT GLOB '_bellwether_*'";
const TABLES = `SELECT name ${OF_USER} AND type IN ('table', 'view') ORDER BY name`;
const SCHEMA = `SELECT sql || ';' ${OF_USER} AND tbl_name LIKE ? ORDER BY rowid`;

interface SessionOptions {
  readonly databases: readonly string[];
  readonly json: boolean;
}

/** Runs the steps of a script or a shell, and prints their results. */
export class SqlSession {
  /** The line of the step that is running, or has failed. */
  line: number | undefined;
  hasExited = false;
  readonly #database: Queries;
  readonly #options: SessionOptions;
  #transaction: { readonly steps: Step[]; readonly line: number; characters: number } | undefined;
  /** The pragma that has turned foreign keys off. It lasts for one write, so it precedes each. */
  #keysOff: Step | undefined;

  constructor(database: Queries, options: SessionOptions) {
    this.#database = database;
    this.#options = options;
    // A reader such as `head` may leave early, which must not end a script between its writes.
    process.stdout.on('error', () => undefined);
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
  end(): void {
    if (this.#transaction === undefined) return;
    this.line = this.#transaction.line;
    throw new UserError(
      'BEGIN has no COMMIT, so its statements were not executed. Is a semicolon missing?',
    );
  }

  async #sql(step: Step, database: Queries): Promise<void> {
    const { text: sql, opening } = step;
    const transaction = this.#transaction;
    if (END.test(opening)) {
      if (transaction === undefined)
        throw new UserError('no transaction is open: BEGIN is missing');
      this.#transaction = undefined;
      if (!opening.startsWith('rollback')) await this.#commit(transaction.steps, database);
    } else if (transaction !== undefined) {
      transaction.steps.push(step);
      transaction.characters += sql.length;
      if (transaction.characters > INPUT_CHARACTERS_MAX)
        throw new UserError('the transaction is too large: split it');
    } else if (BEGIN.test(opening)) {
      this.#transaction = { steps: [], line: step.line, characters: 0 };
    } else if (SETS_FOREIGN_KEYS.test(opening)) {
      this.#keysOff = classify(sql).kind === 'foreignKeysOff' ? step : undefined;
    } else if (this.#keysOff !== undefined && !classify(sql).isQuery) {
      await this.#commit([step], database);
    } else {
      await this.#printResult(await database.execute({ sql }), step);
    }
  }

  async #commit(steps: readonly Step[], database: Queries): Promise<void> {
    if (steps.length === 0) return;
    const all = this.#keysOff === undefined ? steps : [this.#keysOff, ...steps];
    try {
      if (all !== steps) return await database.exec(all.map(({ text }) => text).join(';\n'));
      const results = await database.executeBatch(steps.map(({ text }) => ({ sql: text })));
      for (const [at, result] of results.entries()) await this.#printResult(result, steps[at]!);
    } catch (error) {
      if (isSqlError(error)) this.line = all[error.statementIndex ?? -1]?.line ?? this.line;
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

/** Waits for the write, because the process exits without flushing a pipe. */
function print(lines: readonly string[]): Promise<void> {
  if (lines.length === 0) return Promise.resolve();
  return new Promise((resolve, reject) => {
    process.stdout.write(`${lines.join('\n')}\n`, (error?: NodeJS.ErrnoException | null) =>
      error && error.code !== 'EPIPE' ? reject(error) : resolve(),
    );
  });
}
