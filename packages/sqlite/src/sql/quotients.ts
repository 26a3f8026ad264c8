/** Finds the divisions whose result depends on whether a parameter is bound as an INTEGER. */
import { placeholdersOf } from './parameters.ts';
import { closingOf, fold, keyAt, nameOf, type Tokens, tokensOf } from './tokens.ts';

/** It is an integer division if all of these are integers. */
export interface Quotient {
  /** Positions among the statement's values. */
  readonly parameters: readonly number[];
  /** In lower case. */
  readonly columns: readonly string[];
}

interface Factor extends Quotient {
  /** The position of the token that follows it. */
  readonly end: number;
}

const FACTORS_MAX = 16;
const KEEPS_TYPE = ['sum', 'min', 'max', 'abs'];

/** Only products such as `a * 100 / ?` with simple factors. The type of others is not known. */
export function quotientsIn(sql: string): Quotient[] {
  const tokens = [...tokensOf(sql)];
  const { names } = placeholdersOf(tokens);
  const positions = new Map<number, number>();
  const aliases = new Set<string>();
  for (const [at, token] of tokens.entries()) {
    if (token.type === 'variable')
      positions.set(at, names?.indexOf(token.text.slice(1)) ?? positions.size);
    else if (keyAt(tokens, at - 1) === 'as') aliases.add(fold(nameOf(token)));
  }
  const found: Quotient[] = [];
  for (let start = 0; start < tokens.length; start++) {
    if (['*', '/', '%', '.'].includes(keyAt(tokens, start - 1))) continue;
    const factors: Factor[] = [];
    let operator = '*';
    for (let at = start; operator === '*' || operator === '/';) {
      const factor = factorAt(tokens, at, positions);
      if (factor === undefined || factor.columns.some((name) => aliases.has(name))) break;
      if (factors.push(factor) > FACTORS_MAX) break;
      const parameters = factors.flatMap((it) => it.parameters);
      if (operator === '/' && parameters.length > 0) {
        found.push({ parameters, columns: factors.flatMap((it) => it.columns) });
        break;
      }
      operator = keyAt(tokens, factor.end);
      at = factor.end + 1;
    }
  }
  return found;
}

function factorAt(
  tokens: Tokens,
  at: number,
  positions: ReadonlyMap<number, number>,
): Factor | undefined {
  const token = tokens[at];
  const integer = { parameters: [], columns: [], end: at + 1 };
  if (token?.type === 'variable') return { ...integer, parameters: [positions.get(at)!] };
  if (token?.type === 'number') return /^\d+$/.test(token.text) ? integer : undefined;
  if (token?.type !== 'word' && token?.type !== 'quoted') return undefined;
  const next = keyAt(tokens, at + 1);
  if (next === '.') {
    const isColumn = tokens[at + 2]?.type !== 'number' && keyAt(tokens, at + 3) !== '.';
    return isColumn ? factorAt(tokens, at + 2, positions) : undefined;
  }
  if (next !== '(') return { ...integer, columns: [fold(nameOf(token))] };
  if (token.key === 'count') return { ...integer, end: closingOf(tokens, at + 1) + 1 };
  if (!KEEPS_TYPE.includes(token.key) || keyAt(tokens, at + 3) === '(') return undefined;
  const inner = factorAt(tokens, at + 2, positions);
  return inner && keyAt(tokens, inner.end) === ')' ? { ...inner, end: inner.end + 1 } : undefined;
}
