/* Finds the definitions of an imported file that will make statements fail. */
import type { ThreadConnection } from '../files/sql-thread.ts';
import { doubleQuotedOf, missingCollationOf, missingFunctionOf } from '../files/stored-schema.ts';
import { type SchemaEntry, sqlErrorOf } from '../files/stored-schema.ts';
import { LOCAL_FUNCTIONS, zoneModifierOf } from '../sql/refusals.ts';
import { callsOf, findOutside, targetsInTrigger } from '../sql/syntax.ts';
import {
  fold,
  hasWord,
  keyAt,
  nameOf,
  sourceOf,
  statementsOf,
  type Tokens,
  tokensOf,
} from '../sql/tokens.ts';
import { quoteName } from '../sql/values.ts';

export interface Finding {
  /** The object, the fault, its effect and the remedy. */
  readonly text: string;
  /** True if replicas could diverge because of it, or could not verify the file. */
  readonly isFatal?: boolean;
}

const COLLATIONS = new Set(['binary', 'nocase', 'rtrim']);

const REMEDIES = {
  table: 'rebuild the table',
  index: 'drop the index, or create it again',
  view: 'drop the view, or create it again',
  trigger: 'drop the trigger, or create it again',
  'virtual table': 'drop it in the source and import again, or create it there',
};

/** Changes nothing, but leaves the missing functions declared on the connection. */
export async function schemaFindings(
  connection: ThreadConnection,
  schema: readonly SchemaEntry[],
): Promise<Finding[]> {
  const missing = new Set<string>();
  const failures = await compileAll(connection, schema, missing);
  const tables = await connection.query<string[]>('PRAGMA main.table_list');
  const shadows = new Set(tables.filter((row) => row[2] === 'shadow').map((row) => fold(row[1]!)));
  return schema.flatMap((entry) => {
    const all = [...tokensOf(entry.sql)];
    const tokens = entry.type === 'index' ? all.slice(findOutside(all, 0, '(')) : all;
    const failure = failures.get(entry);
    return [
      ...missingParts(entry, tokens, missing),
      ...refusedParts(entry, tokens, shadows),
      ...(failure === undefined ? [] : [findingOfFailure(entry, failure)]),
    ];
  });
}

function finding({ type, name, table }: SchemaEntry, fault: string, how: string): Finding {
  const affected = type === 'view' || type === 'virtual table' ? 'queries of' : 'writes to';
  const effect = `so ${affected} ${quoteName(table)} can fail`;
  return { text: `${type} ${quoteName(name)} ${fault}, ${effect}: ${REMEDIES[type]} ${how}` };
}

const namesCalled = (tokens: Tokens, names: ReadonlySet<string>): Set<string> =>
  new Set(callsOf(tokens, names).map(({ name }) => name));

function* missingParts(entry: SchemaEntry, tokens: Tokens, missing: ReadonlySet<string>) {
  const called = namesCalled(tokens, missing);
  if (missing.has('regexp') && hasWord(tokens, 'regexp')) called.add('regexp');
  for (const name of called) {
    const how = 'without the function, and compute the value in your program';
    yield finding(entry, `calls ${name}(), which is not built into SQLite`, how);
  }
  const collations = tokens.filter((_, at) => keyAt(tokens, at - 1) === 'collate').map(nameOf);
  for (const name of new Set(collations.filter((it) => !COLLATIONS.has(fold(it))))) {
    const fault = `uses the collation ${name}, which is not built into SQLite`;
    yield finding(entry, fault, 'with BINARY, NOCASE or RTRIM');
  }
}

