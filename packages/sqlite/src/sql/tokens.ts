/** Splits SQL into tokens and statements at the same places as SQLite does. */
import { SqlError } from '../errors.ts';
import { SQL_LIMITS } from '../limits.ts';

export interface Token {
  readonly type: 'word' | 'quoted' | 'string' | 'number' | 'variable' | 'symbol';
  readonly text: string;
  /** A word in lower case, or a symbol. Empty for other tokens, which are never keywords. */
  readonly key: string;
  readonly start: number;
}

export type Tokens = readonly Token[];

/** SQLite also skips a byte order mark. */
const SPACE = /[ \t\n\f\r\uFEFF]/;
const NAME = /[\w$\u0080-\uFFFF]*/y;
const NUMBER = /[\w.]*/y;
const DIGITS = /\d*/y;

/** Converts a name to lower case as SQLite does, which is only for ASCII letters. */
export function fold(name: string): string {
  return /[\u0080-\uFFFF]/.test(name)
    ? name.replace(/[A-Z]+/g, (letters) => letters.toLowerCase())
    : name.toLowerCase();
}

/** The identifier that a token spells. Where SQLite expects a name, it also accepts a string. */
export function nameOf(token: Token | undefined): string {
  if (token?.type === 'word') return token.text;
  if (token?.type !== 'quoted' && token?.type !== 'string') return '';
  const quote = token.text[0]!;
  const inner = token.text.slice(1, -1);
  return quote === '[' ? inner : inner.replaceAll(quote + quote, quote);
}

export const keyAt = (tokens: Tokens, at: number): string => tokens[at]?.key ?? '';

export const hasWord = (tokens: Tokens, key: string): boolean =>
  tokens.some((token) => token.key === key);

/** The position of the parenthesis that closes the one at `open`, or the end. */
export function closingOf(tokens: Tokens, open: number): number {
  let depth = 0;
  for (let at = open; at < tokens.length; at++) {
    const { key } = tokens[at]!;
    if (key === '(') depth++;
    else if (key === ')' && --depth === 0) return at;
  }
  return tokens.length;
}

/** The source of some tokens, with the comments between them. */
export function sourceOf(sql: string, tokens: Tokens): string {
  const last = tokens.at(-1);
  return last === undefined ? '' : sql.slice(tokens[0]!.start, last.start + last.text.length);
}

export const endOf = ({ start, text }: Token): number => start + text.length;

export type Insertion = readonly [offset: number, text: string];

/** Those with the same offset keep their order. */
export function withInsertions(sql: string, insertions: readonly Insertion[]): string {
  let from = 0;
  const parts = insertions
    .toSorted(([a], [b]) => a - b)
    .map(([offset, text]) => sql.slice(from, (from = offset)) + text);
  return parts.join('') + sql.slice(from);
}

/** Yields the tokens, without white space and comments. SQLite reports the malformed ones. */
export function* tokensOf(sql: string): Generator<Token> {
  for (let start = skipSpace(sql, 0); start < sql.length;) {
    const [type, end] = scan(sql, start);
    const text = sql.slice(start, end);
    yield { type, text, key: type === 'word' ? fold(text) : type === 'symbol' ? text : '', start };
    start = skipSpace(sql, end);
  }
}

/** Replaces the tokens for which `replacementOf` returns a text. */
export function replaceTokens(
  sql: string,
  replacementOf: (token: Token, previous: Token | undefined) => string | undefined,
): string {
  const parts: string[] = [];
  let previous: Token | undefined;
  let from = 0;
  for (const token of tokensOf(sql)) {
    const text = replacementOf(token, previous);
    previous = token;
    if (text === undefined) continue;
    parts.push(sql.slice(from, token.start), text);
    from = token.start + token.text.length;
  }
  return parts.join('') + sql.slice(from);
}

function skipSpace(sql: string, at: number): number {
  for (;;) {
    if (SPACE.test(sql[at] ?? '')) at++;
    else if (sql.startsWith('--', at)) at = after(sql, '\n', at + 2);
    else if (sql.startsWith('/*', at)) at = after(sql, '*/', at + 2);
    else return at;
  }
}

function scan(sql: string, start: number): [Token['type'], number] {
  const first = sql[start]!;
  if (first === "'") return ['string', afterQuoted(sql, start)];
  if (first === '"' || first === '`') return ['quoted', afterQuoted(sql, start)];
  if (first === '[') return ['quoted', after(sql, ']', start)];
  if (first === '?') return ['variable', afterMatch(sql, DIGITS, start + 1)];
  if (first >= '0' && first <= '9') return ['number', afterMatch(sql, NUMBER, start)];
  const end = afterMatch(sql, NAME, ':@$#'.includes(first) ? start + 1 : start);
  if (':@$#'.includes(first)) return [end > start + 1 ? 'variable' : 'symbol', end];
  return end > start ? ['word', end] : ['symbol', start + 1];
}

function after(sql: string, terminator: string, from: number): number {
  const at = sql.indexOf(terminator, from);
  return at < 0 ? sql.length : at + terminator.length;
}

function afterMatch(sql: string, pattern: RegExp, from: number): number {
  pattern.lastIndex = from;
  pattern.test(sql);
  return pattern.lastIndex;
}

function afterQuoted(sql: string, start: number): number {
  const quote = sql[start]!;
  let end = after(sql, quote, start + 1);
  while (sql[end] === quote) end = after(sql, quote, end + 1);
  return end;
}

/** Yields the tokens of each statement, without the final semicolon. */
export function* statementsOf(sql: string): Generator<Tokens> {
  let tokens: Token[] = [];
  for (const token of tokensOf(sql)) {
    if (token.key !== ';' || isInsideTrigger(tokens)) {
      tokens.push(token);
      if (token.start - tokens[0]!.start > SQL_LIMITS.statementBytesMax) throw statementTooLarge();
    } else if (tokens.length > 0) {
      yield tokens;
      tokens = [];
    }
  }
  if (tokens.length > 0) yield tokens;
}

/** A trigger's body ends with "; END". The END of a CASE never follows a semicolon. */
export function isInsideTrigger(tokens: Tokens): boolean {
  const opening = tokens.slice(0, 6).map(({ key }) => key);
  if (!/^(?:explain (?:query plan )?)?create (?:temp\w* )?trigger /.test(opening.join(' '))) {
    return false;
  }
  return tokens.at(-1)!.key !== 'end' || tokens.at(-2)!.key !== ';';
}

export function statementTooLarge(): SqlError {
  return new SqlError(
    'SQL_TOO_LARGE',
    `a statement is longer than ${SQL_LIMITS.statementBytesMax} bytes: ` +
      'pass large values as parameters, or split it',
  );
}

/** The same text for SQL that differs only in white space, comments and line endings. */
export function canonicalText(sql: string): string {
  const texts: string[] = [];
  for (const { text } of tokensOf(sql)) texts.push(text.replaceAll('\r\n', '\n'));
  return texts.join(' ');
}
