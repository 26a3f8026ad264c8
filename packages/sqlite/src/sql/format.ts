/*
 * The row `format` of `_bellwether_meta` is the version of all `_bellwether_` tables. A database
 * without it has version 1. A later version must keep that row, also in its backups.
 */
import { ClusterError } from '@bellwether/cluster';
import type { Connection } from './connection.ts';

export const TABLES_FORMAT = 1;

const COLUMNS: Readonly<Record<string, string>> = {
  _bellwether_import: 'at,bytes',
  _bellwether_meta: 'key,value',
  _bellwether_migrations: 'number,name,hash,applied_ms',
};

const OWN_TABLES = `SELECT name FROM main.sqlite_schema
  WHERE type = 'table' AND name GLOB '_bellwether_*'`;

/** Only reads. @throws ClusterError newerFormat, which starts no repair */
export function checkFormat(connection: Connection): void {
  const isKnown = (table: string): boolean =>
    connection.query('SELECT name FROM pragma_table_info(?)', table).join() === COLUMNS[table];
  const sql = "SELECT value FROM _bellwether_meta WHERE key = 'format'";
  const [format = 1] = isKnown('_bellwether_meta') ? connection.query(sql).flat() : [];
  if (format !== TABLES_FORMAT) throw unknownFormat(`format ${shown(format)}`);
  const unknown = (connection.query(OWN_TABLES).flat() as string[]).find((it) => !isKnown(it));
  if (unknown !== undefined) throw unknownFormat(`a table ${shown(unknown)} of an unknown format`);
}

export function unknownFormat(found: string): ClusterError {
  const known = `this version of Bellwether reads format ${TABLES_FORMAT}`;
  return new ClusterError('newerFormat', `the database has ${found}, but ${known}: upgrade it`);
}

const shown = (value: unknown): string =>
  String(value)
    .slice(0, 64)
    .replace(/[^\w.]/g, '?');
