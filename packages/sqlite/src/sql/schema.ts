/** What the writer must know about the tables: their keys, and where a write to one can spread. */
import type { Connection } from './connection.ts';
import { countersCalledIn } from './counters.ts';
import { refused } from './failures.ts';
import { DATE_FUNCTIONS, temporaryRefused } from './refusals.ts';
import { callsOf, definitionOf, findOutside, targetsInTrigger } from './syntax.ts';
import { IS_OF_USER } from './temporary.ts';
import { closingOf, fold, hasWord, keyAt, sourceOf, type Tokens, tokensOf } from './tokens.ts';
import { quoteText } from './values.ts';

export interface KeyColumn {
  readonly name: string;
  readonly collation: string;
  readonly isDescending: boolean;
}

/** The facts that follow from the text of one CREATE statement. */
interface Facts {
  /** The stored columns of a table. */
  readonly columns: readonly string[];
  /** The order of a table's rows: its rowid, or the primary key of a WITHOUT ROWID table. */
  readonly key: readonly KeyColumn[];
  /** The rowid's column names and aliases. Empty for a WITHOUT ROWID table. */
  readonly rowidNames: readonly string[];
  /** The parents of foreign keys, and whether a change of the parent changes this table. */
  readonly parents: readonly { readonly name: string; readonly hasAction: boolean }[];
  /** The tables that a trigger writes. */
  readonly targets: readonly string[];
  /** When a trigger fires, such as "AFTER UPDATE OF price". */
  readonly event: string | undefined;
  /** Each call of a date function in an index, CHECK or generated column: 'name', arguments. */
  readonly dateCalls: readonly string[];
  readonly isDeferred: boolean;
  readonly replacesOnConflict: boolean;
  readonly callsChanges: boolean;
}

export interface Table extends Pick<Facts, 'columns' | 'key' | 'rowidNames'> {
  readonly name: string;
  readonly database: 'main' | 'temp';
  /** A shadow table stores the data of a virtual table. */
  readonly type: 'table' | 'view' | 'virtual' | 'shadow';
  /** Its CREATE statement. */
  readonly sql: string;
  readonly dateCalls: string[];
  /** When its triggers fire. */
  readonly events: Set<string>;
  /** The tables that its triggers and the actions of foreign keys write. */
  readonly spreadsTo: Set<Table>;
  readonly replacesOnConflict: boolean;
  /** Whether a foreign key with an action leads to it, or away from it. */
  hasActions: boolean;
  /** Whether a foreign key leads to it. */
  isParent: boolean;
  /** Whether it is the child or parent of a deferred foreign key, which COMMIT checks. */
  isDeferred: boolean;
}

interface Entry {
  readonly database: Table['database'];
  readonly type: string;
  readonly tableName: string;
  readonly sql: string;
  readonly facts: Facts;
}

export const SHADOW_NAME =
  /^(.*)_(?:config|content|data|docsize|idx|node|parent|rowid|segdir|segments|stat)$/is;
