/* One replica sends the file through the log. The others wait, and take over if it goes silent. */
import { join, resolve, sep } from 'node:path';
import { realTime } from '@bellwether/basics';
import { withMount } from '@bellwether/cluster/internal';
import { NODE_LIMITS } from '../limits.ts';
import { IMPORT_COPY_FILE } from '../machine/database-machine.ts';
import type { OpenState } from '../machine/open-state.ts';
import { awaitControl, readCurrent, untimed, valueOf } from '../replica.ts';
import type { DatabaseCluster } from '../machine/database-cluster.ts';
import type { Log, Replica } from '../replica.ts';
import { Attempt, type ProposeStep } from './attempt.ts';
import { copySource, importError, isPresent, versionOfDatabase } from './source.ts';
import { type ImportState, isLoading } from './staging.ts';
import { standaloneReplicasIn } from './standalone-directory.ts';

export interface ImportOptions {
  readonly importFrom: string | undefined;
  readonly signal: AbortSignal | undefined;
  readonly log: Log;
}

const NOT_NEW =
  'cannot be imported, because this database already has tables. Remove the option, or start ' +
  'all replicas with it and with empty data directories';

const WAITING =
  'waiting for the import: start a replica that has the file, with the option importFrom';

/** True if this replica neither has to import nor to wait for an import. */
export function isImportSettled(state: OpenState, importFrom: string | undefined): boolean {
  const { phase, load } = state.control.import ?? {};
  if (load !== undefined && (load.followsImport || importFrom === undefined)) return true;
  return phase === 'done' || (phase === undefined && importFrom === undefined);
}

/** Resolves when `isImportSettled` holds for the current state. */
export async function settleImport(replica: Replica, options: ImportOptions): Promise<void> {
  const { importFrom: file, signal } = options;
  const silence = new Silence();
  const look = (state: OpenState) =>
    isImportSettled(state, file) && !isLoading(state.control.import)
      ? undefined
      : { control: state.control, isEmpty: state.isEmpty };
  for (;;) {
    const seen = await readCurrent(replica, look, untimed(signal));
    if (seen === undefined) return;
    const running = seen.control.import;
    if (isLoading(running)) {
      await awaitControl(replica, seen.control, NODE_LIMITS.importHeartbeatMs, signal);
      continue;
    }
    const silentMs = silence.sinceChangeOf(running);
    if (!seen.isEmpty) throw importError(file!, NOT_NEW);
    const isOwn = running?.origin === replica.cluster.id;
    const isSilent = silentMs >= NODE_LIMITS.importSilenceMsMax;
    const isVacant = running === undefined || isOwn || isSilent;
    if (isVacant && file !== undefined && (await hasSource(replica, file, signal))) {
      await send(replica, file, running?.index ?? 0, options);
      continue;
    }
    if (running === undefined && (replica.isAlone || silentMs >= NODE_LIMITS.importBeginMsMax)) {
      const fault = (await isPresent(file!, signal))
        ? 'holds no standalone database'
        : 'does not exist';
      throw importError(file!, `${fault}${replica.isAlone ? '' : ' on any running replica'}`);
    }
    if (isSilent) silence.warnOnce(options.log);
    await awaitControl(replica, seen.control, NODE_LIMITS.importHeartbeatMs, signal);
  }
}

/** Every replica of an application has its `dataDir`, but only some have the database in it. */
async function hasSource({ isAlone, machine }: Replica, path: string, signal?: AbortSignal) {
  const isOwn = !isAlone && resolve(machine.directory).startsWith(resolve(path) + sep);
  return isOwn ? standaloneReplicasIn(path).length > 0 : await isPresent(path, signal);
}

/** Measures how long an import has made no progress, or none has begun. */
class Silence {
  #index: number | undefined;
  #sinceMs: number | undefined;
  #hasWarned = false;

  sinceChangeOf(state: ImportState | undefined): number {
    if (this.#sinceMs === undefined || state?.index !== this.#index) {
      this.#index = state?.index;
      this.#sinceMs = realTime.nowMs();
    }
    return realTime.nowMs() - this.#sinceMs;
  }

  warnOnce(log: Log): void {
    if (this.#hasWarned) return;
    this.#hasWarned = true;
    log(WAITING, 'warn');
  }
}

/** @param stalledAt the index of the last step of the attempt to replace, or 0 */
async function send(
  { cluster, machine }: Replica,
  file: string,
  stalledAt: number,
  options: ImportOptions,
): Promise<void> {
  const log: Log = (text, level) => options.log(`importing ${file}: ${text}`, level);
  const reporting = { log, signal: options.signal };
  const propose: ProposeStep = (step, call) => cluster.propose(step, call).then(valueOf);
  const copy = join(machine.directory, IMPORT_COPY_FILE);
  let version: string | undefined;
  const write = async (): Promise<void> => {
    version = await copySource(file, copy, machine.transactions, reporting);
  };
  const begin = { kind: 'import', step: 'begin', stalledAt } as const;
  const hasArrived = await new Attempt(propose, reporting).run(begin, copy, write);
  if (!hasArrived) return;
  options.log(`imported ${file}`, 'info');
  if (version !== undefined) warnOfLaterWrites(file, version, cluster, options.log);
}

/** In a rolling deploy, the program that had the file may still be running. */
function warnOfLaterWrites(
  file: string,
  version: string,
  cluster: DatabaseCluster,
  log: Log,
): void {
  // A mount that hangs is given up at once, so that it delays no exit.
  const look = () =>
    withMount(file, AbortSignal.abort(), (files) => versionOfDatabase(files, file));
  let pauseMs: number = NODE_LIMITS.importedCheckMs;
  const check = async (): Promise<void> => {
    if (cluster.failure !== undefined) return;
    const current = await look().catch(() => version);
    if (current === undefined) return;
    // Each look starts a process.
    pauseMs = Math.min(2 * pauseMs, NODE_LIMITS.importedCheckMsMax);
    if (current === version) return later();
    log(
      `${file} has changed since it was imported, and this database lacks those writes: stop the ` +
        'program that writes to it, and copy its new rows or import it into a new database',
      'warn',
    );
  };
  const later = (): void => void realTime.setTimeout(() => void check(), pauseMs).unref();
  later();
}
