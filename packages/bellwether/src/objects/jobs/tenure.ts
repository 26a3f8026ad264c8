import { realTime } from '@bellwether/basics';
import { type Client, parentOf, type Stat } from '@bellwether/client';
import { pause, retry, untilAdmitted, withDeadline } from '@bellwether/client/internal';
import type { Hold } from '@bellwether/client/recipes';
import { ClusterError } from '@bellwether/cluster';
import type { JobContext } from '../context.ts';
import { isTrustedAgain, judge, notAfter, reasonOf, TRIAL_MS_MIN } from '../crashes/decision.ts';
import { causeFor, evidenceOf, type StoredNote } from '../crashes/exit-notes.ts';
import type { Work } from '../crashes/host-process.ts';
import { messageOf } from '../json.ts';
import { JOB_ERROR_LENGTH_MAX } from '../limits.ts';
import { roleRecordPath } from './job-figures.ts';
import type { Placement } from './placement.ts';
import { RecordStore } from './record-store.ts';
import { RESTORE_LEAP_MIN } from './rollback-mark.ts';

/** While work is suspected, the gate is asked this often. */
const CHECK_MS = 100;

export interface TenureParts {
  readonly context: JobContext;
  /** The client of the hold. */
  readonly client: Client;
  readonly placement: Placement;
  readonly hold: Hold;
  readonly name: string;
  readonly source: string;
  /** True if the work was doing nothing when its process died. Default: false. */
  readonly wasIdle: ((signal: AbortSignal) => Promise<boolean>) | undefined;
}

/** One hold of a role's lock: judges how the previous one ended, and leaves evidence for the next. */
export class Tenure implements Work {
  readonly path: string;
  readonly #parts: TenureParts;
  readonly #store: RecordStore;
  #isRunning = false;

  constructor(parts: TenureParts) {
    const { context, client, hold, source } = parts;
    const onError = (error: unknown): void => context.reportError(error, source);
    this.path = parentOf(hold.path);
    this.#parts = parts;
    this.#store = new RecordStore(client, roleRecordPath(this.path), hold.path, onError);
  }

  get isRunning(): boolean {
    return this.#isRunning;
  }

