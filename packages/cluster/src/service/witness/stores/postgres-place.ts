/*
 * Finds the schema of the witness's table, and the role that uses it. Every node must get the same
 * answer, whichever `search_path` and role the program has left in the session that it borrows.
 */
import type { DirectConnections } from './postgres-direct.ts';
import { type Transactions, untilAborted } from './postgres-pool.ts';
import { type Rows, Session } from './postgres-session.ts';
import { actAs, encoded, identifier, literal, PREAMBLE, textIn } from './postgres-sql.ts';

export interface Place {
  /** The qualified name, as SQL. */
  readonly table: string;
  /** Undefined for the role of a new session, which may change with rotating credentials. */
  readonly role: string | undefined;
  readonly exists: boolean;
  /** True if the role may use the table or, if there is none, create it. */
  readonly isPermitted: boolean;
}

interface Search {
  readonly transactions: Transactions;
  readonly direct: DirectConnections | undefined;
  readonly signal: AbortSignal;
  readonly hasRecord: (place: Place) => Promise<boolean>;
}

/** Whose settings apply: the borrowed session's, a new session's, or those of the pool's hooks. */
type View = 'borrowed' | 'login' | 'prepared';

const AS_AT_LOGIN = `${actAs(undefined)}; SET LOCAL search_path TO DEFAULT`;

/** @param table NAME or SCHEMA.NAME */
export async function findPlace(table: string, search: Search): Promise<Place> {
  const { transactions, signal, hasRecord } = search;
  const statements = [PREAMBLE, lookUp(table, 'borrowed'), AS_AT_LOGIN, lookUp(table, 'login')];
  let rows = await transactions.run(statements.join('; '), signal);
  const login = placeIn(rows, table, 'login');
  const intended = await intendedPlace(table, login, search);
  if (intended === undefined && search.direct !== undefined) {
    // The first answer may be that of a direct connection, which no hook has prepared.
    rows = await transactions.runBorrowed(statements.join('; '), signal);
  }
  const borrowed = placeIn(rows, table, 'borrowed');
  const places = [intended ?? login, borrowed].filter((it) => it !== undefined);
  const permitted = places.filter((it) => it.isPermitted);
  const existing = permitted.filter((it) => it.exists);
  if (places[0]?.table !== places.at(-1)?.table) {
    // Releases up to 0.4.0 follow the borrowed session, whose path an unknown pool may have chosen.
    for (const place of intended ? existing : existing.toReversed()) {
      if (await hasRecord(place)) return place;
    }
  }
  // A table that the role may not use can hold the record, so no other takes its place.
  const wanted = (intended?.isPermitted ? intended : places.find((it) => it.exists))?.table;
  const chosen = [...permitted, ...places].find((it) => it.table === (wanted ?? it.table));
  if (chosen !== undefined) return chosen;
  throw new Error(`no schema exists for ${table}. Create one, and set table to SCHEMA.NAME`);
}

/** The place that follows from the pool's configuration alone, if that is known. */
async function intendedPlace(
  table: string,
  login: Place | undefined,
  { direct, signal }: Search,
): Promise<Place | undefined> {
  if (direct === undefined) return undefined;
  if (direct.hooks.length === 0) return direct.hasCheckoutHooks ? undefined : login;
  return untilAborted(signal, () => placeAfterHooks(table, direct, signal));
}

/**
 * Runs the hooks inside a transaction, because behind PgBouncer even a new connection has the
 * settings that others have left. Undefined if the server refuses the connection or a hook.
 */
async function placeAfterHooks(
  table: string,
  direct: DirectConnections,
  signal: AbortSignal,
): Promise<Place | undefined> {
  try {
    const client = await direct.connect();
    const session = new Session(client);
    const ask = async (): Promise<Place | undefined> => {
      const before = await session.query(`BEGIN; ${AS_AT_LOGIN}; ${lookUp(table, 'login')}`);
      for (const hook of direct.hooks) await hook(client);
      await session.drain();
      const after = await session.query(`${lookUp(table, 'prepared')}; ROLLBACK`);
      return placeIn([...before, ...after], table, 'prepared');
    };
    return await untilAborted(signal, ask).finally(() => session.release());
  } catch (error) {
    if ('severity' in Object(error)) return undefined;
    throw error;
  }
}

/** Resolves the name as PostgreSQL does, except that it ignores temporary tables. */
function lookUp(table: string, view: View): string {
  const [name, schema] = table.split('.').reverse();
  const path = schema === undefined ? 'current_schemas(false)' : `ARRAY[${literal(schema)}]`;
  const mayUse = ['SELECT', 'UPDATE'].map((it) => `has_any_column_privilege(c.oid, '${it}')`);
  const isPermitted = `has_schema_privilege(n.oid, 'USAGE')
    AND coalesce(${mayUse.join(' AND ')}, has_schema_privilege(n.oid, 'CREATE'))`;
  const found = `json_build_array(current_user, nspname, c.oid IS NOT NULL, ${isPermitted})::text`;
  return `SELECT ${encoded(found)} AS ${view}
    FROM unnest(${path}) WITH ORDINALITY AS path (name, rank)
    JOIN pg_catalog.pg_namespace n ON nspname = path.name AND n.oid <> pg_my_temp_schema()
    LEFT JOIN pg_catalog.pg_class c ON relnamespace = n.oid AND relname = ${literal(name!)}::name
    ORDER BY c.oid IS NULL, rank LIMIT 1`;
}

type Found = readonly [role: string, schema: string, exists: boolean, isPermitted: boolean];

function placeIn(rows: Rows, table: string, view: View): Place | undefined {
  const parse = (column: View) => JSON.parse(textIn(rows, column) ?? 'null') as Found | null;
  const found = parse(view);
  if (found === null) return undefined;
  const [role, schema, exists, isPermitted] = found;
  return {
    table: `${identifier(schema)}.${identifier(table.split('.').at(-1)!)}`,
    role: role === parse('login')?.[0] ? undefined : role,
    exists,
    isPermitted,
  };
}