function* refusedParts(entry: SchemaEntry, tokens: Tokens, shadows: ReadonlySet<string>) {
  for (const name of namesCalled(tokens, LOCAL_FUNCTIONS)) {
    // The writer needs this function itself, so it cannot refuse it at run time as it does others.
    const isFatal = name === 'total_changes';
    const fault = `calls ${name}(), which may differ between replicas`;
    if (isFatal || entry.type !== 'view') yield { ...finding(entry, fault, 'without it'), isFatal };
  }
  // In a stored definition, double quotes may enclose a string.
  const asStrings = tokens.map((it) =>
    /^"localtime"$/i.test(it.text) ? { ...it, type: 'string' as const } : it,
  );
  const modifier = entry.type === 'view' ? undefined : zoneModifierOf(asStrings);
  if (modifier !== undefined) {
    const fault = `uses the modifier '${modifier}', which depends on a replica's time zone`;
    yield finding(entry, fault, 'without it, store UTC, and convert in queries');
  }
  for (const { name } of entry.type === 'trigger' ? targetsInTrigger(tokens) : []) {
    if (!shadows.has(fold(name))) continue;
    yield finding(entry, `changes ${name}, a part of a virtual table`, 'for the virtual table');
  }
}

function findingOfFailure(entry: SchemaEntry, failure: Error): Finding {
  const text = doubleQuotedOf(failure);
  return text === undefined
    ? finding(entry, `cannot be used (${failure.message})`, 'without what is missing')
    : finding(entry, `has "${text}", which is not a column`, 'with single quotes around strings');
}

/** Compiles each trigger without the others, so that one fault neither hides nor causes another. */
async function compileAll(
  connection: ThreadConnection,
  schema: readonly SchemaEntry[],
  missing: Set<string>,
): Promise<Map<SchemaEntry, Error>> {
  const failures = new Map<SchemaEntry, Error>();
  const drop = ({ name }: SchemaEntry): string => `DROP TRIGGER IF EXISTS ${quoteName(name)}`;
  const triggers = schema.filter(({ type }) => type === 'trigger');
  await connection.execEach(['PRAGMA foreign_keys = OFF; BEGIN', ...triggers.map(drop)]);
  for (const entry of schema.filter(({ type }) => type !== 'index')) {
    for (;;) {
      const failure = await sqlErrorOf(compile(connection, entry));
      if (entry.type === 'trigger') await connection.exec(drop(entry));
      if (failure === undefined || missingCollationOf(failure) !== undefined) break;
      const name = fold(missingFunctionOf(failure) ?? '');
      if (name === '' || missing.has(name)) {
        // A view is writable only with its own triggers.
        if (!failure.message.endsWith('because it is a view')) failures.set(entry, failure);
        break;
      }
      missing.add(name);
      await connection.declare(name);
    }
  }
  await connection.exec('ROLLBACK');
  return failures;
}

async function compile(connection: ThreadConnection, { type, table, sql }: SchemaEntry) {
  const name = quoteName(table);
  const insert = `EXPLAIN INSERT INTO ${name} DEFAULT VALUES`;
  if (type === 'table') return connection.exec(insert);
  // FTS5 loads its tokenizer only when it needs it.
  if (type === 'virtual table' && /\busing\W+fts5\b/i.test(sql)) {
    return connection.exec(`SELECT 1 FROM ${name} WHERE ${name} MATCH 'a' LIMIT 1`);
  }
  if (type !== 'trigger') return connection.exec(`EXPLAIN SELECT * FROM ${name}`);
  const tokens = [...tokensOf(sql)];
  const event = keyAt(tokens, findOutside(tokens, 0, 'insert', 'update', 'delete'));
  const columns = await connection.query<[unknown, string]>(`PRAGMA table_info(${name})`);
  const changes = columns.map(([, column]) => `${quoteName(column)} = NULL`).join();
  const other = event === 'update' ? `UPDATE ${name} SET ${changes}` : `DELETE FROM ${name}`;
  // SQLite ignores whatever follows the definition in its schema, and so must this.
  const [definition] = statementsOf(sql);
  return connection.execEach([
    sourceOf(sql, definition!),
    event === 'insert' ? insert : `EXPLAIN ${other}`,
  ]);
}
