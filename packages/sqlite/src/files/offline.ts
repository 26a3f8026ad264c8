/* Reads databases for the command line. */
import { writeOutput } from '@bellwether/cluster/internal';
import { readDatabase } from '../sql/connection.ts';
import { checkFormat, TABLES_FORMAT } from '../sql/format.ts';
import { quoteName } from '../sql/values.ts';
import { readTag } from './history-tag.ts';
import { makeStandalone } from './standalone.ts';

/** The contents of an SQLite file. */
export interface DatabaseSummary {
  readonly format: number;
  readonly bytes: number;
  /** The last log entry in it; null in a file that belongs to no replica. */
  readonly appliedIndex: number | null;
  /** The rows of a virtual table are not counted. */
  readonly tables: readonly { readonly name: string; readonly rows: number | null }[];
  readonly migrations: readonly {
    readonly number: number;
    readonly name: string;
    readonly appliedMs: number;
  }[];
}

const TABLES = `SELECT name, type FROM pragma_table_list
  WHERE schema = 'main' AND type IN ('table', 'virtual') ORDER BY name`;

/** @throws ClusterError newerFormat; as a Connection */
export function summarizeDatabase(file: string): DatabaseSummary {
  return readDatabase(file, (connection) => {
    connection.exec('BEGIN');
    checkFormat(connection);
    const all = new Map(connection.query(TABLES) as [string, string][]);
    const numberOf = (sql: string): number => Number(connection.query(sql)[0]?.[0] ?? 0);
    const tables = [...all]
      .filter(([name]) => !/^(?:__?bellwether|sqlite)_/.test(name))
      .map(([name, type]) => {
        return {
          name,
          rows: type === 'table' ? numberOf(`SELECT count(*) FROM ${quoteName(name)}`) : null,
        };
      });
    const applied = all.has('_bellwether_migrations')
      ? connection.query('SELECT number, name, applied_ms FROM _bellwether_migrations ORDER BY 1')
      : [];
    return {
      format: TABLES_FORMAT,
      bytes: numberOf('PRAGMA page_count') * numberOf('PRAGMA page_size'),
      appliedIndex: all.has('_bellwether_meta')
        ? numberOf("SELECT value FROM _bellwether_meta WHERE key = 'applied_index'")
        : null,
      tables,
      migrations: applied.map(([number, name, timeMs]) => {
        return { number: Number(number), name: String(name), appliedMs: Number(timeMs) };
      }),
    };
  });
}

/** Saves a replica's snapshot as a file like that of `db.backup`. @throws as `makeStandalone` */
export async function saveDatabase(bytes: AsyncIterable<Uint8Array>, file: string): Promise<void> {
  await writeOutput(file, bytes, { readTag, verify: makeStandalone });
}
