import { kindOf, type KnownOptions, NO_OPTIONS } from '@bellwether/basics';
import type { Client } from '@bellwether/client';
import { ClusterError } from '@bellwether/cluster';
import { encodeName } from '../app-znodes.ts';
import type { AppContext } from '../context.ts';
import { checkOptions } from '../arguments.ts';
import { checkName } from '../object-path.ts';
import type { AppCallOptions } from '../outages.ts';
import { call, inAnySession, listChildren } from './calls.ts';
import { DATA_LIMITS } from './limits.ts';
import { RateWindow } from './rate-window.ts';
import { Sweeper } from './sweeper.ts';

/** Options of `app.rateLimit()`. */
export interface RateLimitOptions {
  /** Hits that one key may have in one window, on all replicas together. */
  readonly limit: number;
  /** The length of a window, at least 100. Windows start at its multiples, counted from 1970. */
  readonly windowMs: number;
  /**
   * Keys in one window, above which new keys reject with OVERLOADED. Simultaneous hits can exceed
   * it slightly. Default: 100,000.
   */
  readonly keysMax?: number | undefined;
}
const OPTIONS: KnownOptions<RateLimitOptions> = {
  limit: true,
  windowMs: true,
  keysMax: 'positive',
};

/** The state of one key in the current window. */
export interface RateLimitResult {
  /** From `consume`: this hit is within the limit. From `read`: another one would be. */
  readonly allowed: boolean;
  /** Hits that are still allowed in this window. */
  readonly remaining: number;
  /** Hits so far, including those that were not allowed. */
  readonly hits: number;
  /** The end of the window, in ms since 1970. */
  readonly resetAtMs: number;
}

/**
 * Limits the hits per key in fixed windows, exactly, across all replicas. Limits with the same name
 * and `windowMs` share their counts. A key takes one znode. A window is deleted about 6 s after its
 * end, or at the next use of any rate limit.
 */
export interface RateLimit {
  /** Counts a hit, in one round trip. If the error is `indeterminate`, it may have counted. */
  consume(key: string, options?: AppCallOptions): Promise<RateLimitResult>;
  /** Reads a key's state linearizably, without counting a hit. */
  read(key: string, options?: AppCallOptions): Promise<RateLimitResult>;
  /** Takes back one hit of the current window, if there is one. */
  refund(key: string, options?: AppCallOptions): Promise<void>;
  /** Forgets a key's hits. */
  reset(key: string, options?: AppCallOptions): Promise<void>;
}

/** All rate limits of an application. */
export class RateLimits {
  readonly #context: AppContext;
  readonly #client: Client;
  readonly #path: string;
  readonly #wallMs: () => number;
  readonly #sweeper: Sweeper;
  /** The windows that this replica has used, by path, until they are swept. */
  readonly #windows = new Map<string, RateWindow>();

  constructor(context: AppContext) {
    this.#context = context;
    this.#client = context.client;
    this.#wallMs = context.wallMs;
    this.#path = `${context.root}/rate-limits`;
    this.#sweeper = new Sweeper(context, 'rate limits', () => this.#sweep());
    context.onClose(() => this.#sweeper.close());
  }

  /** Limits with the same name and `windowMs` share their counts. Throws BAD_OPTIONS. */
  get(name: string, options: RateLimitOptions): RateLimit {
    checkName(name, 'rate limit name');
    const source = `rate limit ${JSON.stringify(name)}`;
    checkOptions(options, OPTIONS, source);
    const { limit, windowMs } = options;
    const keysMax = options.keysMax ?? DATA_LIMITS.windowKeysMaxDefault;
    if (limit !== Infinity) checkInteger(`${source}: limit`, limit, 0, 2 ** 32 - 1);
    checkInteger(
      `${source}: windowMs`,
      windowMs,
      DATA_LIMITS.windowMsMin,
      DATA_LIMITS.durationMsMax,
    );
    const suffix = `${windowMs}-${encodeName(name)}`;
    const run = async <Result>(
      kind: 'read' | 'write',
      key: string,
      given: AppCallOptions = NO_OPTIONS,
      action: (window: RateWindow, path: string) => Promise<Result>,
    ): Promise<Result> => {
      checkName(key, 'rate limit key');
      const window = this.#currentWindow(windowMs, suffix);
      const path = `${window.path}/${encodeName(key)}`;
      return call(this.#context, source, kind, given, () =>
        inAnySession(() => action(window, path)),
      );
    };
    const resultOf = (hits: number, allowed: boolean, { endMs }: RateWindow): RateLimitResult => ({
      allowed,
      remaining: Math.max(0, limit - hits),
      hits,
      resetAtMs: endMs,
    });
    return {
      consume: (key, given) =>
        run('write', key, given, async (window, path) => {
          const hits = await window.hit(path, keysMax);
          return resultOf(hits, hits <= limit, window);
        }),
      read: (key, given) =>
        run('read', key, given, async (window, path) => {
          const hits = await window.read(path);
          return resultOf(hits, hits < limit, window);
        }),
      refund: (key, given) => run('write', key, given, (window, path) => window.refund(path)),
      reset: (key, given) => run('write', key, given, (window, path) => window.reset(path)),
    };
  }

  #currentWindow(windowMs: number, suffix: string): RateWindow {
    const endMs = (Math.floor(this.#wallMs() / windowMs) + 1) * windowMs;
    const path = `${this.#path}/${endMs}-${suffix}`;
    let window = this.#windows.get(path);
    if (window !== undefined) return window;
    // The first use also removes what replicas that have stopped left behind.
    this.#sweeper.schedule(this.#windows.size === 0 ? 0 : endMs + DATA_LIMITS.windowKeptMs);
    window = new RateWindow(this.#context, path, endMs);
    this.#windows.set(path, window);
    return window;
  }

  /** Deletes the old windows of all rate limits, whichever replica created them. */
  async #sweep(): Promise<void> {
    const isOld = (endMs: number): boolean => {
      const dueMs = endMs + DATA_LIMITS.windowKeptMs;
      if (dueMs <= this.#wallMs()) return true;
      if (!Number.isNaN(dueMs)) this.#sweeper.schedule(dueMs);
      return false;
    };
    for (const [path, { endMs }] of this.#windows) if (isOld(endMs)) this.#windows.delete(path);
    for (const name of await listChildren(this.#client, this.#path)) {
      if (isOld(Number.parseInt(name, 10))) await this.#client.deleteTree(`${this.#path}/${name}`);
    }
  }
}

function checkInteger(name: string, value: unknown, min: number, max: number): void {
  if (typeof value === 'number' && Number.isInteger(value) && value >= min && value <= max) return;
  const found = typeof value === 'number' ? value : kindOf(value);
  const message = `${name} is ${found}: it must be an integer from ${min} to ${max}`;
  throw new ClusterError('BAD_OPTIONS', message);
}
