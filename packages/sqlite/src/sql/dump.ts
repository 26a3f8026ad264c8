/** What the output of the sqlite3 shell's `.dump` has besides ordinary SQL. */
import { keyAt, nameOf, type Tokens, tokensOf } from './tokens.ts';
import { quoteText } from './values.ts';

/** The shell writes its own statements in exactly these forms. */
const HEAD = /^\s*(?:\/\*[^]{0,200}?\*\/\s*){0,2}PRAGMA foreign_keys=OFF;\s+BEGIN TRANSACTION;/;
const NOT_NEEDED =
  /^(?:CREATE TABLE (?:IF NOT EXISTS )?"?sqlite_sequence|INSERT INTO "?sqlite_stat[234])\b/;
const OF_SEQUENCE = /^(?:DELETE FROM|INSERT INTO) "?sqlite_sequence\b/;
const ROW = /^INSERT INTO [^]*?\bVALUES\(/;

export const beginsAsDump = (text: string): boolean => HEAD.test(text);

/** SQLite creates sqlite_sequence itself, and only some builds have the other tables. */
export const isNotNeeded = (sql: string): boolean => NOT_NEEDED.test(sql);

export const writesSequence = (sql: string): boolean => OF_SEQUENCE.test(sql);

/** The only way to create sqlite_sequence, which outlives the last table that needs it. */
export const CREATE_SEQUENCE = [
  'CREATE TABLE "creates sqlite_sequence" (id INTEGER PRIMARY KEY AUTOINCREMENT)',
  'DROP TABLE "creates sqlite_sequence"',
];

export const NO_COMMIT = 'BEGIN has no COMMIT: the SQL is truncated, or a semicolon is missing';

export const FAILED_DUMP =
  'the dump ends with ROLLBACK, because sqlite3 could not read the whole database: ' +
  'make it again with .recover in place of .dump';

/** Rewrites the values that not every SQLite reads: unistr(), which is new in 3.50, and Inf. */
export function withPortableValues(sql: string): string {
  if (!/unistr\('|[(,]-?Inf[,)]/.test(sql) || !ROW.test(sql)) return sql;
  const tokens = [...tokensOf(sql)];
  const parts: string[] = [];
  let from = 0;
  let depth = 0;
  for (let at = tokens.findIndex(({ key }) => key === 'values'); at in tokens; at++) {
    const { key, start } = tokens[at]!;
    if (key === 'on' || key === 'returning') break;
    depth += Number(key === '(') - Number(key === ')');
    const [text, count] = (depth === 1 && portableValueAt(tokens, at)) || [];
    if (text === undefined) continue;
    const last = tokens[(at += count! - 1)]!;
    parts.push(sql.slice(from, start), text);
    from = last.start + last.text.length;
  }
  return parts.join('') + sql.slice(from);
}

function portableValueAt(tokens: Tokens, at: number): [text: string, tokens: number] | undefined {
  if (tokens[at]!.text === 'Inf') return ['9e999', 1];
  const argument = tokens[at + 2];
  const isCall = keyAt(tokens, at) === 'unistr' && keyAt(tokens, at + 3) === ')';
  if (!isCall || argument?.type !== 'string') return undefined;
  // The shell escapes only control characters. Anything else is left to SQLite.
  let isOfShell = true;
  const text = nameOf(argument).replace(/\\(\\|u00(?!00)[\da-f]{2})?/g, (_, escape?: string) => {
    isOfShell &&= escape !== undefined;
    return escape?.[0] === 'u' ? String.fromCharCode(Number.parseInt(escape.slice(1), 16)) : '\\';
  });
  return isOfShell ? [quoteText(text), 4] : undefined;
}

const CONTROL =
  /^(?:(begin)(?: deferred| immediate| exclusive)?|commit|end|(rollback))( transaction( \S*)?)?$/;

/** What a statement does to the transaction around it. A savepoint does nothing to it. */
export function controlOf(tokens: Tokens): 'begin' | 'commit' | 'rollback' | undefined {
  const match = tokens.length > 4 ? null : CONTROL.exec(tokens.map(({ key }) => key).join(' '));
  return match === null ? undefined : match[1] ? 'begin' : match[2] ? 'rollback' : 'commit';
}
