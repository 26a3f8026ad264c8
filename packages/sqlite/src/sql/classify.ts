/** Decides from its text alone whether a statement is a query, a write, or refused. */
import { kindOf } from '@bellwether/basics';
import { SqlError } from '../errors.ts';
import { SQL_LIMITS } from '../limits.ts';
import { SqlCache } from './cache.ts';
import {
  type Counter,
  countersCalledIn,
  type Inserts,
  insertsOf,
  TOTAL_CHANGES,
} from './counters.ts';
import { refused } from './failures.ts';
import { badArgument, type Placeholders, placeholdersOf, wellFormed } from './parameters.ts';
import { classifyPragma, type PragmaKind } from './pragmas.ts';
import { withCountedSteps } from './recursion.ts';
import {
  checkDefinition,
  checkModification,
  checkStatement,
  DATE_FUNCTIONS,
  isTemporary,
  localSourcesOf,
  refusalInWrite,
  SCHEMA_COPY,
  USE_QUERY,
} from './refusals.ts';
import { callsOf, definitionOf, DML_VERBS, findOutside, targetOf, verbPosition } from './syntax.ts';
import {
  fold,
  hasWord,
  keyAt,
  sourceOf,
  statementsOf,
  statementTooLarge,
  type Tokens,
  tokensOf,
  withInsertions,
} from './tokens.ts';

type StatementKind =
  | PragmaKind
  /** An INSERT that neither replaces nor updates rows. */
  | 'insert'
  /** Any other INSERT, REPLACE, UPDATE or DELETE. */
  | 'modify'
  /** CREATE TABLE, which may run a query. */
  | 'createTable'
  | 'alterTable'
  | 'dropTable'
  /** Any other CREATE or DROP, and REINDEX. */
  | 'define'
  /** ANALYZE, or an INSERT of its results. */
  | 'analyze'
  /** An UPDATE of sqlite_schema, and an INSERT into it. */
  | 'editSchema'
  | 'addVirtualTable'
  | 'vacuum'
  /** Only in a script. */
  | 'savepoint';

export interface Classified {
  /** The statement without surrounding comments and semicolons. */
  readonly sql: string;
  /** The text to prepare: `sql` with a limit on recursion. For 'setCounters', the argument. */
  readonly executable: string;
  readonly kind: StatementKind;
  /** Whether one replica can answer it alone. */
  readonly isQuery: boolean;
  readonly placeholders: Placeholders;
  /** The tables and views that it names as the ones to change. */
  readonly targets: readonly string[];
  /** See `localSourcesOf`. */
  readonly localSources: readonly string[];
  readonly counterCalls: readonly Counter[];
  readonly callsTotalChanges: boolean;
  readonly inserts: Inserts;
  /** About how many rows an INSERT has after VALUES; 0 for other statements. */
  readonly listedRows: number;
  readonly mayReadClock: boolean;
  /** Whether it changes rows, and may call a function. */
  readonly modifiesWithCalls: boolean;
  /** Whether it creates a TEMP object. */
  readonly isTemporary: boolean;
  /** The first version of the state machine that accepts it in a write. */
  readonly version: 1 | 2 | 3;
  /** The message of the refusal if this query is part of a write. */
  readonly refusalInWrite: string | undefined;
}

export const mayReadClock = (tokens: Tokens): boolean =>
  tokens.some(({ key }) => key.startsWith('current_')) ||
  callsOf(tokens, DATE_FUNCTIONS).length > 0;

const hasCalls = (tokens: Tokens): boolean =>
  tokens.some(
    ({ type, key }, at) =>
      type === 'word' &&
      keyAt(tokens, at + 1) === '(' &&
      key !== 'values' &&
      keyAt(tokens, at - 1) !== 'into',
  );

const listedRowsOf = (tokens: Tokens): number =>
  1 + tokens.filter(({ key }, at) => key === '(' && keyAt(tokens, at - 1) === ',').length;

const cache = new SqlCache((sql) => {
  if (typeof sql === 'string' && sql.length > SQL_LIMITS.statementBytesMax) {
    throw statementTooLarge();
  }
  const text = checkedText(sql);
  const [first, second] = statementsOf(text);
  if (first === undefined) throw badArgument('the SQL has no statement');
  if (second !== undefined) {
    throw badArgument('the SQL has more than one statement: use exec() or batch()');
  }
  return classifyTokens(text, first);
});

/** @throws SqlError unless the text is one statement that may run as a query or as a write */
export function classify(sql: string): Classified {
  return cache.get(sql);
}

const queries = new SqlCache((sql): Classified => {
  const query = classify(sql);
  if (query.kind !== 'query' || !/limit/i.test(sql)) return query;
  const tokens = [...tokensOf(query.executable)];
  const limit = findOutside(tokens, 0, 'limit');
  const bound = limit < 0 ? [] : tokens.slice(limit).filter(({ type }) => type === 'variable');
  const signs = bound.map(({ start }) => [start, '+'] as const);
  return { ...query, executable: withInsertions(query.executable, signs) };
});

/**
 * For a query that only one replica answers. SQLite would compile it anew for each call if a bare
 * parameter gave its LIMIT, as it does with every ORM.
 */
export function classifyQuery(sql: string): Classified {
  return queries.get(sql);
}

/** @throws SqlError SQL_REFUSED if the statement may not run on every replica */
export function checkInWrite(statement: Classified): void {
  if (statement.refusalInWrite !== undefined) {
    throw new SqlError('SQL_REFUSED', statement.refusalInWrite);
  }
  if (statement.kind === 'foreignKeysOff') {
    throw refused('PRAGMA foreign_keys = OFF', 'use it inside a migration or an exec() script');
  }
}

