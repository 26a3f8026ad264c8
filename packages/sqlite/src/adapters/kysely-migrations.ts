import {
  type CompiledQuery,
  type DatabaseConnection,
  type Driver,
  Kysely,
  type QueryResult,
  SqliteAdapter,
  SqliteIntrospector,
  SqliteQueryCompiler,
} from 'kysely';
import type { HistoryEntry } from '../migration-history.ts';
import { quoteName, quoteText } from '../sql/values.ts';
import { refusal } from './common.ts';

const ISO_TIME = "'%Y-%m-%dT%H:%M:%fZ'";

/** The Migrator orders its rows by time, so each must be later than the previous one. */
export function historyEntry(table: string, name: string): HistoryEntry {
  const next = `strftime(${ISO_TIME}, max(timestamp), '+0.001 seconds')`;
  return {
    table,
    columns: '"name" varchar(255) not null primary key, "timestamp" varchar(255) not null',
    isApplied: `total(name = ${quoteText(name)}) > 0`,
    isRevertible: true,
    row: {
      name: quoteText(name),
      timestamp: `(SELECT max(strftime(${ISO_TIME}, 'now'), ifnull(${next}, '')) FROM ${quoteName(table)})`,
    },
  };
}

/** Runs a migration's `up` function without a database, and returns the SQL that it sent. */
export async function recordSql(
  name: string,
  up: (kysely: Kysely<unknown>) => Promise<void>,
): Promise<string> {
  const statements: string[] = [];
  function record({ sql, parameters }: CompiledQuery): Promise<QueryResult<unknown>> {
    if (parameters.length > 0) {
      throw refusal(`migration "${name}" has a precompiled query with parameters: use sql\`…\``);
    }
    statements.push(sql);
    return Promise.resolve({
      get rows(): never {
        throw refusal(
          `migration "${name}" reads the result of ${sql}, but it is compiled without a ` +
            "database: use Kysely's Migrator, or transform the rows in SQL",
        );
      },
    });
  }
  let hasRolledBack = false;
  const dialect = {
    createDriver: () => driverFor(record, () => (hasRolledBack = true)),
    createQueryCompiler: () => new InliningCompiler(),
    createAdapter: () => new SqliteAdapter(),
    createIntrospector: (kysely: Kysely<unknown>) => new SqliteIntrospector(kysely),
  };
  await up(new Kysely({ dialect }));
  if (hasRolledBack) throw refusal(`migration "${name}" rolls back: use Kysely's Migrator`);
  // A statement may end with a line comment.
  return statements.map((sql) => `${sql}\n;\n`).join('');
}

/** The whole script is atomic, so a transaction inside it needs no statements. */
function driverFor(
  run: (query: CompiledQuery) => Promise<QueryResult<unknown>>,
  onRollback: () => void,
): Driver {
  const connection: DatabaseConnection = {
    executeQuery: <R>(query: CompiledQuery) => run(query) as Promise<QueryResult<R>>,
    streamQuery() {
      throw refusal("a compiled migration cannot read rows: use Kysely's Migrator");
    },
  };
  const nothing = (): Promise<void> => Promise.resolve();
  return {
    init: nothing,
    acquireConnection: () => Promise.resolve(connection),
    releaseConnection: nothing,
    beginTransaction: nothing,
    commitTransaction: nothing,
    rollbackTransaction: () => nothing().then(onRollback),
    destroy: nothing,
  };
}

/** A migration is a script, which has no parameters. */
class InliningCompiler extends SqliteQueryCompiler {
  protected override appendValue(value: unknown): void {
    this.append(literalOf(value));
  }
}

function literalOf(value: unknown): string {
  if (value === null) return 'NULL';
  if (typeof value === 'boolean') return value ? '1' : '0';
  if (typeof value === 'bigint' || (typeof value === 'number' && Number.isFinite(value))) {
    // In parentheses, so that `1-${-1}` does not begin a comment.
    return value < 0 ? `(${value})` : String(value);
  }
  if (value instanceof Uint8Array) return `x'${Buffer.from(value).toString('hex')}'`;
  if (typeof value === 'string') return quoteText(value);
  throw refusal(
    `a migration has a value of type ${typeof value} that SQLite cannot store: ` +
      'use null, a finite number, a bigint, a boolean, a string or a Uint8Array',
  );
}
