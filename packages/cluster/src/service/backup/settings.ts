/* The settings of scheduled backups and of the history, for servers and inside programs. */
import { resolve } from 'node:path';
import { type Given, problemInOptions, withDefaults } from '@bellwether/basics';
import type { HistoryBounds } from '@bellwether/storage';

/** Scheduled backups of the whole cluster. */
export interface BackupsOptions {
  /** On the node that is the leader when a backup is due. Created if missing. */
  readonly directory: string;
  /** Default: a day. */
  readonly everyMs?: number | undefined;
  /** The number of backups to keep in the directory. Default: 7. */
  readonly keep?: number | undefined;
}

export interface BackupsConfig extends BackupsOptions {
  readonly everyMs: number;
  readonly keep: number;
}

/** The options that make earlier states recoverable. */
export interface RecoveryOptions {
  /** Writes verified backups on a schedule. Set it on all replicas. Default: none. */
  readonly backups?: BackupsOptions | undefined;
  /**
   * Limits the old log files that are kept for point-in-time recovery of databases. Defaults: 1 GiB,
   * and a day or the time that `backups` span. A ClusterHost keeps none without this option.
   */
  readonly history?: Given<HistoryBounds> | undefined;
}

const DAY_MS = 86_400_000;
const YEAR_MS = 365 * DAY_MS;

export const HISTORY_DEFAULT: HistoryBounds = { ageMsMax: DAY_MS, bytesMax: 2 ** 30 };

/** The lowest and the highest value of each number in `history` and `backups`. */
export const BACKUP_RANGES = {
  ageMsMax: [0, 10 * YEAR_MS],
  bytesMax: [0, 2 ** 50],
  everyMs: [1_000, YEAR_MS],
  keep: [1, 10_000],
} as const;

/** @param base the directory against which a relative path is resolved */
export function resolveBackups(given: BackupsOptions, base = '.'): BackupsConfig {
  const { directory, everyMs = DAY_MS, keep = 7 } = given;
  return { everyMs, keep, directory: resolve(base, directory) };
}

/** A database is replayed from any backup, so the log since the oldest one is worth keeping. */
export function historyBoundsOf({ history = {}, backups }: RecoveryOptions): HistoryBounds {
  const { everyMs = 0, keep = 0 } = backups ? resolveBackups(backups) : {};
  const ageMsMax = Math.max(HISTORY_DEFAULT.ageMsMax, everyMs * keep);
  return withDefaults({ ...HISTORY_DEFAULT, ageMsMax }, history);
}

export function problemsInRecovery({ history, backups }: RecoveryOptions): readonly string[] {
  const problems = [
    ...problemsIn('history', history, { ageMsMax: true, bytesMax: true }),
    ...problemsIn('backups', backups, { directory: true, everyMs: true, keep: true }),
  ];
  if (backups === undefined || problems.length > 0) return problems;
  const isPath = typeof backups.directory === 'string' && backups.directory !== '';
  return isPath ? [] : ['backups.directory: must be a path'];
}

function problemsIn(
  option: string,
  given: object | undefined,
  known: Record<string, true>,
): readonly string[] {
  if (given === undefined) return [];
  const problem = problemInOptions(given, known);
  if (problem !== undefined) return [`${option}: ${problem}`];
  return Object.entries(BACKUP_RANGES).flatMap(([name, [min, max]]) => {
    const value = Reflect.get(given, name) as number | undefined;
    const isValid =
      value === undefined || (Number.isInteger(value) && value >= min && value <= max);
    return isValid ? [] : [`${option}.${name}: must be an integer from ${min} to ${max}`];
  });
}