/** The conflict resolution FAIL, in any of its three places. */
export const MAY_FAIL = /(?:\bor|\bconflict|\()\s*\bfail\b/i;
export const ROWID_NAMES = ['rowid', '_rowid_', 'oid'];

type Row = [database: Table['database'], type: string, tableName: string, sql: string];

export class Schema {
  /** Tables and views, by their names in lower case. */
  readonly tables = new Map<string, Table>();
  /** Whether a trigger, view or default calls `changes()`. */
  readonly callsChanges: boolean;
  readonly #entries: readonly Entry[];

  /** @param previous saves parsing the definitions that have not changed */
  constructor(connection: Connection, previous?: Schema) {
    const known = new Map(previous && previous.#entries.map(({ sql, facts }) => [sql, facts]));
    const rows = connection.query(
      `SELECT 'main', type, tbl_name, sql FROM main.sqlite_schema WHERE sql IS NOT NULL UNION ALL
      SELECT 'temp', type, tbl_name, sql FROM temp.sqlite_schema WHERE ${IS_OF_USER}`,
    ) as Row[];
    checkTemporary(rows);
    this.#entries = rows.map(([database, type, tableName, sql]) => {
      const facts = known.get(sql) ?? factsOf(connection, type, tableName, sql);
      return { database, type, tableName, sql, facts };
    });
    this.callsChanges = this.#entries.some(({ facts }) => facts.callsChanges);
    const shadows = this.#entries.some(isVirtual) ? shadowTablesOf(connection) : [];
    for (const entry of this.#entries) {
      if (entry.type === 'table' || entry.type === 'view') this.#add(entry, shadows);
    }
    for (const entry of this.#entries) this.#link(entry);
  }

  get mayFail(): boolean {
    return this.#entries.some(({ sql }) => MAY_FAIL.test(sql));
  }

  find(name: string): Table | undefined {
    return this.tables.get(fold(name));
  }

  /** @param source as from `sourcesOf` */
  has(source: string): boolean {
    return this.tables.has(source) || this.find(source.replace(/^temp\./, ''))?.database === 'temp';
  }

  /** Whether a virtual table uses or reserves this name for its data. */
  isShadow(name: string): boolean {
    const table = this.find(name);
    if (table !== undefined) return table.type === 'shadow';
    const owner = SHADOW_NAME.exec(name)?.[1];
    return owner !== undefined && this.find(owner)?.type === 'virtual';
  }

  /** The tables that a write to `table` can change, including itself. */
  reachOf(table: Table): Table[] {
    const reach = new Set([table]);
    for (const { spreadsTo } of reach) for (const next of spreadsTo) reach.add(next);
    return [...reach];
  }

  /** The tables that a write to this one can reach, and in which a cascade may then repeat itself. */
  cyclesFrom(name: string): Table[] {
    const start = this.find(name);
    return (start === undefined ? [] : this.reachOf(start)).filter(
      (table) =>
        table.hasActions && [...table.spreadsTo].some((it) => this.reachOf(it).includes(table)),
    );
  }

  #add(entry: Entry, shadows: readonly string[]): void {
    const { tableName: name, facts } = entry;
    const stored = isVirtual(entry) ? 'virtual' : shadows.includes(name) ? 'shadow' : 'table';
    this.tables.set(fold(name), {
      name,
      database: entry.database,
      type: entry.type === 'view' ? 'view' : stored,
      columns: facts.columns,
      key: facts.key,
      rowidNames: facts.rowidNames,
      replacesOnConflict: facts.replacesOnConflict,
      isDeferred: facts.isDeferred,
      sql: entry.sql,
      dateCalls: [],
      events: new Set(),
      spreadsTo: new Set(),
      hasActions: false,
      isParent: false,
    });
  }

  #link({ tableName, facts }: Entry): void {
    const table = this.find(tableName);
    if (table === undefined) return;
    table.dateCalls.push(...facts.dateCalls);
    if (facts.event !== undefined) table.events.add(facts.event);
    for (const name of facts.targets) {
      const target = this.find(name);
      if (target !== undefined) table.spreadsTo.add(target);
    }
    for (const { name, hasAction } of facts.parents) {
      const parent = this.find(name);
      if (parent === undefined) continue;
      parent.isParent = true;
      parent.isDeferred ||= facts.isDeferred;
      if (!hasAction) continue;
      parent.spreadsTo.add(table);
      parent.hasActions = table.hasActions = true;
    }
  }
}

/** Refuses the TEMP objects that could not be guarded, or dropped without a trace. */
function checkTemporary(rows: readonly Row[]): void {
  for (const row of rows.filter(([database]) => database === 'temp')) {
    const [, type, table, sql] = row;
    const others = rows.filter((it) => it !== row && fold(it[2]) === fold(table));
    if (type === 'trigger') {
      // Their order would depend on the history of the connection.
      if (!others.some((it) => it[0] === 'temp' && it[1] === type)) continue;
      throw temporaryRefused(`trigger beside another on ${table}`);
    }
    if (others.some(([database]) => database === 'main')) {
      throw refused(`the TEMP ${type} ${table}`, 'it would hide an ordinary one; rename it');
    }
    const word = [...tokensOf(sql)].find(
      ({ key }) => key === 'autoincrement' || key === 'references',
    );
    if (word !== undefined) throw temporaryRefused(`table with ${word.key.toUpperCase()}`);
  }
}

const isVirtual = ({ sql }: { sql: string }): boolean => sql.startsWith('CREATE VIRTUAL ');

