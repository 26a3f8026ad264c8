/** Replaces SQLite's clock and random numbers with those of the command. */
import { type Cipheriv, createCipheriv, createHash } from 'node:crypto';
import { SqlError } from '../errors.ts';
import { SQL_LIMITS } from '../limits.ts';
import type { SqlValue } from '../types.ts';
import { SqlCache } from './cache.ts';
import { type Connection, openConnection } from './connection.ts';
import { shortcutOf } from './dates/shortcuts.ts';
import type { NativeStatement } from './driver.ts';
import { translate } from './failures.ts';
import {
  checkTimeModifier,
  DATE_FUNCTIONS,
  LOCAL_FUNCTIONS,
  localFunctionRefused,
} from './refusals.ts';
import { fold } from './tokens.ts';
import { INTEGER_MAX, untilNul } from './values.ts';

/** Everything besides the database that a command's result may depend on. */
export interface Inputs {
  readonly index: number;
  readonly timeMs: number;
  readonly seed: Uint8Array;
}

const VOLATILE = { deterministic: false, varargs: false };
/** SQLite allows only such functions in indexes and generated columns. */
const PURE = { deterministic: true, varargs: true };

/** A call of the cipher costs as much as this many of its bytes. */
const KEY_STREAM_BYTES = 2048;
const FIRST_LETTER = 'A'.charCodeAt(0);
const NO_BYTES = Buffer.alloc(0);

const AGGREGATES = /^(?:median|percentile)/;

/** Evaluates built-in functions, which the writer's connection can no longer reach. */
let builtIns: SqlCache<NativeStatement> | undefined;

function evaluate(expression: string, args: readonly SqlValue[]): SqlValue {
  if (builtIns === undefined) {
    const connection = openConnection(':memory:');
    builtIns = new SqlCache((text) => connection.prepare(`SELECT ${text}`).native);
  }
  try {
    return builtIns.get(expression).get(...args)![0] as SqlValue;
  } catch (error) {
    throw translate(error);
  }
}

const call = (name: string, args: readonly SqlValue[]): SqlValue =>
  evaluate(`${name}(${args.map(() => '?').join()})`, args);

interface Clock {
  readonly timeMs: number;
  /** Set while a query runs that no other replica repeats. */
  readonly isLocal: boolean;
  /** Set while a statement computes an index or a constraint for existing rows. */
  readonly isClockRefused?: boolean;
}

/** Makes the date and time functions read `clock`. */
export function defineClock(connection: Connection, clock: Clock): void {
  let last = { timeMs: NaN, text: '' };
  const now = (): string => {
    const { timeMs } = clock;
    if (timeMs !== last.timeMs)
      last = { timeMs, text: new Date(timeMs).toISOString().replace('T', ' ') };
    return last.text;
  };
  connection.define('current_date', VOLATILE, () => now().slice(0, 10));
  connection.define('current_time', VOLATILE, () => now().slice(11, 19));
  connection.define('current_timestamp', VOLATILE, () => now().slice(0, 19));
  for (const name of DATE_FUNCTIONS) {
    const allowedNow = (): string => {
      if (clock.isClockRefused === true) throw clockRefused(name);
      return now();
    };
    const shortcut = shortcutOf(name);
    connection.define(name, PURE, (...args) => {
      const result = shortcut(args, clock.isClockRefused === true ? NaN : Math.trunc(clock.timeMs));
      if (result !== undefined) return result;
      return call(name, (clock.isLocal ? replaceNow : withTime)(name, args, allowedNow));
    });
  }
}

export class DeterministicFunctions implements Clock {
  isClockRefused = false;
  isLocal = false;
  #inputs: Inputs = { index: 0, timeMs: 0, seed: new Uint8Array(0) };
  #generator: Cipheriv | undefined;
  /** The generator's latest output, and how much of it has been used. */
  #stream: Buffer = NO_BYTES;
  #usedBytes = 0;

