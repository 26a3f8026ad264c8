/*
 * A statement of a transaction may have more parameters than fit a log entry. Its largest values
 * then travel in pieces, as TEMP tables from which it selects them.
 * Creating and dropping a table leaves `changes()` and `last_insert_rowid()` as they are.
 */
import { PUT_STATEMENT } from '@bellwether/cluster/internal';
import { ParametersTooLarge } from '../errors.ts';
import { SQL_LIMITS } from '../limits.ts';
import { type Classified, classify } from '../sql/classify.ts';
import { parametersOf, valuesFor } from '../sql/parameters.ts';
import type { Step } from '../sql/rehearsal.ts';
import { tokensOf } from '../sql/tokens.ts';
import type { RunStatement } from '../sql/transaction.ts';
import type { ResultSet, SqlValue } from '../types.ts';
import { fitsEntry } from './draft.ts';

/** The parameters of one statement may have this much, beside the longest text and their tags. */
const ROOM_BYTES = SQL_LIMITS.commandBytesMax - 1.5 * SQL_LIMITS.statementBytesMax;
const COLUMNS_MAX = 500;

type Piece = string | Uint8Array;

/** For an interactive transaction. Each table is a call of its own, as a script's calls are limited. */
export function runWithLargeValues(
  steps: readonly Step[],
  run: (steps: readonly Step[]) => Promise<ResultSet[]>,
): Promise<ResultSet[]> {
  // A put is no real statement: the outbox writes its items one by one.
  const isWhole = steps[0]?.sql === PUT_STATEMENT || steps.every(fitsEntry);
  return isWhole ? run(steps) : runInPieces(steps, run);
}

async function runInPieces(
  ...[steps, run]: Parameters<typeof runWithLargeValues>
): Promise<ResultSet[]> {
  const tables = new PieceTables();
  const shortened = steps.map((step) =>
    fitsEntry(step) ? step : { ...step, ...shorten(classify(step.sql), step.values, tables) },
  );
  try {
    for (const creation of tables.creations) await run([{ ...creation, mode: 'write' }]);
    return await run(shortened);
  } finally {
    for (const sql of tables.drops) await run([{ sql, values: [], mode: 'write' }]);
  }
}

/** For a function of the `transactions` option. */
export function statementsWithLargeValues(run: RunStatement): RunStatement {
  return (mode, sql, args) => {
    try {
      return run(mode, sql, args);
    } catch (error) {
      if (!(error instanceof ParametersTooLarge)) throw error;
    }
    const statement = classify(sql);
    const tables = new PieceTables();
    const shortened = shorten(
      statement,
      valuesFor(statement.placeholders, parametersOf(args)),
      tables,
    );
    try {
      for (const creation of tables.creations) run('execute', creation.sql, [creation.values]);
      return run(mode, shortened.sql, [shortened.values]);
    } finally {
      for (const drop of tables.drops) run('execute', drop, []);
    }
  };
}

/** Replaces the placeholders of the largest values by expressions, and all others by `?`. */
function shorten({ sql, placeholders }: Classified, all: readonly SqlValue[], tables: PieceTables) {
  const uses = [...tokensOf(sql)]
    .filter(({ type }) => type === 'variable')
    .map((token, at) => {
      const value = all[placeholders.names?.indexOf(token.text.slice(1)) ?? at]!;
      return { token, value, bytes: bytesOf(value), text: '?' };
    });
  let left = uses.reduce((sum, { bytes }) => sum + bytes, 0);
  for (const use of uses.toSorted((a, b) => b.bytes - a.bytes)) {
    if (left <= ROOM_BYTES) break;
    use.text = tables.add(use.value as Piece);
    left -= use.bytes;
  }
  let [shortened, end] = ['', 0];
  for (const { token, text } of uses) {
    shortened += sql.slice(end, token.start) + text;
    end = token.start + token.text.length;
  }
  const values = uses.filter(({ text }) => text === '?').map(({ value }) => value);
  return { sql: shortened + sql.slice(end), values };
}

/** Each table has one row, which fits a log entry. */
class PieceTables {
  readonly #rows: Piece[][] = [];
  #roomBytes = 0;

  get creations(): { sql: string; values: Piece[] }[] {
    return this.#rows.map((values, at) => {
      const columns = values.map((_, column) => `? AS c${column}`).join();
      return { sql: `CREATE TEMP TABLE ${nameOf(at)} AS SELECT ${columns}`, values };
    });
  }

  get drops(): string[] {
    return this.#rows.map((_, at) => `DROP TABLE IF EXISTS temp.${nameOf(at)}`);
  }

  /** Returns an expression with this value, which like a parameter has no affinity. */
  add(value: Piece): string {
    const selects = piecesOf(value).map((piece) => this.#select(piece));
    if (selects.length === 1) return `(+${selects[0]!})`;
    if (typeof value === 'string') return `(${selects.join('||')})`;
    // Concatenation makes text, which a database in UTF-16 would convert.
    return `unhex(${selects.map((it) => `hex(${it})`).join('||')})`;
  }

  #select(piece: Piece): string {
    const bytes = bytesOf(piece);
    if (bytes > this.#roomBytes || this.#rows.at(-1)!.length === COLUMNS_MAX) {
      this.#rows.push([]);
      this.#roomBytes = ROOM_BYTES;
    }
    this.#roomBytes -= bytes;
    return `(SELECT c${this.#rows.at(-1)!.push(piece) - 1} FROM ${nameOf(this.#rows.length - 1)})`;
  }
}

function piecesOf(value: Piece): Piece[] {
  if (bytesOf(value) <= ROOM_BYTES) return [value];
  const bytes = typeof value === 'string' ? Buffer.from(value) : value;
  const pieces: Piece[] = [];
  for (let start = 0, end = 0; start < bytes.length; start = end) {
    end = Math.min(start + ROOM_BYTES, bytes.length);
    if (typeof value !== 'string') pieces.push(bytes.subarray(start, end));
    else {
      while (isContinuation(bytes[end] ?? 0)) end--;
      pieces.push((bytes as Buffer).toString('utf8', start, end));
    }
  }
  return pieces;
}

const isContinuation = (byteOfUtf8: number): boolean => (byteOfUtf8 & 0xc0) === 0x80;

const nameOf = (table: number): string => `"pieces ${table}"`;

function bytesOf(value: SqlValue): number {
  if (typeof value === 'string') return Buffer.byteLength(value);
  return typeof value === 'object' && value !== null ? value.length : 0;
}
