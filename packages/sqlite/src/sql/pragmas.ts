/** The allow-list of pragmas. SQLite applies many of them as soon as they are prepared. */
import { COUNTERS, countersIn, KEPT_VERSION } from './counters.ts';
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
  /** Changes no result, or asks for what is the case by the end of the transaction. */
  | 'ignored'
  /** Applies to a whole script, because SQLite ignores it inside a transaction. */
  | 'foreignKeysOff'
  /** See `expectingActions`. */
  | 'foreignKeysOn'
  /** See `addDeleteActions`. */
  | 'deleteActionsOn'
  | 'deleteActionsOff'
  /** See `countersPragma`. */
  | 'setCounters';

interface PragmaEffect {
  readonly kind: PragmaKind;
  readonly version?: 2 | 3;
  readonly substitute?: string;
}

/** Not one of SQLite's. `classifyScript` inserts it. */
export const DELETE_ACTIONS = 'bellwether_delete_actions';

/** Programs set these at startup. They change no result, and the replicas have their own values. */
const TUNING = new Set([
  ...'busy_timeout synchronous cache_size cache_spill temp_store mmap_size page_size'.split(' '),
  ...'auto_vacuum wal_autocheckpoint journal_size_limit locking_mode threads fullfsync'.split(' '),
  ...'checkpoint_fullfsync analysis_limit soft_heap_limit trusted_schema encoding'.split(' '),
  ...'cell_size_check automatic_index writable_schema'.split(' '),
]);
const HOUSEKEEPING = new Set(['optimize', 'wal_checkpoint', 'incremental_vacuum', 'shrink_memory']);
/** These would change what statements do. */
const ALWAYS_OFF = new Set([
  ...'recursive_triggers legacy_alter_table case_sensitive_like query_only'.split(' '),
  ...'ignore_check_constraints read_uncommitted secure_delete count_changes'.split(' '),
]);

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
export function classifyPragma(tokens: Tokens): PragmaEffect {
  const { schema, name: written, end } = qualifiedNameAt(tokens, 1);
  const name = fold(written);
  const token = tokens[end + 1];
  const argument = token && (nameOf(token) || token.text);
  const kind = argument === undefined ? kindOfGetter(name) : kindOf(name, argument);
  const effect = kind === undefined ? effectInVersion2(name, argument) : { kind };
  if (effect !== undefined && schema !== 'temp') return effect;
  throw refused(
    `PRAGMA ${schema === '' ? '' : `${schema}.`}${name}`,
    ALWAYS_OFF.has(name)
      ? 'it is off on all replicas; leave it out'
      : 'the replicas manage their own connections and files; leave it out',
  );
}

function effectInVersion2(name: string, argument: string | undefined): PragmaEffect | undefined {
  const version = 2;
  const isOff = SWITCH.get(fold(argument ?? '')) === false;
  if (name === 'journal_mode')
    return { kind: 'query', version, substitute: "SELECT 'wal' AS journal_mode" };
  if (name === DELETE_ACTIONS)
    return { kind: isOff ? 'deleteActionsOff' : 'deleteActionsOn', version };
  if (name === COUNTERS) {
    const counters = countersIn(argument ?? '');
    const first = counters?.isKept === true ? KEPT_VERSION : version;
    return counters && { kind: 'setCounters', version: first, substitute: argument! };
  }
  const isHarmless = TUNING.has(name) || HOUSEKEEPING.has(name) || (ALWAYS_OFF.has(name) && isOff);
  return isHarmless ? { kind: 'ignored', version } : undefined;
}

function kindOfGetter(name: string): PragmaKind | undefined {
  if (CONTENT_PRAGMAS.has(name)) return 'query';
  const isLocal = [LOCAL_REPORTS, LOCAL_PROPERTIES, TUNING].some((names) => names.has(name));
  return isLocal ? 'localQuery' : undefined;
}

function kindOf(name: string, argument: string): PragmaKind | undefined {
  if (HEADER_FIELDS.has(name)) return 'setting';
  if (CONTENT_PRAGMAS.has(name)) return 'query';
  if (LOCAL_REPORTS.has(name)) return 'localQuery';
  const isOn = SWITCH.get(fold(argument));
  if (isOn === undefined) return undefined;
  if (name === 'foreign_keys') return isOn ? 'foreignKeysOn' : 'foreignKeysOff';
  // Switching it off would make SQLite forget the violations that it has deferred.
  if (name === 'defer_foreign_keys') return isOn ? 'setting' : 'ignored';
  return undefined;
}
