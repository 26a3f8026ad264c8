/* Kysely on each of the systems. */
import { copyFileSync } from 'node:fs';
import type { SQLInputValue } from 'node:sqlite';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type * as Sqlite from '@bellwether/sqlite';
import type * as Adapter from '@bellwether/sqlite/kysely';
import type { MemberPlace } from '@bellwether/testbed';
import { Kysely, PostgresDialect, type PostgresPool, SqliteDialect } from 'kysely';
import { Pool } from 'pg';
import { openPlain } from '../reads.ts';
import type { Tables } from './shop.ts';

export const STATEMENT_TIMEOUT_MS = 30_000;

export type System =
  | { readonly kind: 'bellwether'; readonly bundle: string; readonly kysely: string }
  | { readonly kind: 'postgres' }
  | { readonly kind: 'plain' };

/** Bellwether also has `limited`, and PostgreSQL `prepared`. */
export type View = 'default' | 'limited' | 'prepared';
export type Views = { readonly default: Kysely<Tables> } & Partial<Record<View, Kysely<Tables>>>;

const importFile = <Module>(file: string): Promise<Module> => import(pathToFileURL(file).href);

async function openReplica(
  { bundle, kysely }: System & { kind: 'bellwether' },
  options: MemberPlace & { importFrom: string },
): Promise<Views> {
  const { openDatabase } = await importFile<typeof Sqlite>(join(bundle, 'sqlite.js'));
  const { dialect } = await importFile<typeof Adapter>(join(bundle, 'sqlite-kysely.js'));
  // The dialect hooks into the copy of Kysely in its own checkout.
  const orm = await importFile<{ Kysely: typeof Kysely }>(kysely);
  const db = await openDatabase({ ...options, slowStatementMs: 60_000 });
  const limited = db.with({ statementTimeoutMs: STATEMENT_TIMEOUT_MS });
  return {
    default: new orm.Kysely({ dialect: dialect(db) }),
    limited: new orm.Kysely({ dialect: dialect(limited) }),
  };
}

/** Kysely does not name its statements, so PostgreSQL would parse and plan each call. */
function preparing(pool: Pool): PostgresPool {
  const names = new Map<string, string>();
  const nameOf = (sql: string) => names.get(sql) ?? names.set(sql, `s${names.size}`).get(sql)!;
  return {
    options: pool.options,
    end: () => pool.end(),
    async connect() {
      const client = await pool.connect();
      const query = (text: string, values: unknown[]) =>
        client.query({ name: nameOf(text), text, values });
      return { query: query as never, release: () => client.release() };
    },
  };
}

function connectPostgres(url: string, callers: number): Views {
  const pool = new Pool({ connectionString: url, max: callers, idleTimeoutMillis: 0 });
  return {
    default: new Kysely({ dialect: new PostgresDialect({ pool }) }),
    prepared: new Kysely({ dialect: new PostgresDialect({ pool: preparing(pool) }) }),
  };
}

/** Kysely expects better-sqlite3's interface, of which `node:sqlite` has only a part. */
export function connectPlain(file: string): Kysely<Tables> {
  const plain = openPlain(file);
  plain.exec('PRAGMA synchronous = NORMAL');
  const prepare = (sql: string) => {
    const statement = plain.prepare(sql);
    return {
      reader: /^select | returning /.test(sql),
      all: (values: readonly unknown[]) => statement.all(...(values as SQLInputValue[])),
      run: (values: readonly unknown[]) => statement.run(...(values as SQLInputValue[])),
      iterate: (values: readonly unknown[]) =>
        statement.all(...(values as SQLInputValue[])).values(),
    };
  };
  const database = { prepare, close: () => plain.close() };
  return new Kysely({ dialect: new SqliteDialect({ database }) });
}

/** @param source a seeded file, which is only read, or the URL of PostgreSQL's database */
export async function connect(
  system: System,
  source: string,
  place: MemberPlace,
  callers: number,
): Promise<Views> {
  switch (system.kind) {
    case 'bellwether':
      return await openReplica(system, { ...place, importFrom: source });
    case 'postgres':
      return connectPostgres(source, callers);
    case 'plain':
      copyFileSync(source, `${place.dataDir}.db`);
      return { default: connectPlain(`${place.dataDir}.db`) };
  }
}
