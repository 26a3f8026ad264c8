export interface JaasToken {
  /** word: also a text in quotes, without them. sign: one of `{ } = ;`, or what does not belong here. */
  readonly kind: 'word' | 'sign' | 'end';
  readonly text: string;
  /** From 1. */
  readonly line: number;
}

/**
 * What Java's login configuration is made of, as its StreamTokenizer is set up: one slash is enough for
 * a comment, and a text in quotes ends with its line at the latest.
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
