/** Decides from its text alone whether a statement is a query, a write, or refused. */
import { kindOf } from '@bellwether/basics';
import { SqlError } from '../errors.ts';
import { SQL_LIMITS } from '../limits.ts';
import { SqlCache } from './cache.ts';
import { atStatement, refused } from './failures.ts';
import { badArgument, type Placeholders, placeholdersOf, wellFormed } from './parameters.ts';
import { classifyPragma, type PragmaKind } from './pragmas.ts';
import { withCountedSteps } from './recursion.ts';
import {
  checkDefinition,
  checkModification,
  checkStatement,
  localSourcesOf,
  refusalInWrite,
  USE_QUERY,
} from './refusals.ts';
import { callsOf, definitionOf, DML_VERBS, targetOf, verbPosition } from './syntax.ts';
import {
  hasWord,
  keyAt,
  sourceOf,
  statementsOf,
  statementTooLarge,
  type Tokens,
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
  | 'analyze';

export interface Classified {
  /** The statement without surrounding comments and semicolons. */
  readonly sql: string;
  /** The text to prepare: `sql` with a limit on recursion. */
  readonly executable: string;
  readonly kind: StatementKind;
  /** Whether one replica can answer it alone. */
  readonly isQuery: boolean;
  readonly placeholders: Placeholders;
  /** The tables and views that it names as the ones to change. */
  readonly targets: readonly string[];
  /** See `localSourcesOf`. */
  readonly localSources: readonly string[];
  readonly callsChanges: boolean;
  /** The message of the refusal if this query is part of a write. */
  readonly refusalInWrite: string | undefined;
}

const CHANGES = new Set(['changes']);

export const callsChanges = (tokens: Tokens): boolean => callsOf(tokens, CHANGES).length > 0;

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

/** Classifies the statements of a script, which all become part of a write. */
export function classifyScript(script: string): Classified[] {
  const text = checkedText(script);
  const statements: Classified[] = [];
  try {
    for (const tokens of statementsOf(text)) {
      const statement = classifyTokens(text, tokens);
      if (statement.kind !== 'foreignKeysOff') checkInWrite(statement);
      if (statement.placeholders.count > 0) {
        throw badArgument('a script cannot have parameters: use batch()');
      }
      statements.push(statement);
    }
  } catch (error) {
    throw atStatement(error, statements.length);
  }
  return statements;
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

function classifyTokens(text: string, tokens: Tokens): Classified {
  const sql = sourceOf(text, tokens);
  if (Buffer.byteLength(sql) > SQL_LIMITS.statementBytesMax) throw statementTooLarge();
  const { kind, targets = [] } = effectOf(tokens);
  const isQuery = kind === 'query' || kind === 'localQuery';
  const refusal =
    kind === 'localQuery'
      ? refused(`${sourceOf(text, tokens.slice(0, 2))} in a write`, USE_QUERY)
      : refusalInWrite(tokens);
  if (refusal !== undefined && !isQuery) throw refusal;
  return {
    sql,
    // The text of a view or trigger is stored, and must work in any SQLite.
    executable: kind === 'define' || !hasWord(tokens, 'with') ? sql : withCountedSteps(sql, tokens),
    kind,
    isQuery,
    placeholders: placeholdersOf(tokens),
    targets,
    localSources: localSourcesOf(tokens),
    callsChanges: callsChanges(tokens),
    refusalInWrite: refusal?.message,
  };
}

interface Effect {
  readonly kind: StatementKind;
  readonly targets?: readonly string[];
}

function effectOf(tokens: Tokens): Effect {
  checkStatement(tokens);
  const at = verbPosition(tokens);
  const verb = keyAt(tokens, at);
  if (DML_VERBS.has(verb)) return effectOfModification(tokens, at);
  if (verb === 'create' || verb === 'alter' || verb === 'drop') return effectOfDefinition(tokens);
  if (verb === 'pragma') return { kind: classifyPragma(tokens) };
  if (verb === 'analyze') return { kind: 'analyze' };
  if (verb === 'reindex') return { kind: 'define' };
  if (verb !== 'explain') return { kind: 'query' };
  if (keyAt(tokens, keyAt(tokens, 1) === 'query' ? 3 : 1) === 'pragma') {
    throw refused('EXPLAIN PRAGMA', 'it would apply the pragma; leave out EXPLAIN');
  }
  return { kind: 'localQuery' };
}

function effectOfModification(tokens: Tokens, verb: number): Effect {
  const target = targetOf(tokens, verb);
  checkModification(tokens, verb, target);
  const isInsert = !['replace', 'update', 'delete'].some((word) => hasWord(tokens, word));
  return { kind: isInsert ? 'insert' : 'modify', targets: [target.name] };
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
  if (verb === 'alter') return { kind: 'alterTable', targets };
  if (type !== 'table') return { kind: 'define', targets };
  return { kind: verb === 'create' ? 'createTable' : 'dropTable', targets };
}
