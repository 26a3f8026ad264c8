/** Matches a caller's parameters with a statement's placeholders. */
import { types } from 'node:util';
import { kindOf } from '@bellwether/basics';
import { SqlError } from '../errors.ts';
import { SQL_LIMITS } from '../limits.ts';
import type { SqlArguments, SqlParameters, SqlValue } from '../types.ts';
import { keyAt, type Tokens } from './tokens.ts';

export interface Placeholders {
  readonly count: number;
  /** The names or numbers without their prefix, in the order of the values. Undefined for `?`. */
  readonly names: readonly string[] | undefined;
  /** Whether an array can supply them: they are `?`, or numbered like `?1` and `$1`. */
  readonly isPositional: boolean;
}

export const badArgument = (message: string): SqlError => new SqlError('SQL_BAD_ARGUMENT', message);

/** Replaces lone surrogates, as encoding in UTF-8 does. The drivers would differ. */
export const wellFormed = (text: string): string =>
  (text as string & { toWellFormed(): string }).toWellFormed();

/** Accepts only the forms that both drivers bind alike. */
export function placeholdersOf(tokens: Tokens): Placeholders {
  const texts: string[] = [];
  for (const [at, { type, text }] of tokens.entries()) {
    if (type !== 'variable') continue;
    // Some builds of SQLite read these as part of a Tcl variable's name.
    if (text[0] !== '?' && ['(', ':'].includes(keyAt(tokens, at + 1))) {
      throw new SqlError('SQLITE_ERROR', `near "${text}": syntax error`);
    }
    texts.push(text);
  }
  const placeholders = texts.every((text) => text === '?')
    ? { count: texts.length, names: undefined, isPositional: true }
    : namedPlaceholders([...new Set(texts)]);
  if (placeholders.count <= SQL_LIMITS.parametersMax) return placeholders;
  throw new SqlError(
    'SQL_TOO_LARGE',
    `a statement has ${placeholders.count} parameters, and the limit is ` +
      `${SQL_LIMITS.parametersMax}: split it into a batch`,
  );
}

function namedPlaceholders(texts: readonly string[]): Placeholders {
  const names = new Set(texts.map((text) => text.slice(1)));
  const count = names.size;
  const numbers = Array.from(texts, (_, at) => String(at + 1));
  const questions = texts.filter((text) => text[0] === '?').length;
  if (names.has('') || count < texts.length || (questions > 0 && questions < count)) {
    throw badArgument('the statement mixes forms of parameters: use only one of ?, ?1 and :name');
  }
  const unused = numbers.find((number) => !names.has(number));
  if (unused === undefined) return { count, names: numbers, isPositional: true };
  if (questions === 0) return { count, names: [...names], isPositional: false };
  throw badArgument(`the statement does not use ?${unused}: number its parameters from 1`);
}

/** The parameters of a call such as `run(sql, ...args)`. */
export function parametersOf(args: SqlArguments): SqlParameters {
  const [first] = args;
  const isWhole = args.length === 1 && (Array.isArray(first) || isRecord(first));
  return (isWhole ? first : args) as SqlParameters;
}

const isRecord = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && Object.prototype.toString.call(value) === '[object Object]';

/** Checks the parameters, and returns one value for each placeholder. */
export function valuesFor(placeholders: Placeholders, params: SqlParameters = []): SqlValue[] {
  const { count, names, isPositional } = placeholders;
  if (Array.isArray(params) && isPositional) {
    if (params.length !== count) {
      throw badArgument(`the statement has ${count} parameters, but the call has ${params.length}`);
    }
    const values = new Array<SqlValue>(count);
    for (let at = 0; at < count; at++) values[at] = checkedValue(params[at], at + 1);
    return values;
  }
  if (isRecord(params) && (names !== undefined || count === 0)) {
    return (names ?? []).map((name) => checkedValue(namedValue(params, name), name));
  }
  const expected = isPositional ? 'one value for each ?' : `an object with ${names!.join(', ')}`;
  throw badArgument(`the parameters are ${kindOf(params)}: pass ${expected}`);
}

/** Other drivers want the name with its prefix. */
function namedValue(params: Readonly<Record<string, unknown>>, name: string): unknown {
  const value = params[name];
  if (value !== undefined) return value;
  return ['$', ':', '@'].map((prefix) => params[prefix + name]).find((it) => it !== undefined);
}

function checkedValue(value: unknown, label: number | string): SqlValue {
  if (typeof value === 'number' && !Number.isNaN(value)) return value;
  if (typeof value === 'string') return wellFormed(value);
  if (value === null) return value;
  if (types.isUint8Array(value)) return copyOf(value);
  if (typeof value === 'boolean') return value ? 1n : 0n;
  if (typeof value === 'bigint' && BigInt.asIntN(64, value) === value) return value;
  throw badArgument(`parameter ${label} ${problemOf(value)}`);
}

/** The statement may run after the caller has reused its buffer. */
function copyOf(bytes: Uint8Array): Uint8Array {
  // node:sqlite binds an empty buffer that has no memory as NULL.
  const copy = Buffer.allocUnsafe(bytes.length + 1).subarray(0, -1);
  copy.set(bytes);
  return copy;
}

function problemOf(value: unknown): string {
  if (value === undefined) return 'is undefined: pass null for NULL';
  if (typeof value === 'number') return 'is NaN, which SQLite cannot store: pass null for NULL';
  if (typeof value === 'bigint') return 'does not fit into 64 bits: pass it as a string';
  if (types.isDate(value)) return 'is a Date: pass its toISOString() or getTime()';
  return `is ${kindOf(value)}: pass null, a number, bigint, boolean, string or Uint8Array`;
}

/** The arguments for a driver's statement. */
export function nativeArguments(
  { names }: Placeholders,
  values: readonly SqlValue[],
): readonly unknown[] {
  if (names === undefined) return values;
  const named = Object.create(null) as Record<string, SqlValue>;
  for (const [at, name] of names.entries()) named[name] = values[at]!;
  return [named];
}
