/**
 * Refuses the rows that would make later writes non-deterministic, with TEMP triggers on the
 * writer's connection:
 *
 * - After the largest rowid, SQLite picks rowids at random or, with AUTOINCREMENT, fails with the
 *   code of a full disk.
 * - A value such as 'now' gives an index on date(column) an entry that is never found again. SQLite
 *   prevents that in its own date functions, but a replaced one cannot see where it is called.
 *
 * Further triggers tick, so that a `Watch` can stop the triggers and foreign keys of a write.
 */
import { createHash } from 'node:crypto';
import type { SqlError } from '../errors.ts';
import type { Connection } from './connection.ts';
import { refused } from './failures.ts';
import { clockRefused, withTime } from './functions.ts';
import { isReserved } from './refusals.ts';
import type { Schema, Table } from './schema.ts';
import { IS_ACTION, IS_OF_USER } from './temporary.ts';
import { TICK } from './ticks.ts';
import { INTEGER_MAX, quoteName, quoteText } from './values.ts';

const ROWID_GUARD = '_bellwether_refuse_rowid';
const DATE_GUARD = '_bellwether_check_date';

export function defineGuardFunctions(connection: Connection): void {
  const options = { deterministic: false, varargs: true };
  connection.define(ROWID_GUARD, options, (table) => {
    throw rowidRefused(table as string);
  });
  connection.define(DATE_GUARD, options, (name, ...args) => {
    withTime(name as string, args, () => {
      throw clockRefused(name as string);
    });
    return null;
  });
}

/** Creates the triggers that the schema needs, and drops the others. */
export function updateGuards(connection: Connection, schema: Schema): void {
  const obsolete = new Set(guardNames(connection));
  for (const table of schema.tables.values()) {
    if (isInternal(table)) continue;
    const checks = table.type === 'table' ? [...rowidGuards(table), ...dateGuards(table)] : [];
    for (const definition of [...checks, ...tickGuards(table)]) {
      const name = `_bellwether_${createHash('sha256').update(definition).digest('hex')}`;
      if (!obsolete.delete(name)) connection.exec(`CREATE TEMP TRIGGER ${name} ${definition}`);
    }
  }
  for (const name of obsolete) connection.exec(`DROP TRIGGER temp.${name}`);
}

/** ALTER TABLE would rewrite a table's guards, or fail because of them. */
export function dropGuards(connection: Connection, table: string): void {
  for (const name of guardNames(connection, `tbl_name = ${quoteText(table)} COLLATE NOCASE`)) {
    connection.exec(`DROP TRIGGER temp.${name}`);
  }
}

function guardNames(connection: Connection, condition = '1'): string[] {
  const sql = `SELECT name FROM sqlite_temp_schema
    WHERE type = 'trigger' AND NOT (${IS_OF_USER} OR ${IS_ACTION}) AND ${condition}`;
  return connection.query(sql).flat() as string[];
}

const isInternal = ({ name }: Table): boolean => isReserved(name) || name.startsWith('sqlite_');

function rowidGuards({ database, name, rowidNames }: Table): string[] {
  if (rowidNames.length === 0) return [];
  const action =
    `ON ${database}.${quoteName(name)} WHEN new.${rowidNames[0]} = ${INTEGER_MAX} ` +
    `BEGIN SELECT ${ROWID_GUARD}(${quoteText(name)}); END`;
  return [
    `AFTER INSERT ${action}`,
    `AFTER UPDATE OF ${rowidNames.map(quoteName).join()} ${action}`,
  ];
}

function dateGuards({ database, name, key, rowidNames, dateCalls }: Table): string[] {
  if (dateCalls.length === 0) return [];
  const table = `${database}.${quoteName(name)}`;
  const row = key.map(({ name: column, collation }) => {
    return `${quoteName(column)} = new.${quoteName(column)} COLLATE ${quoteName(collation)}`;
  });
  // A row may fail only one guard, because their order depends on when they were created.
  if (rowidNames.length > 0) row.push(`new.${rowidNames[0]} < ${INTEGER_MAX}`);
  const checks = [...new Set(dateCalls)].map((call) => `${DATE_GUARD}(${call})`);
  const body = `SELECT ${checks.join()} FROM ${table} WHERE ${row.join(' AND ')};`;
  return ['INSERT', 'UPDATE'].map((event) => `AFTER ${event} ON ${table} BEGIN ${body} END`);
}

/** A first trigger for an UPDATE would change the order of its rows. The others have no effect. */
function tickGuards({ database, name, type, events, hasActions, isParent }: Table): string[] {
  const ofKeys = [
    ...(hasActions ? ['AFTER DELETE'] : []),
    ...(isParent && type === 'table' ? ['AFTER INSERT'] : []),
  ];
  return [...new Set([...events, ...ofKeys])].map(
    (event) => `${event} ON ${database}.${quoteName(name)} BEGIN SELECT ${TICK}(); END`,
  );
}

/** The tables behind `table` that cannot have triggers, so that `rowidCheck` must guard them. */
export function unguardedTablesOf(schema: Schema, table: Table): Table[] {
  if (table.name === 'sqlite_sequence') return [table];
  if (table.type !== 'virtual') return [];
  return ['content', 'docsize', 'rowid'].flatMap((suffix) => {
    const shadow = schema.find(`${table.name}_${suffix}`);
    return shadow?.type === 'shadow' ? [shadow] : [];
  });
}

/** Returns a function that throws if the table has used up its rowids. */
export function rowidCheck(connection: Connection, { name, rowidNames }: Table): () => void {
  const rowid = name === 'sqlite_sequence' ? 'CAST(seq AS INTEGER)' : rowidNames[0]!;
  const find = connection.compile(
    `SELECT 1 FROM main.${quoteName(name)} WHERE ${rowid} = ${INTEGER_MAX}`,
  );
  return () => {
    if (find().length > 0) throw rowidRefused(name);
  };
}

const rowidRefused = (table: string): SqlError =>
  refused(
    `the rowid ${INTEGER_MAX} in ${table}`,
    'SQLite would choose the following rowids at random; use a smaller one, or WITHOUT ROWID',
  );
