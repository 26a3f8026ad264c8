/*
 * Prisma's built-in driver stored milliseconds, and its adapters store text. SQLite sorts all
 * numbers before all text, so the wrong format makes every comparison of dates wrong. Any replica or
 * script may load other rows at any time, so the rows are sampled for each statement with a date.
 */
import { realTime } from '@bellwether/basics';
import { SqlCache } from '../sql/cache.ts';
import { classify } from '../sql/classify.ts';
import { fold, keyAt, nameOf, tokensOf } from '../sql/tokens.ts';
import { quoteName } from '../sql/values.ts';
import type { ResultSet } from '../types.ts';
import { type Executor, refusal } from './common.ts';
import { formatOf, isMixed, type Sample, Tables } from './prisma-date-samples.ts';
import type { TimestampFormat } from './prisma-values.ts';

interface Choice {
  readonly format: TimestampFormat;
  /** Set for a write that selects rows by a column which has no dates yet. */
  readonly isGuess: boolean;
}

/** The calls of one statement in one turn share a sample, which starts after all of them. */
interface Turn {
  readonly ended: Promise<void>;
  readonly choice: Promise<Choice>;
}

interface Statement {
  readonly isQuery: boolean;
  readonly tables: Tables;
  /** The names on the left of a range condition. */
  readonly compared: readonly string[];
  readonly turns: Map<Executor, Turn>;
  /** The format of its latest run, and whether that came from its own tables. */
  latest?: { readonly format: TimestampFormat; readonly isOwn: boolean };
}

function describe(sql: string): Statement {
  const tokens = [...tokensOf(sql)];
  const names = tokens.map((token) => fold(nameOf(token)));
  const compared = names.filter((_, at) => ['<', '>', 'between'].includes(keyAt(tokens, at + 1)));
  const { isQuery } = classify(sql);
  return { isQuery, tables: new Tables(new Set(names)), compared, turns: new Map() };
}

export class DateFormats {
  readonly #all = new Tables(undefined);
  readonly #statements = new SqlCache(describe);
  readonly #reported = new Set<string>();
  #previous: TimestampFormat | undefined;

  /** @throws SqlError SQL_REFUSED if the write would select the wrong rows in either format */
  chooseForWrite(executor: Executor, sql: string): Promise<Choice> {
    return this.#turnOf(executor, this.#statements.get(sql)).choice;
  }

  /** Runs a query in the same round trip as its sample, and again if the format has changed. */
  async query(
    executor: Executor,
    sql: string,
    runWith: (format: TimestampFormat) => Promise<ResultSet>,
  ): Promise<ResultSet> {
    const statement = this.#statements.get(sql);
    const { ended, choice } = this.#turnOf(executor, statement);
    const expected = statement.latest?.format;
    const [{ format }, result] = await Promise.all([
      choice,
      expected && ended.then(() => runWith(expected)),
    ]);
    return result !== undefined && format === expected ? result : runWith(format);
  }

  #turnOf(executor: Executor, statement: Statement): Turn {
    const planned = statement.turns.get(executor);
    if (planned !== undefined) return planned;
    const ended = new Promise<void>((resolve) => realTime.setImmediate(resolve));
    const choice = ended.then(() => {
      statement.turns.delete(executor);
      return this.#choose(executor, statement);
    });
    statement.turns.set(executor, { ended, choice });
    return { ended, choice };
  }

  /** Follows the columns that the statement compares, or else its tables, or else all tables. */
  async #choose(executor: Executor, statement: Statement): Promise<Choice> {
    const { isQuery, tables, compared, latest } = statement;
    const confirmed = (isQuery || compared.length === 0) && (await tables.confirm(executor));
    if (confirmed) return { format: confirmed, isGuess: false };
    const [named, ofOthers] = await Promise.all([
      tables.sample(executor),
      latest?.isOwn === true ? undefined : this.#all.confirm(executor),
    ]);
    const deciding = named.filter(({ name }) => compared.includes(fold(name)));
    const selectsForWrite = deciding.length > 0 && !isQuery;
    if (selectsForWrite && isMixed(deciding)) {
      throw refusal(`the write would change the wrong rows, because ${mixture(deciding)}`);
    }
    const own = formatOf(deciding) ?? formatOf(named);
    const isAsBefore = this.#previous !== undefined && (own ?? ofOthers) === this.#previous;
    const samples = isAsBefore ? named : await this.#all.sample(executor);
    if (isMixed(samples)) this.#report(mixture(samples));
    this.#previous = own ?? ofOthers ?? formatOf(samples) ?? this.#previous;
    const format = this.#previous ?? 'iso8601';
    statement.latest = { format, isOwn: own !== undefined };
    return { format, isGuess: selectsForWrite && formatOf(deciding) === undefined };
  }

  #report(text: string): void {
    if (this.#reported.has(text) || this.#reported.size >= REPORTS_MAX) return;
    this.#reported.add(text);
    process.emitWarning(text, 'DatabaseWarning');
  }
}

const REPORTS_MAX = 10;

function mixture(samples: readonly Sample[]): string {
  const first = (kind: 'numbers' | 'texts') => samples.find((sample) => sample[kind] > 0)!;
  const [[table, column], ofText] = [first('numbers'), first('texts')].map((it) =>
    [it.table, it.name].map(quoteName),
  ) as [string[], string[]];
  return (
    `the database has dates both as numbers (in ${table}.${column}) and as text (in ` +
    `${ofText.join('.')}), which do not compare correctly. Convert each such column: ` +
    `UPDATE ${table} SET ${column} = strftime('%Y-%m-%dT%H:%M:%f+00:00', ${column} / 1000.0, ` +
    `'unixepoch') WHERE typeof(${column}) = 'integer'`
  );
}
