import { realTime } from '@bellwether/basics';
import { parentOf, type Stat } from '@bellwether/client';
import { pause, withDeadline } from '@bellwether/client/internal';
import type { Hold } from '@bellwether/client/recipes';
import { ClusterError } from '@bellwether/cluster';
import { roleRecordPath } from './job-figures.ts';
import type { JobContext } from '../context.ts';
import { messageOf } from '../json.ts';
import { JOB_ERROR_LENGTH_MAX } from '../limits.ts';
import type { Placement } from './placement.ts';
import { RecordStore } from './record-store.ts';
import { afterDeath, backoffMsAfter, type ReadActivity } from './role-record.ts';
import { RESTORE_LEAP_MIN } from './rollback-mark.ts';
import type { Conditions, RunningRole } from './running-roles.ts';

/** The gate's answer changes without an event. */
const GATE_CHECK_MS = 100;
/** Work that dies within this time of its start has proved nothing. */
const FIRST_MOMENTS_MS = 450;

export interface TenureParts {
  readonly context: JobContext;
  readonly placement: Placement;
  readonly hold: Hold;
  readonly name: string;
  readonly source: string;
  readonly readActivity: ReadActivity | undefined;
}

/** One hold of a role's lock: judges how the previous one ended, and leaves evidence for the next. */
export class Tenure implements RunningRole {
  readonly #parts: TenureParts;
  readonly #store: RecordStore;
  /** By the monotonic clock. Undefined unless the work runs. */
  #startedMs: number | undefined;

  constructor(parts: TenureParts) {
    const { context, hold, source } = parts;
    const onError = (error: unknown): void => context.reportError(error, source);
    this.#parts = parts;
    this.#store = new RecordStore(
      context.client,
      roleRecordPath(parentOf(hold.path)),
      hold.path,
      onError,
    );
  }

  get isSuspect(): boolean {
    return (this.#store.record.suspicion?.count ?? 0) > 0;
  }

  get heldSinceMs(): number | undefined {
    return this.#store.record.heldSinceMs;
  }

  /** Resolves when the work may start. Rejects if the signal aborts. */
  async untilAdmitted(signal: AbortSignal): Promise<void> {
    const { context, placement, name, source } = this.#parts;
    const { client, crashGate } = context;
    await this.#judge(await this.#store.load(signal), signal);
    const { suspicion, heldSinceMs, lastFailure } = this.#store.record;
    if (suspicion === undefined || heldSinceMs === undefined) return;
    // The wait must not grow if the clock has been set back.
    const crash = { ...suspicion, noticedMs: Math.min(suspicion.noticedMs, context.wallMs()) };
    const backoffMs = Math.min(backoffMsAfter(crash), crashGate.patienceMs(crash));
    const isAdmitted = (): boolean =>
      context.wallMs() >= crash.noticedMs + backoffMs &&
      crashGate.admits(crash, placement.lastJoinMs(name));
    if (isAdmitted()) return;
    const message =
      `${source} is held back, because ${lastFailure?.message} (crashes in a row: ${crash.count}). ` +
      'It starts when that replica has been replaced: see restartTimeoutMs';
    context.reportError(new ClusterError('HELD_BACK', message), source);
    while (!isAdmitted()) {
      await pause(client, signal, GATE_CHECK_MS);
      signal.throwIfAborted();
    }
  }

  /** Resolves when a successor would know that the work has started here. */
  async begin(signal: AbortSignal): Promise<void> {
    const { client, replica, wallMs, crashGate } = this.#parts.context;
    signal.throwIfAborted();
    this.#startedMs = realTime.nowMs();
    const stored = this.#store.update({
      starts: this.#store.record.starts + 1,
      heldSinceMs: undefined,
      holder: { replica, startedMs: wallMs() },
    });
    const writes = [stored, crashGate.roles.add(this)];
    await withDeadline(client.runtime, { signal }, () => Promise.all(writes));
  }

  onFailed(error: unknown): void {
    const { replica, wallMs } = this.#parts.context;
    const message = messageOf(error).slice(0, JOB_ERROR_LENGTH_MAX);
    const lastFailure = { atMs: wallMs(), message, replica: replica.name };
    void this.#store.update({ failures: this.#store.record.failures + 1, lastFailure });
  }

  /** Records that this process has outlived the work, or closes because of an uncaught error. */
  async end(): Promise<void> {
    if (this.#startedMs === undefined) return;
    this.#startedMs = undefined;
    const { context, hold, readActivity } = this.#parts;
    const { roles, signs, restartTimeoutMs } = context.crashGate;
    roles.delete(this);
    if (signs?.isClosingAfterError !== true) return this.#store.update({ holder: undefined });
    const { activity = 'active' } =
      (await readActivity?.(hold.signal).catch(() => undefined)) ?? {};
    const { record } = this.#store;
    const holder = { ...record.holder!, sign: 'exit' } as const;
    const death = { holder, activity, aliveMs: context.wallMs(), noticedMs: context.wallMs() };
    await this.#store.update(afterDeath(record, death, restartTimeoutMs));
  }

  async check({ sign, hasSuspect }: Conditions): Promise<void> {
    const { holder } = this.#store.record;
    if (this.#hasPassedTrial()) void this.#store.update({ suspicion: undefined });
    const isBesideSuspect = hasSuspect && !this.isSuspect;
    if (holder!.sign === sign && (holder!.isBesideSuspect ?? false) === isBesideSuspect) return;
    await this.#store.update({ holder: { ...holder!, sign, isBesideSuspect } });
  }

  onExit(code: number): void {
    // A script may end at any moment.
    if (code === 0 && this.#parts.context.replica.isScript) return;
    this.#store.updateBeforeExit({ holder: { ...this.#store.record.holder!, sign: 'exit' } });
  }

  #hasPassedTrial(): boolean {
    const { context, placement, name } = this.#parts;
    const { suspicion } = this.#store.record;
    if (suspicion === undefined) return false;
    const ranMs = realTime.nowMs() - this.#startedMs!;
    if (ranMs >= suspicion.trialMs) return true;
    // Work that has outlived the replacement of its last replica is not faster than the restarts.
    if (this.isSuspect || ranMs < FIRST_MOMENTS_MS) return false;
    return context.crashGate.admits(suspicion, placement.lastJoinMs(name));
  }

  async #judge(written: Stat | undefined, signal: AbortSignal): Promise<void> {
    const { context, placement, hold, readActivity } = this.#parts;
    // The holder in a restored backup has not crashed.
    if (written === undefined || hold.fencingToken - written.mzxid >= RESTORE_LEAP_MIN) return;
    const { signs, restartTimeoutMs } = context.crashGate;
    const { record } = this.#store;
    const { holder } = record;
    if (holder === undefined || (await placement.isAlive(holder.replica.id, signal))) return;
    const { activity = 'active', aliveMs = 0 } = (await readActivity?.(signal)) ?? {};
    const heard = signs?.heardFrom(holder.replica.id);
    const noticedMs = context.wallMs();
    const death = {
      holder: { ...holder, sign: holder.sign ?? heard?.sign },
      activity,
      aliveMs: Math.max(written.mtime, aliveMs, Math.round(noticedMs - (heard?.ageMs ?? Infinity))),
      noticedMs,
    };
    void this.#store.update(afterDeath(record, death, restartTimeoutMs));
  }
}
