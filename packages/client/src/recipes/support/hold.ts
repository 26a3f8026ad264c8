import { NO_OPTIONS } from '@bellwether/basics';
import type { Client } from '../../client.ts';
import { ClientError } from '../../errors.ts';
import { NOTICE_SHARE } from '../../limits.ts';
import type { ConnectionState } from '../../session/session.ts';
import type { Alarm } from './alarm.ts';
import { LazySignal } from './lazy-signal.ts';
import { waitFor, type WaitOptions } from './patience.ts';
import { deleteSurely, pause, type Deletion } from './persist.ts';

/**
 * What a holder does while there is no connection. `holdOn`: it goes on for as long as no server
 * can have expired the session, and is told to stop shortly before one may. `stop`: it counts as
 * lost at once, and whoever comes back has to acquire again.
 */
export type WhenSuspended = 'stop' | 'holdOn';
export const WHEN_SUSPENDED_DEFAULT: WhenSuspended = 'holdOn';

/** An ephemeral of the present session that stands for what is held. */
export interface Token {
  readonly path: string;
  readonly czxid: number;
  /** The client's session when it was made. */
  readonly sessionNumber: number;
  /** Deletes what else was left; beside the znode itself. */
  readonly cleanUp?: () => Promise<void>;
}

/**
 * Something that is held: a lock, a leadership, a lease of a semaphore.
 *
 * The servers guarantee that nobody else holds it for as long as this session lives. This process
 * cannot know that at every moment: it may stand still, or be cut off. Therefore it stops when
 * `signal` aborts, looks at `isHeld` before each step that matters, and hands `fencingToken` to
 * whatever it changes, which refuses a token lower than the highest it has seen. Only the last is
 * safe against a process that stands still between looking and acting.
 */
export class Hold {
  /** The znode that stands for it. */
  readonly path: string;
  /** Higher than that of every earlier holder. */
  readonly fencingToken: number;
  readonly #client: Client;
  readonly #token: Token;
  readonly #guard: Alarm;
  readonly #whenSuspended: WhenSuspended;
  readonly #stopping = new LazySignal();
  readonly #onState = (state: ConnectionState): void => this.#onChange(state);
  #isOver = false;
  #timer: unknown;
  #endVigil: (() => void) | undefined;
  /** When it ended; somebody else's may be there when ours was gone. */
  #znode: 'there' | 'gone' = 'there';
  #released: Promise<Deletion> | undefined;
  #whyLost: string | undefined;

  /** @param guard rings when the znode may be gone; closed with the hold */
  constructor(client: Client, token: Token, guard: Alarm, whenSuspended: WhenSuspended) {
    this.path = token.path;
    this.fencingToken = token.czxid;
    this.#client = client;
    this.#token = token;
    this.#guard = guard;
    this.#whenSuspended = whenSuspended;
    client.on('state', this.#onState);
    if (client.sessionNumber === token.sessionNumber) this.#onChange(client.state);
    else this.lose('the session was lost');
    if (this.#isOver) return;
    this.#endVigil = client.keepSessionConfirmed();
    this.#watchClock();
    void this.#watchZnode();
  }

  /** Whether its signal has aborted, without making one. */
  static isStopped(hold: Hold): boolean {
    return hold.#stopping.isAborted;
  }

  /**
   * Aborts when it is time to stop: a twelfth of the session's timeout before somebody else may
   * have it, or at once where nobody could know that before; and when it is released.
   */
  get signal(): AbortSignal {
    return this.#stopping.signal;
  }

  /** Whether nobody else can have it, as far as can be known here and now: by the clock, too. */
  get isHeld(): boolean {
    return !this.#isOver && this.#safeMs > 0;
  }

  /**
   * `lost`, when that has happened; undefined while it is held, and when it was released before.
   */
  get loss(): ClientError | undefined {
    const isReleased = this.#isOver && this.#whyLost === undefined;
    if (isReleased || this.isHeld) return undefined;
    return this.#lostError(this.#whyLost ?? 'the session may have expired');
  }

  /**
   * Resolves when the next one can have it. Goes on through reconnects, also when the waiting ends;
   * may be called twice.
   */
  release(options: WaitOptions = NO_OPTIONS): Promise<void> {
    const released = this.#end('it was released', 'there');
    const wait = async (): Promise<void> => void (await released);
    if (options === NO_OPTIONS) return wait();
    return waitFor(this.#client, options, wait, { path: this.path });
  }

  /** A holder that may have lost it gives it up, and learns what became of the znode. */
  giveUp(): Promise<Deletion> {
    this.lose('the session may have expired');
    return this.#end('it was given up', 'there');
  }

  /**
   * It may be lost: whoever works with it stops, and the znode is taken away when that is possible.
   */
  lose(why: string, znode: 'there' | 'gone' = 'there'): void {
    if (!this.#isOver) this.#whyLost = why;
    // There is nobody to tell; what remains ends with the session.
    this.#end(why, znode).catch(() => undefined);
  }

  /** It is done, and its znode went with that: no loss, even if it looked like one. */
  async onDone(): Promise<void> {
    this.#whyLost = undefined;
    await this.#end('it is done', 'gone');
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }

  /** Once, also when a listener of the signal releases it in the middle of this. */
  #end(why: string, znode: 'there' | 'gone'): Promise<Deletion> {
    if (!this.#isOver) {
      this.#znode = znode;
      this.#client.off('state', this.#onState);
      if (this.#timer !== undefined) this.#client.runtime.clearTimer(this.#timer);
      this.#endVigil?.();
      this.#isOver = true;
      this.#tellToStop(why);
    }
    return (this.#released ??= this.#giveBack());
  }

  #tellToStop(why: string): void {
    this.#stopping.abort(() => this.#lostError(why));
  }

  #lostError(why: string): ClientError {
    const { path } = this;
    return new ClientError('lost', { path, message: `${path}: ${why}` });
  }

  async #giveBack(): Promise<Deletion> {
    let deletion: Deletion = 'goneBefore';
    try {
      if (this.#znode === 'there') deletion = await deleteSurely(this.#client, this.#token);
    } finally {
      // Not sooner: the deletion uses the watch up, which saves the request that takes it back.
      this.#guard.close();
    }
    await this.#token.cleanUp?.();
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

  /** For how long no server can have expired the session. */
  get #safeMs(): number {
    return this.#client.sessionSafeUntilMs - this.#client.runtime.nowMs();
  }

  /** The connection may be silent, and the session expire, before that is noticed. */
  #watchClock(): void {
    const noticeMs = this.#client.sessionTimeoutMs * NOTICE_SHARE;
    const look = (): void => {
      if (this.#safeMs > noticeMs) return this.#watchClock();
      // Also after a reconnect nobody else has it before this is over: whoever stops has the time.
      const end = (): void => this.lose('the session may have expired');
      this.#timer = this.#client.runtime.setTimer(end, Math.max(0, this.#safeMs));
      this.#tellToStop('the session may expire soon');
    };
    this.#timer = this.#client.runtime.setTimer(look, Math.max(1, this.#safeMs - noticeMs));
  }

  /** Somebody deletes the znode: then it is lost. */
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
        // The connection's own events decide.
        await pause(this.#client, signal);
        this.#guard.ring();
      }
    }
  }
}
