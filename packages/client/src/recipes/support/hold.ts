import { NO_OPTIONS, onceAborted } from '@bellwether/basics';
import type { Client } from '../../client.ts';
import { ClientError } from '../../errors.ts';
import { HOLD_WATCH_DELAY_MS, LEASE_NOTICE_MS, NOTICE_SHARE } from '../../limits.ts';
import type { LeasePeriod } from '../../runtime.ts';
import type { ConnectionState } from '../../session/session.ts';
import type { Alarm } from './alarm.ts';
import { LazySignal } from './lazy-signal.ts';
import { leasePeriodOf } from './lease.ts';
import { onState } from './state-listeners.ts';
import { waitFor, type WaitOptions } from './wait.ts';
import { ensureDeleted, pause, type Deletion } from './retry.ts';

/**
 * A holder's behaviour while the client is disconnected. With `holdOn`, it keeps the hold while no
 * server can have expired the session, and its signal aborts shortly before one may. With `stop`,
 * the hold is lost immediately and must be acquired again.
 */
export type WhenSuspended = 'stop' | 'holdOn';
export const WHEN_SUSPENDED_DEFAULT: WhenSuspended = 'holdOn';

/** The ephemeral znode that represents a hold. */
export interface Token {
  readonly path: string;
  readonly czxid: number;
  /** The client's session number when the znode was created. */
  readonly sessionNumber: number;
  /** Deletes any duplicate znodes left by retried creates. */
  readonly cleanUp?: () => Promise<void>;
}

/**
 * A held lock, leadership or semaphore lease.
 *
 * The servers guarantee exclusivity while this session is alive, but a paused or disconnected
 * process cannot always know that it is. So stop when `signal` aborts, check `isHeld` before each
 * critical step, and pass `fencingToken` to the protected resource, which should reject any token
 * lower than the highest it has seen. Only the token protects against a pause between the check and
 * the action.
 */
export class Hold {
  /** The path of the znode that represents the hold. */
  readonly path: string;
  /** Higher than the token of every earlier holder. */
  readonly fencingToken: number;
  readonly #client: Client;
  readonly #token: Token;
  readonly #guard: Alarm;
  readonly #whenSuspended: WhenSuspended;
  readonly #lease: LeasePeriod;
  readonly #stopping = new LazySignal();
  readonly #stopListening: () => void;
  #isOver = false;
  #isGivenBack = false;
  #timer: unknown;
  /** Set with the notice. The hold then ends at this time, even if it is renewed meanwhile. */
  #endMs = Infinity;
  #notice: string | undefined;
  #stopConfirming: (() => void) | undefined;
  #stopWatchingLease: (() => void) | undefined;
  /** The znode's state when the hold ended. If ours is gone, another client's may have its path. */
  #znode: 'there' | 'gone' = 'there';
  #released: Promise<Deletion> | undefined;
  #whyLost: string | undefined;
  #onReleased: (() => void) | undefined;

