/** The SQL that cannot be replicated, with the remedy for each. */
import type { SqlError } from '../errors.ts';
import { refused } from './failures.ts';
import {
  callsOf,
  type Definition,
  findOutside,
  type QualifiedName,
  qualifiedNameAt,
  sourcesOf,
  targetsInTrigger,
} from './syntax.ts';
import { fold, keyAt, nameOf, type Tokens } from './tokens.ts';

const RESERVED_PREFIX = '_bellwether_';

/** A write to sqlite_schema changes this table instead. */
export const SCHEMA_COPY = 'temp._bellwether_schema';

const ONE_FILE = 'only the main database is replicated; copy the data into its tables';
const USE_BATCH = 'every call is atomic; use batch() or transaction() for several statements';
export const USE_QUERY = 'its result may differ between replicas; use it in a separate query';
const USE_TRANSACTION = 'it differs between replicas; read it with a query inside transaction()';

const VERBS = new Map([
  ['attach', ONE_FILE],
  ['detach', ONE_FILE],
  ...['begin', 'commit', 'end', 'rollback', 'savepoint', 'release'].map(
    (verb) => [verb, USE_BATCH] as const,
  ),
]);

const NATIVE_CODE_FUNCTIONS = new Set(['load_extension', 'fts3_tokenizer']);

/** These describe the connection or the build of SQLite, or exist only in some builds. */
export const LOCAL_FUNCTIONS = new Set([
  ...'total_changes sqlite_version sqlite_source_id sqlite_offset sqlite_log'.split(' '),
  ...'sqlite_compileoption_get sqlite_compileoption_used fts5_source_id'.split(' '),
  ...'soundex median percentile percentile_cont percentile_disc'.split(' '),
]);

export const DATE_FUNCTIONS = new Set(
  'date time datetime julianday unixepoch strftime timediff'.split(' '),
);

const MODULES = 'fts3 fts4 fts5 fts4aux fts5vocab fts3tokenize rtree rtree_i32 geopoly'.split(' ');

/** Pragmas whose result depends only on the replicated contents. */
export const CONTENT_PRAGMAS = new Set([
  ...'table_info table_xinfo index_list index_info index_xinfo'.split(' '),
  ...'foreign_key_list foreign_key_check user_version application_id'.split(' '),
]);

const LOCAL_TABLES =
  /^(?:dbstat|bytecode|tables_used|sqlite_(?:dbpage|stmt|stat4|temp_\w+)|pragma_\w+|temp\..*)$/;

/** Throws for SQL that may not even be a query. */
export function checkStatement(tokens: Tokens): void {
  const verb = keyAt(tokens, 0);
  const remedy = VERBS.get(verb);
  if (remedy !== undefined) throw refused(verb.toUpperCase(), remedy);
  if (verb === 'vacuum' && (tokens.length > 2 || !['', 'main'].includes(fold(nameOf(tokens[1]))))) {
    throw refused('VACUUM with INTO or another database', 'use backup() for a copy');
  }
  const [call] = callsOf(withoutIndexHead(tokens), NATIVE_CODE_FUNCTIONS);
  if (call !== undefined) throw refused(`${call.name}()`, 'extensions cannot be loaded');
}

/** Returns the error for running a statement on every replica, if there is one. */
export function refusalInWrite(tokens: Tokens): SqlError | undefined {
  const [call] = callsOf(withoutIndexHead(tokens), LOCAL_FUNCTIONS);
  if (call !== undefined) return localFunctionRefused(call.name);
  const identifiers = tokens.filter(({ type }) => type === 'word' || type === 'quoted');
  const reserved = [...identifiers.map(nameOf), ...sourcesOf(tokens)].find(isReserved);
  return reserved === undefined ? undefined : reservedRefused(reserved);
}

/** In "CREATE INDEX i ON name (", the name is a table. */
function withoutIndexHead(tokens: Tokens): Tokens {
  const isIndex = keyAt(tokens, 0) === 'create' && ['index', 'unique'].includes(keyAt(tokens, 1));
  return isIndex ? tokens.slice(findOutside(tokens, 0, '(')) : tokens;
}