  constructor(connection: Connection) {
    connection.define('random', VOLATILE, () => this.#random());
    connection.define('randomblob', VOLATILE, (length) => this.#randomBlob(length));
    defineClock(connection, this);
    // A view or trigger of an imported file has not passed the checks of a statement's text.
    for (const name of LOCAL_FUNCTIONS) {
      // The executor calls it; an import refuses a file that does.
      if (name === 'total_changes') continue;
      connection.define(name, PURE, (...args) => {
        if (this.isLocal && !AGGREGATES.test(name)) return call(name, args);
        throw localFunctionRefused(name);
      });
    }
  }

  startCommand(inputs: Inputs): void {
    this.#inputs = inputs;
    this.#generator = undefined;
    this.#stream = NO_BYTES;
    this.#usedBytes = 0;
  }

  /** A transaction's queries are not logged, so each step has random numbers of its own. */
  startStep(number: number): void {
    this.startCommand({ index: number, seed: this.#inputs.seed, timeMs: this.timeMs });
  }

  get timeMs(): number {
    return this.#inputs.timeMs;
  }

  /** Like SQLite's, it never returns the one integer on which abs() fails. */
  #random(): bigint {
    const start = this.#take(8);
    const value = this.#stream.readBigInt64LE(start);
    return value < -INTEGER_MAX ? 0n : value;
  }

  #randomBlob(length: SqlValue): Buffer {
    const integer = typeof length === 'bigint' ? length : evaluate('CAST(? AS INTEGER)', [length]);
    const bytes = Math.max(1, Number(integer));
    if (bytes <= SQL_LIMITS.randomBlobBytesMax) {
      const start = this.#take(bytes);
      return this.#stream.subarray(start, start + bytes);
    }
    throw new SqlError(
      'SQL_TOO_LARGE',
      `randomblob(${bytes}) exceeds the limit of ${SQL_LIMITS.randomBlobBytesMax} bytes`,
    );
  }

  /** Returns the position of the next `length` random bytes in `#stream`, which it may replace. */
  #take(length: number): number {
    if (this.#usedBytes + length > this.#stream.length) {
      const more = this.#generate(Math.max(length, KEY_STREAM_BYTES));
      this.#stream = Buffer.concat([this.#stream.subarray(this.#usedBytes), more]);
      this.#usedBytes = 0;
    }
    return (this.#usedBytes += length) - length;
  }

  /** The key stream of AES-256-CTR, because programs make session tokens with these functions. */
  #generate(length: number): Buffer {
    if (this.#generator === undefined) {
      const { seed, index } = this.#inputs;
      const key = createHash('sha256').update(seed).update(String(index)).digest();
      this.#generator = createCipheriv('aes-256-ctr', key, Buffer.alloc(16));
    }
    return this.#generator.update(Buffer.alloc(length));
  }
}

/** Like `replaceNow`, for a write. */
export function withTime(name: string, args: readonly SqlValue[], now: () => string): SqlValue[] {
  const modifiers = name === 'timediff' ? [] : args.slice(name === 'strftime' ? 2 : 1);
  for (const modifier of modifiers) checkTimeModifier(wordOf(modifier));
  return replaceNow(name, args, now);
}

/** Returns a date function's arguments, with `now()` wherever SQLite would read its clock. */
function replaceNow(name: string, args: readonly SqlValue[], now: () => string): SqlValue[] {
  if (name === 'timediff') return args.map((arg) => (readsClock(wordOf(arg)) ? now() : arg));
  const timeAt = name === 'strftime' ? 1 : 0;
  if (args.length === timeAt) return [...args, now()];
  const time = wordOf(args[timeAt] ?? null);
  if (!readsClock(time)) return [...args];
  return [...args.with(timeAt, now()), ...(time === 'now' ? [] : ['subsec'])];
}

const readsClock = (word: string): boolean =>
  word === 'now' || word === 'subsec' || word === 'subsecond';

/** SQLite reads a blob argument as text. Dates and numbers are not words. */
function wordOf(value: SqlValue): string {
  if (typeof value === 'string' && value.charCodeAt(0) < FIRST_LETTER) return '';
  const text = value instanceof Uint8Array ? Buffer.from(value).toString() : value;
  return typeof text === 'string' ? fold(untilNul(text)) : '';
}

/** SQLite has the same rule: such a value would differ when it is computed again. */
export function clockRefused(name: string): SqlError {
  return new SqlError(
    'SQLITE_ERROR',
    `non-deterministic use of ${name}() in an index, a CHECK constraint or a generated column`,
  );
}
