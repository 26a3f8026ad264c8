import {
  CALL_OPTIONS,
  type CallOptions,
  type KnownOptions,
  NO_OPTIONS,
  onceAborted,
  realTime,
  rethrowLater,
} from '@bellwether/basics';
import type { Client } from '@bellwether/client';
import { ClusterError } from '@bellwether/cluster';
import { checkOptions } from './arguments.ts';
import { ABANDONED_CALLS_MAX, OUTAGE_MS } from './limits.ts';

/** Limits the wait of a call on an application's object. */
export interface AppCallOptions extends CallOptions {
  /**
   * Rejects with NO_MAJORITY, instead of waiting, while this process knows that it cannot reach a
   * majority. Default: the option `failFast` of `joinCluster`.
   *
   * A replica knows that about half a second after its connections have closed, or after 2 s
   * without a leader. With `servers` or in a script, it takes 2 s without a connection, which a
   * server without a leader first keeps for up to 5 s. A write that was already
   * waiting is `indeterminate`.
   */
  readonly failFast?: boolean | undefined;
}
export const APP_CALL_OPTIONS: KnownOptions<AppCallOptions> = { ...CALL_OPTIONS, failFast: 'flag' };

export interface OutageOptions {
  readonly client: Client;
  readonly failFast?: boolean | undefined;
  /** An embedded node knows of an outage before its client does. */
  readonly hasNoMajority?: () => boolean;
  /** Undefined once this process has joined. Until then, every call is refused. */
  readonly whyNotJoined?: () => string | undefined;
}

/** An outage begins by the passing of time, so waiting calls look for it this often. */
const CHECK_MS = 100;

/** Fails the calls that do not want to wait for the end of an outage. */
export class Outages {
  readonly #options: OutageOptions;
  readonly #waiting = new Set<(problem: string) => void>();
  /** Cancels the waiting calls that have no signal of their own, since one each is costly. */
  #cancelAll = new AbortController();
  #timer: NodeJS.Timeout | undefined;
  #disconnectedMs: number | undefined;
  #abandoned = 0;

  constructor(options: OutageOptions) {
    this.#options = options;
    options.client.on('state', (state) => {
      if (state === 'connected') this.#disconnectedMs = undefined;
      else this.#disconnectedMs ??= realTime.nowMs();
    });
  }

  #failsFast(options: AppCallOptions): boolean {
    return (options.failFast ?? this.#options.failFast ?? false) || !this.hasJoined;
  }

  get hasJoined(): boolean {
    return this.#options.whyNotJoined?.() === undefined;
  }

  /** For a call that needs no majority, but the state from the join. @throws NO_MAJORITY */
  checkJoined(source: string): void {
    const reason = this.#options.whyNotJoined?.();
    if (reason !== undefined) throw new ClusterError('NO_MAJORITY', `${source}: ${reason}`);
  }

  /** The error for a call that must not start. */
  refusal(source: string, options: AppCallOptions): ClusterError | undefined {
    if (!this.#failsFast(options)) return undefined;
    const problem = this.#problem();
    if (problem !== undefined) return failedFast(source, problem);
    if (this.#abandoned < ABANDONED_CALLS_MAX) return undefined;
    const message = `${source}: ${this.#abandoned} calls that timed out are still unanswered: try again later`;
    return new ClusterError('OVERLOADED', message);
  }

  /** Starts an operation unless it is refused, and stops waiting for it if an outage begins. */
  guard<Result>(
    source: string,
    kind: 'read' | 'write',
    options: AppCallOptions,
    start: () => Promise<Result>,
  ): Promise<Result> {
    if (!this.#failsFast(options)) return start();
    const refusal = this.refusal(source, options);
    if (refusal !== undefined) return rethrowLater(refusal);
    return this.#untilOutage(source, kind, start);
  }

  /** Like `guard`, for an operation that has started. */
  follow<Result>(
    source: string,
    kind: 'read' | 'write',
    options: AppCallOptions,
    running: Promise<Result>,
  ): Promise<Result> {
    return this.#failsFast(options) ? this.#untilOutage(source, kind, () => running) : running;
  }

  #untilOutage<Result>(
    source: string,
    kind: 'read' | 'write',
    start: () => Promise<Result>,
  ): Promise<Result> {
    return new Promise((resolve, reject) => {
      const indeterminate = kind === 'write';
      const fail = (problem: string): void =>
        reject(failedFast(source, problem, { indeterminate }));
      void start()
        .then(resolve, reject)
        .then(() => this.#waiting.delete(fail));
      this.#waiting.add(fail);
      this.#checkLater();
    });
  }

  /**
   * Like `guard`, for an operation that has its own timeout, and that its signal cancels.
   *
   * @param kind `read` if a cancelled operation has no effect
   */
  cancelling<Result>(
    source: string,
    kind: 'read' | 'write',
    options: AppCallOptions,
    start: (options: CallOptions) => Promise<Result>,
  ): Promise<Result> {
    const isPlain = !('failFast' in Object(options)) && !this.#failsFast(NO_OPTIONS);
    return isPlain ? start(options) : this.#cancelling(source, kind, options, start);
  }

  async #cancelling<Result>(
    source: string,
    kind: 'read' | 'write',
    options: AppCallOptions,
    start: (options: CallOptions) => Promise<Result>,
  ): Promise<Result> {
    checkOptions(options, APP_CALL_OPTIONS, source);
    const { signal, timeoutMs } = options;
    if (signal === undefined) {
      const given = this.#failsFast(options) ? this.#cancelAll.signal : undefined;
      return this.guard(source, kind, options, () => start({ signal: given, timeoutMs }));
    }
    const cancel = new AbortController();
    if (signal.aborted) cancel.abort(signal.reason);
    const stopListening = onceAborted(signal, () => cancel.abort(signal.reason));
    try {
      return await this.guard(source, kind, options, () =>
        start({ signal: cancel.signal, timeoutMs }),
      );
    } catch (error) {
      cancel.abort();
      throw error;
    } finally {
      stopListening();
    }
  }

  /** Counts an operation that continues without its caller. */
  onAbandoned(operation: Promise<unknown>): void {
    const forget = (): void => void (this.#abandoned -= 1);
    this.#abandoned += 1;
    operation.then(forget, forget);
  }

  #problem(): string | undefined {
    const { client, hasNoMajority, whyNotJoined } = this.#options;
    if (client.state === 'closed') return undefined;
    if (!this.hasJoined) return whyNotJoined?.();
    if (hasNoMajority?.() === true) return 'this replica cannot reach a majority of the voters';
    if (this.#disconnectedMs === undefined) return undefined;
    const forMs = Math.round(realTime.nowMs() - this.#disconnectedMs);
    return forMs < OUTAGE_MS ? undefined : `no server has served this process for ${forMs} ms`;
  }

  #checkLater(): void {
    if (this.#timer !== undefined) return;
    this.#timer = realTime.setTimeout(() => this.#check(), CHECK_MS).unref();
  }

  #check(): void {
    this.#timer = undefined;
    if (this.#waiting.size === 0) return;
    const problem = this.#problem();
    if (problem === undefined) return this.#checkLater();
    for (const fail of this.#waiting) fail(problem);
    this.#waiting.clear();
    const cancel = this.#cancelAll;
    this.#cancelAll = new AbortController();
    cancel.abort();
  }
}

function failedFast(source: string, problem: string, details = { indeterminate: false }) {
  const message = `${source}: ${problem} (with failFast: false, the call waits instead)`;
  return new ClusterError('NO_MAJORITY', message, details);
}