  /** @param guard rings when the znode may be gone; closed with the hold */
  constructor(client: Client, token: Token, guard: Alarm, whenSuspended: WhenSuspended) {
    this.path = token.path;
    this.fencingToken = token.czxid;
    this.#client = client;
    this.#token = token;
    this.#guard = guard;
    this.#whenSuspended = whenSuspended;
    this.#lease = leasePeriodOf(client);
    this.#stopListening = onState(client, (state) => this.#onChange(state));
    if (client.sessionNumber === token.sessionNumber) this.#onChange(client.state);
    else this.lose('the session was lost');
    if (this.#isOver) return;
    this.#stopConfirming = client.keepSessionConfirmed();
    const { lease } = client.runtime;
    this.#stopWatchingLease =
      lease && onceAborted(lease.failed, () => this.lose('its server has failed'));
    const watch = (): void => {
      void this.#watchZnode();
      this.#checkClock();
    };
    this.#timer = client.runtime.setTimer(watch, HOLD_WATCH_DELAY_MS);
  }

  /** @internal Calls back when the hold has ended and its znode is gone. For one caller. */
  static onReleased(hold: Hold, onEnd: () => void): void {
    if (hold.#released === undefined) hold.#onReleased = onEnd;
    else hold.#released.then(onEnd, onEnd);
  }

  /** @internal Reports the hold as lost, but keeps it while its holder stops. */
  static askToStop(hold: Hold, why: string): void {
    if (!hold.#isOver) hold.#whyLost = why;
    hold.#abortSignal(why);
  }

  /** @internal Work that has been told to stop may have returned early, so its hold counts as lost. */
  static onWorkEnded(hold: Hold): void {
    if (hold.#stopping.isNoticed && hold.#notice !== undefined)
      hold.lose(hold.#whyLost ?? hold.#notice);
  }

  /** @internal True if the signal has aborted, and the holder has asked for it. */
  static isNoticed(hold: Hold): boolean {
    return hold.#stopping.isNoticed;
  }

  /** @internal True once `release` has been called, also after a loss. */
  static isGivenBack(hold: Hold): boolean {
    return hold.#isGivenBack;
  }

  /** @internal Like `release`, but waits no longer than a short session without a connection lasts. */
  static releaseInTime(hold: Hold): Promise<void> {
    const { runtime, paceMs } = hold.#client;
    return new Promise((resolve, reject) => {
      const timer = runtime.setTimer(resolve, paceMs);
      const released = hold.release().finally(() => runtime.clearTimer(timer));
      released.then(resolve, reject);
    });
  }

  /** Returns true if the hold's signal has aborted, without creating the signal. */
  static isStopped(hold: Hold): boolean {
    return hold.#stopping.isAborted;
  }

  /**
   * Aborts when the holder must stop: a twelfth of the session timeout before another client may
   * acquire the hold, immediately after an unforeseeable loss, or on release.
   */
  get signal(): AbortSignal {
    return this.#stopping.signal;
  }

  /**
   * True if no other client can hold it at this moment. It checks the clock on every access, so read
   * it from the hold each time.
   */
  get isHeld(): boolean {
    return !this.#isOver && this.#safeMs > 0;
  }

  /**
   * The time from now in which no pause, outage or kill lets another client hold it; 0 once `isHeld`
   * is false. It rises with each renewal. Use it as the deadline of work that no signal can reach.
   * A release, a closed session (as at an exit) or a deleted znode ends the hold sooner.
   */
  get validForMs(): number {
    if (this.#isOver) return 0;
    return Math.max(0, Math.min(this.#safeMs, this.#endMs - this.#client.runtime.nowMs()));
  }

  /** A `lost` error if the hold was lost; undefined while it is held or after a normal release. */
  get loss(): ClientError | undefined {
    if (this.#whyLost === undefined && (this.#isOver || this.isHeld)) return undefined;
    return this.#lostError(this.#whyLost ?? 'the session may have expired');
  }

  /**
   * Releases the hold, and resolves when the next waiter can acquire it. The release continues
   * across reconnects and after an abort or timeout. Safe to call more than once.
   */
  release(options: WaitOptions = NO_OPTIONS): Promise<void> {
    this.#isGivenBack = true;
    const released = this.#end('it was released', 'there');
    const wait = (): Promise<void> => released.then(() => undefined);
    if (options === NO_OPTIONS) return wait();
    return waitFor(this.#client, options, wait, { path: this.path });
  }

  /** Abandons a hold that may be lost, and reports what happened to its znode. */
  giveUp(): Promise<Deletion> {
    this.lose('the session may have expired');
    return this.#end('it was given up', 'there');
  }

  /** Marks the hold as lost: aborts the signal and deletes the znode as soon as possible. */
  lose(why: string, znode: 'there' | 'gone' = 'there'): void {
    if (!this.#isOver) this.#whyLost = why;
    // There is no caller to report to, and the znode disappears with the session anyway.
    this.#end(why, znode).catch(() => undefined);
  }

  /** Ends a hold whose znode was deleted on completion of the work, which is not a loss. */
  async onDone(): Promise<void> {
    this.#whyLost = undefined;
    await this.#end('it is done', 'gone');
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }

  /** Runs only once, even if a signal listener calls `release` from inside it. */
  #end(why: string, znode: 'there' | 'gone'): Promise<Deletion> {
    if (!this.#isOver) {
      this.#znode = znode;
      this.#stopListening();
      if (this.#timer !== undefined) this.#client.runtime.clearTimer(this.#timer);
      this.#stopConfirming?.();
      this.#stopWatchingLease?.();
      this.#isOver = true;
      this.#abortSignal(why);
    }
    if (this.#released !== undefined) return this.#released;
    this.#released = this.#giveBack();
    if (this.#onReleased !== undefined) Hold.onReleased(this, this.#onReleased);
    return this.#released;
  }

  #abortSignal(why: string): void {
    this.#stopping.abort(() => this.#lostError(why));
  }

  #lostError(why: string): ClientError {
    const { path } = this;
    return new ClientError('lost', { path, message: `${path}: ${why}` });
  }

  async #giveBack(): Promise<Deletion> {
    let deletion: Deletion = 'goneBefore';
    try {
      if (this.#znode === 'there') deletion = await ensureDeleted(this.#client, this.#token);
    } finally {
      // Close only now: the deletion fires the watch, which saves a request to remove it.
      this.#guard.close();
    }
    if (this.#token.cleanUp !== undefined) await this.#token.cleanUp();
    return deletion;
  }

  #onChange(state: ConnectionState): void {
    switch (state) {
      case 'connected':
        if (this.#client.sessionNumber === this.#token.sessionNumber) return;
        return this.lose('the session was lost');
      case 'suspended':
      case 'readOnly':
        if (this.#whenSuspended === 'stop') this.lose('the connection was lost');
        return;
      case 'closed':
        return this.lose('the client was closed');
      case 'connecting':
      case 'lost':
        return this.lose('the session was lost');
      default:
        state satisfies never;
    }
  }

  /** Time remaining until a server may expire the session. */
  get #sessionMs(): number {
    return this.#client.sessionSafeUntilMs - this.#client.runtime.nowMs();
  }

  get #safeMs(): number {
    return Math.min(this.#sessionMs, this.#lease.leftMs());
  }

  /** Time remaining until the holder must be told to stop. */
  get #untilNoticeMs(): number {
    const noticeMs = this.#client.paceMs * NOTICE_SHARE;
    return Math.min(this.#sessionMs - noticeMs, this.#lease.leftMs() - LEASE_NOTICE_MS);
  }

  /** Uses a timer, because the session can expire before a dead connection is noticed. */
  #checkClock(): void {
    const { runtime } = this.#client;
    const untilNoticeMs = this.#untilNoticeMs;
    if (untilNoticeMs > 0) {
      this.#timer = runtime.setTimer(() => this.#checkClock(), Math.max(1, untilNoticeMs));
      return;
    }
    // Even after a reconnect, keep the znode for the notice period so the holder can stop.
    const end = (): void => this.lose('the session may have expired');
    const leftMs = Math.max(0, this.#safeMs);
    this.#endMs = runtime.nowMs() + leftMs;
    this.#timer = runtime.setTimer(end, leftMs);
    const isLease = this.#lease.leftMs() <= LEASE_NOTICE_MS;
    this.#notice = isLease ? 'its lease was not renewed (leaseMs)' : 'the session may expire soon';
    this.#abortSignal(this.#notice);
  }

  /** Loses the hold if another client deletes its znode. */
  async #watchZnode(): Promise<void> {
    const signal = this.#guard.closed;
    for (;;) {
      await this.#guard.wait(signal);
      if (this.#isOver) return;
      try {
        const stat = await this.#client.exists(this.path, this.#guard.watch);
        if (stat?.czxid !== this.#token.czxid) {
          this.lose('its znode was deleted', 'gone');
        }
      } catch {
        // Retry: state changes and the clock decide whether the hold is lost.
        await pause(this.#client, signal);
        this.#guard.ring();
      }
    }
  }
}
