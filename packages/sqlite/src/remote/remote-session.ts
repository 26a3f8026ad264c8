import { onceAborted, realTime } from '@bellwether/basics';
import { type CallOptions, ClusterError } from '@bellwether/cluster';
import { isSqlError } from '../errors.ts';
import { TRANSACTION_LIMITS } from '../limits.ts';
import { ignore, untimed } from '../replica.ts';
import type { Counters } from '../sql/counters.ts';
import type { Step } from '../sql/rehearsal.ts';
import type { Session } from '../transactions/session.ts';
import { TimeLimit } from '../transactions/time-limit.ts';
import type { ResultSet } from '../types.ts';
import type { WriteOptions } from '../writes/write-queue.ts';
import type { Begun, SessionRequest } from './messages.ts';

type Call = (
  kind: 'read' | 'write',
  request: SessionRequest,
  options: CallOptions,
) => Promise<unknown>;

interface Script {
  readonly call: Call;
  /** True if writes or transactions wait in the script, where the replica cannot see them. */
  readonly hasWaiters: () => boolean;
  readonly onEnded: () => void;
}

/** A script's transaction. It belongs to one connection, so a repeated call cannot run twice. */
export class RemoteSession implements Session {
  readonly timeMs: number;
  readonly #id: string;
  readonly #call: Call;
  readonly #options: WriteOptions;
  readonly #onEnded: () => void;
  readonly #aborted = new AbortController();
  readonly #stopListening: (() => void) | undefined;
  readonly #beats: NodeJS.Timeout;
  readonly #limit: TimeLimit;
  #isOver = false;

  constructor(begun: Begun, options: WriteOptions, { call, hasWaiters, onEnded }: Script) {
    const { signal } = options;
    this.timeMs = begun.timeMs;
    this.#id = begun.id;
    this.#call = call;
    this.#options = options;
    this.#onEnded = onEnded;
    this.#limit = new TimeLimit(
      { holdsUpOthers: hasWaiters, onTimedOut: (error) => this.#abort(error) },
      begun.isDefaultLimit === true ? undefined : begun.timeoutMs,
    );
    const beat = (): void =>
      void call('read', { type: 'alive', id: begun.id }, untimed(this.signal)).catch((error) => {
        if (isSqlError(error, 'TRANSACTION_TIMED_OUT') && !this.#isOver) this.#abort(error);
      });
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
      const results = this.#call('read', request, untimed(this.signal));
      return (await this.#limit.during(results)) as ResultSet[];
    } catch (error) {
      // Only the replica's answer says whether the steps have run.
      if (!isSqlError(error) || error.code === 'TRANSACTION_TIMED_OUT') this.#abort(error);
      throw this.signal.reason ?? error;
    }
  }

  async finish(how: 'commit' | 'rollback'): Promise<Partial<Counters> | undefined> {
    // The replica keeps the write lock until it hears of the end.
    const refusal = how === 'commit' ? this.#options.fence?.refusal : undefined;
    if (refusal !== undefined) this.#abort(refusal);
    if (how === 'commit') this.signal.throwIfAborted();
    else if (this.signal.aborted) return undefined;
    return (await this.#finish(how)) as Partial<Counters> | undefined;
  }

  extend(timeoutMs: number): void {
    if (this.#isOver) return;
    this.#limit.choose(timeoutMs);
    this.#call('read', { type: 'extend', id: this.#id, timeoutMs }, untimed(this.signal)).catch(
      ignore,
    );
  }

  async #finish(type: 'commit' | 'rollback' | 'abandon'): Promise<unknown> {
    this.#isOver = true;
    this.#limit.stop();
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

  #abort(reason: unknown): void {
    if (this.signal.aborted) return;
    this.#aborted.abort(reason);
    this.#finish('abandon').catch(ignore);
  }
}