const shadowTablesOf = (connection: Connection): string[] =>
  connection.query("SELECT name FROM pragma_table_list WHERE type = 'shadow'").flat() as string[];

function factsOf(connection: Connection, type: string, tableName: string, sql: string): Facts {
  const tokens = [...tokensOf(sql)];
  const isTable = type === 'table' && !isVirtual({ sql });
  const indexed = type === 'index' ? [tokens.slice(findOutside(tokens, 0, '('))] : [];
  return {
    ...(isTable ? layoutOf(connection, tableName) : { columns: [], key: [], rowidNames: [] }),
    parents: isTable ? parentsOf(connection, tableName) : [],
    targets: type === 'trigger' ? targetsInTrigger(tokens).map(({ name }) => name) : [],
    event: type === 'trigger' ? eventOf(sql, tokens) : undefined,
    dateCalls: (isTable ? computedExpressionsOf(tokens) : indexed).flatMap((expression) =>
      dateCallsOf(sql, expression),
    ),
    isDeferred: isTable && hasWord(tokens, 'deferred'),
    replacesOnConflict: hasWord(tokens, 'replace'),
    callsChanges: countersCalledIn(tokens).includes('changes'),
  };
}

const eventOf = (sql: string, tokens: Tokens): string => {
  const { end } = definitionOf(tokens).object;
  return sourceOf(sql, tokens.slice(end, findOutside(tokens, end, 'on')));
};

/** PRAGMA statements, because a user's table could hide a function such as pragma_table_info. */
function describe<Row>(connection: Connection, pragma: string, name: string): Row[] {
  return connection.query(`PRAGMA ${pragma}(${quoteText(name)})`) as Row[];
}

function layoutOf(
  connection: Connection,
  table: string,
): Pick<Facts, 'columns' | 'key' | 'rowidNames'> {
  type ColumnRow = [unknown, name: string, unknown, unknown, unknown, pk: number, hidden: number];
  type KeyRow = [unknown, unknown, name: string, desc: number, collation: string, isKey: number];
  const all = describe<ColumnRow>(connection, 'table_xinfo', table);
  const VIRTUAL_COLUMN = 2;
  const columns = all.filter((row) => row[6] !== VIRTUAL_COLUMN).map((row) => row[1]);
  // For a table's name, this pragma returns rows only if the table is WITHOUT ROWID.
  const key = describe<KeyRow>(connection, 'index_xinfo', table)
    .filter((row) => row[5] === 1)
    .map(([, , name, desc, collation]) => ({ name, collation, isDescending: desc === 1 }));
  if (key.length > 0) return { columns, key, rowidNames: [] };
  const free = ROWID_NAMES.filter((name) => !all.some((row) => fold(row[1]) === name));
  if (free[0] === undefined) {
    throw refused(`the table ${table}`, 'its columns hide rowid, _rowid_ and oid; rename one');
  }
  return {
    columns,
    key: [{ name: free[0], collation: 'BINARY', isDescending: false }],
    rowidNames: [...free, ...all.filter((row) => row[5] > 0).map((row) => row[1])],
  };
}

function parentsOf(connection: Connection, table: string): Facts['parents'] {
  type KeyRow = [
    unknown,
    unknown,
    parent: string,
    unknown,
    unknown,
    update: string,
    remove: string,
  ];
  return describe<KeyRow>(connection, 'foreign_key_list', table).map((row) => ({
    name: row[2],
    hasAction: /CASCADE|SET/.test(row[5] + row[6]),
  }));
}

/** The expressions of a table's CHECK constraints and generated columns. */
function computedExpressionsOf(tokens: Tokens): Tokens[] {
  return tokens.flatMap(({ key }, at) =>
    (key === 'check' || key === 'as') && keyAt(tokens, at + 1) === '('
      ? [tokens.slice(at + 1, closingOf(tokens, at + 1))]
      : [],
  );
}

function dateCallsOf(sql: string, expression: Tokens): string[] {
  return callsOf(expression, DATE_FUNCTIONS).map(({ name, args }) =>
    args.length === 0 ? quoteText(name) : `${quoteText(name)}, ${sourceOf(sql, args)}`,
  );
}
