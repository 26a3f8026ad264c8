export interface JaasToken {
  /**
   * word: includes quoted strings, without their quotes. sign: one of `{ } = ;`, or an invalid
   * character.
   */
  readonly kind: 'word' | 'sign' | 'end';
  readonly text: string;
  /** From 1. */
  readonly line: number;
}

/**
 * Mirrors the StreamTokenizer of Java's JAAS parser: one slash starts a comment, and a quoted
 * string ends at the end of its line at the latest.
 */
const TOKEN =
  /\/\*[^]*?(?:\*\/|$)|\/.*|"((?:\\[^]|[^"\\\r\n])*)"?|([\w$.*\u00A0-\uFFFF-]+)|[^\0-\x20]/g;

const ESCAPE = /\\([0-3][0-7]{0,2}|[4-7][0-7]?|[^])/g;
const CONTROLS: Readonly<Record<string, string>> = {
  a: '\x07',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
};

export function jaasTokens(text: string): readonly JaasToken[] {
  const tokens: JaasToken[] = [];
  let line = 1;
  let at = 0;
  const advance = (to: number): void => {
    line += text.slice(at, to).split('\n').length - 1;
    at = to;
  };
  for (const match of text.matchAll(TOKEN)) {
    const [whole, inQuotes, word] = match;
    advance(match.index);
    if (whole.startsWith('/')) continue;
    const kind = inQuotes === undefined && word === undefined ? 'sign' : 'word';
    tokens.push({ kind, text: inQuotes === undefined ? whole : unescaped(inQuotes), line });
  }
  advance(text.length);
  return [...tokens, { kind: 'end', text: 'the end of the file', line }];
}

const unescaped = (text: string): string =>
  text.replace(ESCAPE, (_all, escape: string) =>
    /^[0-7]/.test(escape)
      ? String.fromCharCode(Number.parseInt(escape, 8))
      : (CONTROLS[escape] ?? escape),
  );
