/** The allow-list of pragmas. SQLite applies many of them as soon as they are prepared. */
import { refused } from './failures.ts';
import { CONTENT_PRAGMAS } from './refusals.ts';
import { qualifiedNameAt } from './syntax.ts';
import { fold, nameOf, type Tokens } from './tokens.ts';

export type PragmaKind =
  /** Reads the replicated contents. */
  | 'query'
  /** Reads a property of this replica. */
  | 'localQuery'
  /** Changes the file's header or the current transaction. */
  | 'setting'
  /** Asks for what is already the case, or will be at the end of the transaction. */
  | 'ignored'
  /** Applies to a whole script, because SQLite ignores it inside a transaction. */
  | 'foreignKeysOff';

const HEADER_FIELDS = new Set(['user_version', 'application_id']);
const LOCAL_REPORTS = new Set(['table_list', 'integrity_check', 'quick_check']);
const LOCAL_PROPERTIES = new Set([
  ...'page_count page_size freelist_count encoding journal_mode schema_version'.split(' '),
  ...'foreign_keys compile_options database_list collation_list function_list'.split(' '),
  ...'module_list pragma_list'.split(' '),
]);

const SWITCH = new Map([
  ...['on', 'true', 'yes', '1'].map((word) => [word, true] as const),
  ...['off', 'false', 'no', '0'].map((word) => [word, false] as const),
]);

/** @throws SqlError SQL_REFUSED */
export function classifyPragma(tokens: Tokens): PragmaKind {
  const { schema, name: written, end } = qualifiedNameAt(tokens, 1);
  const name = fold(written);
  const argument = tokens[end + 1];
  const kind =
    argument === undefined ? kindOfGetter(name) : kindOf(name, nameOf(argument) || argument.text);
  if (kind !== undefined && schema !== 'temp') return kind;
  throw refused(
    `PRAGMA ${schema === '' ? '' : `${schema}.`}${name}`,
    name === 'optimize'
      ? "it depends on one replica's past queries; run ANALYZE"
      : 'the replicas manage their own connections and files; leave it out',
  );
}

function kindOfGetter(name: string): PragmaKind | undefined {
  if (CONTENT_PRAGMAS.has(name)) return 'query';
  return LOCAL_REPORTS.has(name) || LOCAL_PROPERTIES.has(name) ? 'localQuery' : undefined;
}

function kindOf(name: string, argument: string): PragmaKind | undefined {
  if (HEADER_FIELDS.has(name)) return 'setting';
  if (CONTENT_PRAGMAS.has(name)) return 'query';
  if (LOCAL_REPORTS.has(name)) return 'localQuery';
  const isOn = SWITCH.get(fold(argument));
  if (isOn === undefined) return undefined;
  if (name === 'foreign_keys') return isOn ? 'ignored' : 'foreignKeysOff';
  // Switching it off would make SQLite forget the violations that it has deferred.
  if (name === 'defer_foreign_keys') return isOn ? 'setting' : 'ignored';
  return undefined;
}
