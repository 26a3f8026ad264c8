/* One replica sends the file through the log. The others wait, and take over if it goes silent. */
import { existsSync, statSync } from 'node:fs';
import { join, resolve, sep } from 'node:path';
import { realTime } from '@bellwether/basics';
import { isClusterError } from '@bellwether/cluster';
import { removeDatabase } from '../files/journals.ts';
import { NODE_LIMITS } from '../limits.ts';
import type { ImportStep } from '../machine/commands.ts';
import { IMPORT_COPY_FILE } from '../machine/database-machine.ts';
import type { OpenState } from '../machine/open-state.ts';
import { awaitControl, ignore, pause, readCurrent, untimed, valueOf } from '../replica.ts';
import { type Log, type Replica } from '../replica.ts';
import { chunksOf, copySource, importError } from './source.ts';
import type { ImportState } from './staging.ts';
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
  const phase = state.control.import?.phase;
  return phase === 'done' || (phase === undefined && importFrom === undefined);
}

/** Resolves when `isImportSettled` holds for the current state. */
export async function settleImport(replica: Replica, options: ImportOptions): Promise<void> {
  const { importFrom: file, signal } = options;
  const silence = new Silence();
  const look = (state: OpenState) =>
    isImportSettled(state, file) ? undefined : { control: state.control, isEmpty: state.isEmpty };
  for (;;) {
    const seen = await readCurrent(replica, look, untimed(signal));
    if (seen === undefined) return;
    const running = seen.control.import;
    const silentMs = silence.sinceChangeOf(running);
    if (!seen.isEmpty) throw importError(file!, NOT_NEW);
    const isOwn = running?.origin === replica.cluster.id;
    const isSilent = silentMs >= NODE_LIMITS.importSilenceMsMax;
    const isVacant = running === undefined || isOwn || isSilent;
    if (isVacant && file !== undefined && hasSource(replica, file)) {
      await new Attempt(replica, file, options).run(running?.index ?? 0);
      continue;
    }
    if (running === undefined && (replica.isAlone || silentMs >= NODE_LIMITS.importBeginMsMax)) {
      const fault = existsSync(file!) ? 'holds no standalone database' : 'does not exist';
      throw importError(file!, `${fault}${replica.isAlone ? '' : ' on any running replica'}`);
    }
    if (isSilent) silence.warnOnce(options.log);
    await awaitControl(replica, seen.control, NODE_LIMITS.importHeartbeatMs, signal);
  }
}

/** Every replica of an application has its `dataDir`, but only some have the database in it. */
function hasSource({ isAlone, machine }: Replica, path: string): boolean {
  const isOwn = !isAlone && resolve(machine.directory).startsWith(resolve(path) + sep);
  return isOwn ? standaloneReplicasIn(path).length > 0 : existsSync(path);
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

/** This replica's attempt to send the file. It ends early if another replica takes over. */
class Attempt {
  readonly #replica: Replica;
  readonly #file: string;
  readonly #options: ImportOptions;

  constructor(replica: Replica, file: string, options: ImportOptions) {
    this.#replica = replica;
    this.#file = file;
    this.#options = options;
  }

  /** @param stalledAt the index of the last step of the attempt to replace, or 0 */
  async run(stalledAt: number): Promise<void> {
    const attempt = await this.#propose({ kind: 'import', step: 'begin', stalledAt });
    if (attempt === undefined) return;
    const copy = join(this.#replica.machine.directory, IMPORT_COPY_FILE);
    const ended = new AbortController();
    void this.#sendHeartbeats(attempt, ended.signal);
    try {
      this.#options.log(`importing ${this.#file}: verifying it`, 'info');
      await copySource(this.#file, copy, this.#replica.machine.transactions, this.#options.signal);
      await this.#send(attempt, copy);
    } catch (error) {
      // Lets another replica try at once.
      const cancel = { kind: 'import', step: 'cancel', attempt } as const;
      const timeoutMs = NODE_LIMITS.importHeartbeatMs;
      await this.#replica.cluster.propose(cancel, { timeoutMs }).catch(ignore);
      throw error;
    } finally {
      ended.abort();
      await removeDatabase(copy);
    }
  }

  async #send(attempt: number, copy: string): Promise<void> {
    const { size } = statSync(copy);
    const inFlight: Promise<number | undefined>[] = [];
    let at = 0;
    for await (const bytes of chunksOf(copy)) {
      const isFull = inFlight.length >= NODE_LIMITS.importChunksInFlight;
      if (isFull && (await inFlight.shift()) === undefined) return;
      const sent = this.#propose({ kind: 'import', step: 'chunk', attempt, at, bytes });
      sent.catch(ignore);
      inFlight.push(sent);
      this.#reportProgress(at, (at += bytes.length), size);
    }
    await Promise.all(inFlight);
    await removeDatabase(copy);
    const finished = await this.#propose({ kind: 'import', step: 'finish', attempt, at });
    if (finished !== undefined) this.#options.log(`imported ${this.#file}`, 'info');
  }

  #reportProgress(before: number, sent: number, size: number): void {
    const tenths = Math.floor((10 * sent) / size);
    if (tenths === Math.floor((10 * before) / size)) return;
    this.#options.log(`importing ${this.#file}: sent ${10 * tenths}% of ${size} bytes`, 'info');
  }

  async #sendHeartbeats(attempt: number, ended: AbortSignal): Promise<void> {
    for (;;) {
      await pause(NODE_LIMITS.importHeartbeatMs, ended);
      if (ended.aborted) return;
      await this.#propose({ kind: 'import', step: 'heartbeat', attempt }).catch(ignore);
    }
  }

  /** @returns the attempt, or undefined if the step was refused or its result is unknown */
  async #propose(step: ImportStep): Promise<number | undefined> {
    try {
      const outcome = await this.#replica.cluster.propose(step, untimed(this.#options.signal));
      return valueOf(outcome) as number | undefined;
    } catch (error) {
      if (isClusterError(error, 'OUTCOME_UNKNOWN')) return undefined;
      throw error;
    }
  }
}
