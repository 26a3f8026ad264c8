/*
 * An ORM's usual driver binds every number as REAL. Here a whole number is an INTEGER, so the same
 * statement may lose the fraction of a quotient.
 */
import { SqlCache } from '../sql/cache.ts';
import { keyAt, tokensOf } from '../sql/tokens.ts';

const SHOWN_CHARS = 200;

/** The positions of a statement's parameters beside a `/`. None if it may have a REAL of its own. */
const operands = new SqlCache((sql): number[] => {
  const tokens = [...tokensOf(sql)];
  const hasReal = tokens.some(
    ({ type, key, text }) => key === 'real' || (type === 'number' && text.includes('.')),
  );
  const isOperand = (at: number): boolean =>
    keyAt(tokens, at - 1) === '/' || keyAt(tokens, at + 1) === '/';
  const places = [...tokens.keys()].filter((at) => tokens[at]!.type === 'variable');
  return hasReal ? [] : [...places.keys()].filter((number) => isOperand(places[number]!));
});

let hasWarned = false;

/** Warns once in a process. */
export function warnOfIntegerDivision(sql: string, params: readonly unknown[]): void {
  if (hasWarned || !sql.includes('/') || !params.some(Number.isSafeInteger)) return;
  if (!operands.get(sql).some((at) => Number.isSafeInteger(params[at]))) return;
  hasWarned = true;
  process.emitWarning(
    'a whole number is bound as an INTEGER, so 45 / ? with 60 is 0, and not 0.75 as with ' +
      'better-sqlite3. Write CAST(? AS REAL) to keep the fraction, or CAST(? AS INTEGER) to drop ' +
      `it, in: ${JSON.stringify(sql.slice(0, SHOWN_CHARS))}`,
    'DatabaseWarning',
  );
}