/** The sources that describe this replica, unless the schema has a table of that name. */
export function localSourcesOf(tokens: Tokens): string[] {
  return sourcesOf(tokens).filter(
    (name) => LOCAL_TABLES.test(name) && !CONTENT_PRAGMAS.has(name.replace(/^pragma_/, '')),
  );
}

/** Checks an INSERT, REPLACE, UPDATE or DELETE. */
export function checkModification(tokens: Tokens, verb: number, target: QualifiedName): void {
  if (fold(target.name) !== 'sqlite_sequence') checkTarget(target);
  const key = keyAt(tokens, verb);
  if ((key === 'update' || key === 'delete') && findOutside(tokens, verb, 'order', 'limit') >= 0) {
    throw refused(
      `${key.toUpperCase()} with ORDER BY or LIMIT`,
      'only some builds of SQLite have it; use WHERE rowid IN (SELECT rowid ... LIMIT n)',
    );
  }
}

export const isTemporary = ({ modifier, object, table }: Definition): boolean =>
  modifier.startsWith('temp') || object.schema === 'temp' || table?.schema === 'temp';

/** Checks a CREATE, ALTER or DROP. */
export function checkDefinition(tokens: Tokens, definition: Definition): void {
  const { type, modifier, object, table } = definition;
  if (modifier === 'virtual' && isTemporary(definition)) throw temporaryRefused('virtual table');
  const written = type === 'trigger' ? targetsInTrigger(tokens) : [];
  for (const target of [object, ...(table ? [table] : []), ...written]) checkTarget(target);
  // A string can name a table in REFERENCES or in a virtual table's arguments.
  const reserved = type === 'table' ? tokens.map(nameOf).find(isReserved) : undefined;
  if (reserved !== undefined) throw reservedRefused(reserved);
  if (modifier === 'virtual') checkModule(fold(qualifiedNameAt(tokens, object.end + 1).name));
  // Refusing the definition is clearer than refusing every later INSERT.
  if (type !== 'view') checkTimeModifier(zoneModifierOf(tokens) ?? '');
}

/** The first argument of a date function that depends on the time zone. */
export function zoneModifierOf(tokens: Tokens): string | undefined {
  return callsOf(tokens, DATE_FUNCTIONS)
    .flatMap(({ args }) => args.filter(({ type }) => type === 'string'))
    .map((token) => fold(nameOf(token)))
    .find(isZoneModifier);
}

const isZoneModifier = (word: string): boolean => word === 'localtime' || word === 'utc';

function checkModule(name: string): void {
  if (name === '' || MODULES.includes(name)) return;
  throw refused(`the virtual table module ${name}`, `use one of ${MODULES.join(', ')}`);
}

function checkTarget({ name }: QualifiedName): void {
  if (isReserved(name)) throw reservedRefused(name);
  if (fold(name).startsWith('sqlite_')) {
    throw refused(`changing ${name}`, 'SQLite reserves the prefix sqlite_ for its own tables');
  }
}

/** @param modifier an argument of a date function, in lower case */
export function checkTimeModifier(modifier: string): void {
  if (!isZoneModifier(modifier)) return;
  throw refused(
    `the modifier '${modifier}' in a write`,
    'replicas may be in different time zones; store UTC, and convert it in queries',
  );
}

export const isReserved = (name: string): boolean => fold(name).startsWith(RESERVED_PREFIX);

export const localFunctionRefused = (name: string): SqlError =>
  refused(`${name}() in a write`, name === 'total_changes' ? USE_TRANSACTION : USE_QUERY);

const reservedRefused = (name: string): SqlError =>
  refused(`${name} in a write`, `the prefix ${RESERVED_PREFIX} is reserved; use another name`);

export const temporaryRefused = (what: string): SqlError =>
  refused(`a TEMP ${what}`, 'use an ordinary one, and drop it afterwards');
