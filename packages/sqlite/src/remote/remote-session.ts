import { clearTimer, onceAborted, realTime, setTimer, type Timer } from '@bellwether/basics';
import { type CallOptions, ClusterError } from '@bellwether/cluster';
import { isSqlError } from '../errors.ts';
import { TRANSACTION_LIMITS } from '../limits.ts';
import { ignore, untimed } from '../replica.ts';
import type { Counters } from '../sql/counters.ts';
import type { Step } from '../sql/rehearsal.ts';
import { type Session, transactionTimedOut } from '../transactions/session.ts';
import type { ResultSet } from '../types.ts';
import type { Begun, SessionRequest } from './messages.ts';

type Call = (
  kind: 'read' | 'write',
  request: SessionRequest,
  options: CallOptions,
) => Promise<unknown>;

/** A script's transaction. It belongs to one connection, so a repeated call cannot run twice. */
export class RemoteSession implements Session {
  readonly timeMs: number;
  readonly #id: string;
  readonly #call: Call;
  readonly #options: CallOptions;
  readonly #onEnded: () => void;
  readonly #aborted = new AbortController();
  readonly #stopListening: (() => void) | undefined;
  readonly #beats: NodeJS.Timeout;
  #timer: Timer;

  constructor(begun: Begun, call: Call, options: CallOptions, onEnded: () => void) {
    const { signal } = options;
    this.timeMs = begun.timeMs;
    this.#id = begun.id;
    this.#call = call;
    this.#options = options;
    this.#onEnded = onEnded;
    this.#limitTo(begun.timeoutMs);
    const beat = (): void =>
      void call('read', { type: 'alive', id: begun.id }, untimed(this.signal)).catch(ignore);
    this.#beats = realTime.setInterval(beat, TRANSACTION_LIMITS.scriptBeatMs).unref();
    const onAborted = (): void =>
      this.#abort(
        new ClusterError('ABORTED', 'the transaction: aborted', { cause: signal?.reason }),
      );
    this.#stopListening = signal && onceAborted(signal, onAborted);
  }

  get signal(): AbortSignal {
    return this.#aborted.signal;
  }

  async run(steps: readonly Step[]): Promise<ResultSet[]> {
    try {
      const request = { type: 'steps', id: this.#id, steps } as const;
      return (await this.#call('read', request, untimed(this.signal))) as ResultSet[];
    } catch (error) {
      // Only the replica's answer says whether the steps have run.
      if (!isSqlError(error)) this.#abort(error);
      throw this.signal.reason ?? error;
    }
  }

  async finish(how: 'commit' | 'rollback'): Promise<Partial<Counters> | undefined> {
    if (how === 'commit') this.signal.throwIfAborted();
    else if (this.signal.aborted) return undefined;
    return (await this.#finish(how)) as Partial<Counters> | undefined;
  }

  extend(timeoutMs: number): void {
    this.#limitTo(timeoutMs);
    this.#call('read', { type: 'extend', id: this.#id, timeoutMs }, untimed(this.signal)).catch(
      ignore,
    );
  }

  async #finish(type: 'commit' | 'rollback' | 'abandon'): Promise<unknown> {
    clearTimer(this.#timer);
    realTime.clearTimeout(this.#beats);
    this.#stopListening?.();
    const request = { type, id: this.#id };
    const finished =
      type === 'commit'
        ? this.#call('write', request, this.#options)
        : this.#call('read', request, { timeoutMs: TRANSACTION_LIMITS.timeoutMs });
    this.#onEnded();
    return finished.catch((error: unknown) => {
      if (type === 'commit' || isSqlError(error, 'TRANSACTION_CONFLICT')) throw error;
    });
  }

  #limitTo(timeoutMs: number): void {
    clearTimer(this.#timer);
    this.#timer = setTimer(() => this.#abort(transactionTimedOut(timeoutMs)), timeoutMs);
    this.#timer?.current?.unref();
  }

  #abort(reason: unknown): void {
    if (this.signal.aborted) return;
    this.#aborted.abort(reason);
    this.#finish('abandon').catch(ignore);
  }
}
