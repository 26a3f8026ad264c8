/** Finds the parts of a statement that replication depends on. SQLite checks the grammar. */
import { closingOf, fold, keyAt, nameOf, type Tokens } from './tokens.ts';

export interface QualifiedName {
  /** In lower case; empty if there is none. */
  readonly schema: string;
  readonly name: string;
  /** The position after the name. */
  readonly end: number;
}

export interface Call {
  /** In lower case. */
  readonly name: string;
  readonly args: Tokens;
}

export const DML_VERBS = new Set(['insert', 'replace', 'update', 'delete']);

export function qualifiedNameAt(tokens: Tokens, at: number): QualifiedName {
  return keyAt(tokens, at + 1) === '.'
    ? { schema: fold(nameOf(tokens[at])), name: nameOf(tokens[at + 2]), end: at + 3 }
    : { schema: '', name: nameOf(tokens[at]), end: at + 1 };
}

/** The position of the first of these keywords outside of parentheses, or -1. */
export function findOutside(tokens: Tokens, from: number, ...keys: string[]): number {
  for (let at = from; at < tokens.length; at++) {
    const key = keyAt(tokens, at);
    if (keys.includes(key)) return at;
    if (key === '(') at = closingOf(tokens, at);
  }
  return -1;
}

/** The position of the keyword that says what a statement does, which follows any WITH clause. */
export function verbPosition(tokens: Tokens): number {
  if (keyAt(tokens, 0) !== 'with') return 0;
  for (let at = findOutside(tokens, 0, '('); at >= 0; at = findOutside(tokens, at, '(')) {
    at = closingOf(tokens, at) + 1;
    if (keyAt(tokens, at) !== ',' && keyAt(tokens, at) !== 'as') return at;
  }
  return 0;
}

/** The position of the body's parenthesis if "name [(columns)] AS (body)" starts here, or -1. */
export function commonTableAt(tokens: Tokens, start: number): number {
  if (!['with', 'recursive', ','].includes(keyAt(tokens, start - 1))) return -1;
  if (nameOf(tokens[start]) === '') return -1;
  let at = keyAt(tokens, start + 1) === '(' ? closingOf(tokens, start + 1) + 1 : start + 1;
  if (keyAt(tokens, at++) !== 'as') return -1;
  while (['not', 'materialized'].includes(keyAt(tokens, at))) at++;
  return keyAt(tokens, at) === '(' ? at : -1;
}

/** The table of the INSERT, REPLACE, UPDATE or DELETE whose verb is at this position. */
export function targetOf(tokens: Tokens, verb: number): QualifiedName {
  const next = keyAt(tokens, verb + 1) === 'or' ? verb + 3 : verb + 1;
  return qualifiedNameAt(tokens, keyAt(tokens, verb) === 'update' ? next : next + 1);
}

/** The tables that the statements of a trigger's body write. */
export function targetsInTrigger(tokens: Tokens): QualifiedName[] {
  return tokens.flatMap(({ key }, at) => {
    const previous = keyAt(tokens, at - 1);
    const isVerb = DML_VERBS.has(key) && (previous === ';' || previous === 'begin');
    return isVerb ? [targetOf(tokens, at)] : [];
  });
}

export interface Definition {
  /** 'table', 'index', 'view' or 'trigger'. */
  readonly type: string;
  /** 'temp', 'temporary', 'unique', 'virtual' or empty. */
  readonly modifier: string;
  readonly object: QualifiedName;
  /** The table of a new index or trigger, or the new name of a table. */
  readonly table: QualifiedName | undefined;
}

/** Describes a CREATE, ALTER or DROP statement. */
export function definitionOf(tokens: Tokens): Definition {
  const hasModifier = ['temp', 'temporary', 'unique', 'virtual'].includes(keyAt(tokens, 1));
  let at = hasModifier ? 2 : 1;
  const type = keyAt(tokens, at++);
  if (keyAt(tokens, at) === 'if') at += keyAt(tokens, at + 1) === 'not' ? 3 : 2;
  const object = qualifiedNameAt(tokens, at);
  const on = type === 'index' || type === 'trigger' ? findOutside(tokens, object.end, 'on') : -1;
  const isRenamed =
    keyAt(tokens, object.end) === 'rename' && keyAt(tokens, object.end + 1) === 'to';
  const tableAt = isRenamed ? object.end + 2 : on + 1;
  const table = tableAt > 0 ? qualifiedNameAt(tokens, tableAt) : undefined;
  return { type, modifier: hasModifier ? keyAt(tokens, 1) : '', object, table };
}

/** After these, a name with parentheses is a table with its columns. */
const BEFORE_TABLE = new Set(['into', 'table', 'exists', 'references', 'view', '.']);

/** The calls of some functions. A table, column or type of the same name is not a call. */
export function callsOf(tokens: Tokens, names: { has(name: string): boolean }): Call[] {
  const calls: Call[] = [];
  for (let at = 0; at < tokens.length - 1; at++) {
    if (tokens[at + 1]!.key !== '(') continue;
    const name = fold(nameOf(tokens[at]));
    if (!names.has(name) || BEFORE_TABLE.has(keyAt(tokens, at - 1))) continue;
    const end = closingOf(tokens, at + 1);
    if (!isCommonTable(tokens, end)) calls.push({ name, args: tokens.slice(at + 2, end) });
  }
  return calls;
}

const isCommonTable = (tokens: Tokens, closing: number): boolean =>
  keyAt(tokens, closing + 1) === 'as' &&
  ['(', 'not', 'materialized'].includes(keyAt(tokens, closing + 2));

const AFTER_FROM = new Set(
  'select values where group having order limit returning set ;'.split(' '),
);

/** The names, in lower case, of the tables and table-valued functions that a statement reads. */
export function sourcesOf(tokens: Tokens): string[] {
  const sources = new Set<string>();
  // For each open parenthesis: whether a comma in it separates tables.
  const inFrom = [false];
  let expectsTable = false;
  for (const [at, { key }] of tokens.entries()) {
    if (expectsTable) {
      const { schema, name } = qualifiedNameAt(tokens, at);
      sources.add(schema === 'temp' ? `temp.${fold(name)}` : fold(name));
    }
    const isFrom = key === 'from' && keyAt(tokens, at - 1) !== 'distinct';
    if (key === '(') inFrom.push(expectsTable && keyAt(tokens, at - 1) !== 'in');
    else if (key === ')') inFrom.pop();
    else if (isFrom || AFTER_FROM.has(key)) inFrom.splice(-1, 1, isFrom);
    const continuesList = (key === ',' || key === '(') && inFrom.at(-1) === true;
    expectsTable = isFrom || key === 'join' || key === 'in' || continuesList;
  }
  return [...sources];
}
