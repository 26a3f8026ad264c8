import type { KnownOptions } from './options.ts';

/** Cancellation and timeout of a call. Shared by the client, its recipes and the library. */
export interface CallOptions {
  /** Aborts the wait. A write that was sent may still be executed: the error is `indeterminate`. */
  readonly signal?: AbortSignal | undefined;
  /**
   * Timeout in ms. The default is `Infinity` for recipes and the library, and `requestTimeoutMs`
   * for the client's requests.
   */
  readonly timeoutMs?: number | undefined;
}

export const CALL_OPTIONS: KnownOptions<CallOptions> = { signal: 'signal', timeoutMs: 'time' };