  get isSuspect(): boolean {
    return (this.#store.record.suspicion?.count ?? 0) > 0;
  }

  get isHeldBack(): boolean {
    return this.#store.record.heldSinceMs !== undefined;
  }

  /** Resolves when the work may start, and a successor would know that it has. */
  async begin(signal: AbortSignal): Promise<void> {
    const { client, replica, wallMs, crashGate, patience } = this.#parts.context;
    const untilDone = <T>(work: Promise<T>): Promise<T> =>
      withDeadline(client.runtime, { signal }, () => work);
    const [written] = await Promise.all([this.#store.load(signal), untilDone(crashGate.prepare())]);
    if (written !== undefined) await this.#judgePredecessor(written, signal);
    await this.#untilAdmitted(signal);
    signal.throwIfAborted();
    this.#isRunning = true;
    const stored = this.#store.update({
      starts: this.#store.record.starts + 1,
      heldSinceMs: undefined,
      heldBackReason: undefined,
      holder: { replica, startedMs: wallMs() },
    });
    await untilDone(
      Promise.all([stored, this.#parts.client === client || patience.catchUp(signal)]),
    );
    void this.#standTrial(signal);
  }

  onFailed(error: unknown): void {
    const { replica, wallMs } = this.#parts.context;
    const message = messageOf(error).slice(0, JOB_ERROR_LENGTH_MAX);
    const lastFailure = { atMs: wallMs(), message, replica: replica.name };
    void this.#store.update({ failures: this.#store.record.failures + 1, lastFailure });
  }

  /** Records that this process has outlived the work, or closes because of an uncaught error. */
  async end(): Promise<void> {
    if (!this.#isRunning) return;
    this.#isRunning = false;
    const { ownNote } = this.#parts.context.crashGate;
    if (ownNote !== undefined) await this.#onDeath(ownNote, ownNote.atMs, this.#parts.hold.signal);
    // All roles lose their holds at the same moment.
    if (this.#parts.hold.signal.aborted) await untilAdmitted(this.#parts.client);
    await this.#store.update({ holder: undefined });
  }

  async #judgePredecessor(written: Stat, signal: AbortSignal): Promise<void> {
    const { context, client, placement, hold } = this.#parts;
    const id = this.#store.record.holder?.replica.id;
    // The holder in a restored backup has not crashed.
    if (id === undefined || hold.fencingToken - written.mzxid >= RESTORE_LEAP_MIN) return;
    const note = await retry(client, () => context.crashGate.noteFrom(client, id), signal);
    if (note === undefined && (await placement.isAlive(id, signal))) return;
    // A process's first session ends at its pace, by its lease or by its timeout.
    const unnoticedMs = client === context.client ? client.paceMs : client.sessionTimeoutMs;
    const aliveMs = Math.max(written.mtime, context.wallMs() - 2 * unnoticedMs);
    await this.#onDeath(note, note?.atMs ?? aliveMs, signal);
  }

  async #onDeath(
    note: StoredNote | undefined,
    aliveMs: number,
    signal: AbortSignal,
  ): Promise<void> {
    const { context, wasIdle } = this.#parts;
    const cause = causeFor(this.path, note);
    if (cause === 'other') return;
    if (cause !== 'own' && (await wasIdle?.(signal).catch(() => false))) return;
    const { holder, suspicion: earlier, crashes } = this.#store.record;
    const { replica, startedMs } = holder!;
    const noticedMs = context.wallMs();
    const death = { cause, startedMs, aliveMs, noticedMs, lastJoinMs: note?.lastJoinMs };
    const { suspicion, isBlamed } = judge(earlier, death, context.crashGate.restartTimeoutMs);
    const message = evidenceOf(replica.name, cause, note, isBlamed);
    void this.#store.update({
      holder: undefined,
      suspicion,
      crashes: crashes + 1,
      lastFailure: { atMs: noticedMs, message, replica: replica.name },
      heldSinceMs: isBlamed ? noticedMs : undefined,
    });
  }

  async #untilAdmitted(signal: AbortSignal): Promise<void> {
    const { context, placement, name, source } = this.#parts;
    const { client, crashGate } = context;
    const { suspicion: stored, lastFailure } = this.#store.record;
    if (stored === undefined || !this.isHeldBack) return;
    let suspicion = stored;
    const startsAlone = suspicion.count > 1;
    for (let published: string | undefined; ; await pause(client, signal, CHECK_MS)) {
      signal.throwIfAborted();
      suspicion = notAfter(suspicion, context.wallMs());
      const wait = crashGate.whyWait(suspicion, placement.runnersOf(name));
      if (wait === undefined && (!startsAlone || crashGate.probation.isFree)) break;
      const reason = wait && reasonOf(lastFailure?.message ?? 'it crashed', suspicion, wait);
      if (reason === undefined || reason === published) continue;
      const error = new ClusterError('HELD_BACK', `${source} is held back, because ${reason}`);
      if (published === undefined) context.reportError(error, source);
      void this.#store.update({ heldBackReason: (published = reason) });
    }
    if (startsAlone) crashGate.probation.begin(Math.min(suspicion.trialMs, TRIAL_MS_MIN));
  }

  async #standTrial(signal: AbortSignal): Promise<void> {
    const { context, placement, name } = this.#parts;
    const { suspicion } = this.#store.record;
    if (suspicion === undefined) return;
    const startedMs = realTime.nowMs();
    while (!signal.aborted) {
      const lastJoinMs = context.crashGate.lastJoinMs(placement.runnersOf(name));
      if (isTrustedAgain(suspicion, realTime.nowMs() - startedMs, lastJoinMs))
        return this.#store.update({ suspicion: undefined });
      await pause(context.client, signal, CHECK_MS);
    }
  }
}