export function checkedText(sql: unknown): string {
  if (typeof sql !== 'string') throw badArgument(`the SQL is ${kindOf(sql)}: pass a string`);
  if (sql.includes('\0')) throw badArgument('the SQL contains a NUL character: remove it');
  return wellFormed(sql);
}

export function classifyTokens(text: string, tokens: Tokens): Classified {
  const sql = sourceOf(text, tokens);
  if (Buffer.byteLength(sql) > SQL_LIMITS.statementBytesMax) throw statementTooLarge();
  const effect = effectOf(text, tokens);
  const { kind, targets = [] } = effect;
  const isQuery = kind === 'query' || kind === 'localQuery';
  const refusal =
    kind === 'localQuery'
      ? refused(`${sourceOf(text, tokens.slice(0, 2))} in a write`, USE_QUERY)
      : refusalInWrite(tokens);
  if (refusal !== undefined && !isQuery) throw refusal;
  const inserts = kind === 'insert' || kind === 'modify' ? insertsOf(tokens) : 'never';
  return {
    sql,
    executable: executableOf(sql, tokens, effect),
    kind,
    isQuery,
    placeholders: placeholdersOf(tokens),
    targets,
    localSources: localSourcesOf(tokens),
    counterCalls: countersCalledIn(tokens),
    callsTotalChanges: callsOf(tokens, TOTAL_CHANGES).length > 0,
    inserts,
    listedRows: inserts === 'never' ? 0 : listedRowsOf(tokens),
    modifiesWithCalls: (kind === 'insert' || kind === 'modify') && hasCalls(tokens),
    mayReadClock: mayReadClock(tokens),
    isTemporary: effect.isTemporary ?? false,
    version: effect.version ?? 1,
    refusalInWrite: refusal?.message,
  };
}

interface Effect {
  readonly kind: StatementKind;
  readonly targets?: readonly string[];
  readonly isTemporary?: boolean;
  readonly version?: 1 | 2 | 3;
  /** The statement to run in its place. */
  readonly substitute?: string;
}

function executableOf(sql: string, tokens: Tokens, { kind, substitute }: Effect): string {
  if (substitute !== undefined) return withCountedSteps(substitute, [...tokensOf(substitute)]);
  // The text of a view or trigger is stored, and must work in any SQLite.
  return kind === 'define' || !hasWord(tokens, 'with') ? sql : withCountedSteps(sql, tokens);
}

function effectOf(text: string, tokens: Tokens): Effect {
  checkStatement(tokens);
  const at = verbPosition(tokens);
  const verb = keyAt(tokens, at);
  if (DML_VERBS.has(verb))
    return effectOnInternalTable(text, tokens) ?? effectOfModification(tokens, at);
  if (verb === 'create' || verb === 'alter' || verb === 'drop') return effectOfDefinition(tokens);
  if (verb === 'pragma') return classifyPragma(tokens);
  if (verb === 'vacuum') return { kind: 'vacuum', version: 2 };
  if (verb === 'analyze') return { kind: 'analyze' };
  if (verb === 'reindex') return { kind: 'define' };
  if (verb !== 'explain') return { kind: 'query' };
  if (keyAt(tokens, keyAt(tokens, 1) === 'query' ? 3 : 1) === 'pragma') {
    throw refused('EXPLAIN PRAGMA', 'it would apply the pragma; leave out EXPLAIN');
  }
  return { kind: 'localQuery' };
}

/** The writes to SQLite's own tables that dumps and migrations have. */
function effectOnInternalTable(text: string, tokens: Tokens): Effect | undefined {
  const { schema, name, end } = targetOf(tokens, 0);
  const verb = keyAt(tokens, 0);
  if (schema !== '' && schema !== 'main') return undefined;
  const as = (kind: StatementKind, head: string): Effect => {
    return { kind, version: 2, substitute: `${head} ${sourceOf(text, tokens.slice(end))}` };
  };
  if (verb === 'insert' && fold(name) === 'sqlite_stat1')
    return as('analyze', 'INSERT INTO main.sqlite_stat1');
  if (!/^sqlite_(?:schema|master)$/i.test(name)) return undefined;
  if (verb === 'insert') return as('addVirtualTable', `INSERT INTO ${SCHEMA_COPY}`);
  if (verb !== 'update' || hasWord(tokens, 'limit')) return undefined;
  return as('editSchema', `UPDATE ${SCHEMA_COPY} AS ${name}`);
}

function effectOfModification(tokens: Tokens, verb: number): Effect {
  const target = targetOf(tokens, verb);
  checkModification(tokens, verb, target);
  const isInsert = !['replace', 'update', 'delete'].some((word) => hasWord(tokens, word));
  const version = target.schema === 'temp' ? 2 : 1;
  return { kind: isInsert ? 'insert' : 'modify', targets: [target.name], version };
}

function effectOfDefinition(tokens: Tokens): Effect {
  const definition = definitionOf(tokens);
  checkDefinition(tokens, definition);
  const { type, object, table } = definition;
  const targets = [
    ...(type === 'table' || type === 'view' ? [object.name] : []),
    ...(table === undefined ? [] : [table.name]),
  ];
  const verb = keyAt(tokens, 0);
  const namesTemp = isTemporary(definition);
  const effect = {
    targets,
    isTemporary: namesTemp && verb === 'create',
    version: namesTemp ? 2 : 1,
  } as const;
  if (verb === 'alter') return { ...effect, kind: 'alterTable' };
  if (type !== 'table') return { ...effect, kind: 'define' };
  return { ...effect, kind: verb === 'create' ? 'createTable' : 'dropTable' };
}
