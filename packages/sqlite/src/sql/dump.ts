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

/** The only way to create sqlite_sequence, which outlives the last table that needs it. */
export const CREATE_SEQUENCE = [
  'CREATE TABLE "creates sqlite_sequence" (id INTEGER PRIMARY KEY AUTOINCREMENT)',
  'DROP TABLE "creates sqlite_sequence"',
];

const KEEP_HIGHEST = `DELETE FROM sqlite_sequence WHERE rowid IN (SELECT a.rowid
  FROM sqlite_sequence a JOIN sqlite_sequence b USING (name)
  WHERE (a.seq, a.rowid) < (b.seq, b.rowid))`;

/** A dump replaces all AUTOINCREMENT counters, as if the database were empty. This only raises them. */
export class Sequences {
  #exists = false;
  /** Undefined until a statement tells. A script that only begins like a dump may mean its reset. */
  #isDump: boolean | undefined;

  constructor(source: 'file' | 'script') {
    if (source === 'file') this.#isDump = true;
  }

  /** Call it for every statement. @returns those to run in its place, if it writes the counters */
  translate(sql: string): string[] | undefined {
    if (!OF_SEQUENCE.test(sql)) {
      if (/^(?:delete|drop|update)\b/i.test(sql)) this.#isDump = false;
      else if (sql.startsWith('CREATE TABLE')) this.#isDump ??= true;
      return undefined;
    }
    const first = this.#exists ? [] : CREATE_SEQUENCE;
    this.#exists = true;
    if (sql.startsWith('INSERT')) return [...first, withPortableValues(sql), KEEP_HIGHEST];
    return this.#isDump === true && /^DELETE FROM \S+\s*;?$/.test(sql) ? first : [...first, sql];
  }
}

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
