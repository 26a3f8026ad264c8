/* The replicated side of an import: a file arrives in a table, and then replaces the database. */
import type { CommandContext } from '@bellwether/cluster';
import type { ImportStep } from '../machine/commands.ts';
import type { Connection } from '../sql/connection.ts';

/** 'staged' lasts from the 'finish' command until this replica has installed the file. */
export interface ImportState {
  readonly phase: 'copying' | 'staged' | 'done';
  readonly attempt: number;
  /** The replica that sends the file. */
  readonly origin: number;
  /** The log index of its latest step. */
  readonly index: number;
  /** The bytes received so far. */
  readonly bytes: number;
  /** Set if a script sends the file, which has the database's own tables too. */
  readonly load?: { readonly followsImport: boolean };
}

export const isLoading = (state: ImportState | undefined): boolean =>
  state?.load !== undefined && state.phase !== 'done';

/** Chunks by their offset in the file. Those of an earlier attempt are overwritten or ignored. */
const CREATE = `CREATE TABLE IF NOT EXISTS _bellwether_import
  (at INTEGER PRIMARY KEY, bytes BLOB NOT NULL)`;

/** True if an import would replace nothing. */
export function isEmpty(connection: Connection): boolean {
  const sql = `SELECT 1 FROM sqlite_schema
    WHERE tbl_name NOT GLOB '_bellwether_*' AND tbl_name NOT GLOB 'sqlite_*' LIMIT 1`;
  return connection.query(sql).length === 0;
}

/** @returns the next state; `state` itself if the step is refused */
export function applyImportStep(
  connection: Connection,
  state: ImportState | undefined,
  step: ImportStep,
  { index, origin }: CommandContext,
): ImportState | undefined {
  if (step.step === 'load') {
    if (state !== undefined && state.phase !== 'done') return state;
    connection.exec(CREATE);
    const load = { followsImport: state !== undefined };
    return { phase: 'copying', attempt: index, origin, index, bytes: 0, load };
  }
  if (state !== undefined && state.phase !== 'copying') return state;
  if (step.step === 'begin') {
    if ((state?.index ?? 0) !== step.stalledAt || !isEmpty(connection)) return state;
    connection.exec(CREATE);
    return { phase: 'copying', attempt: index, origin, index, bytes: 0 };
  }
  if (state?.attempt !== step.attempt || ('at' in step && step.at !== state.bytes)) return state;
  switch (step.step) {
    case 'heartbeat':
      return { ...state, index };
    case 'chunk':
      connection.query('REPLACE INTO _bellwether_import VALUES (?, ?)', step.at, step.bytes);
      return { ...state, index, bytes: state.bytes + step.bytes.length };
    case 'finish':
      return { ...state, index, phase: 'staged' };
    case 'cancel':
      connection.exec('DROP TABLE _bellwether_import');
      return state.load?.followsImport ? { ...state, phase: 'done' } : undefined;
  }
}

export function* stagedChunks(connection: Connection, state: ImportState): Generator<Uint8Array> {
  const chunkAt = connection.compile('SELECT bytes FROM _bellwether_import WHERE at = ?');
  for (let at = 0; at < state.bytes;) {
    const chunk = chunkAt(at)[0]![0] as Uint8Array;
    at += chunk.length;
    yield chunk;
  }
}
