import { createHash } from 'node:crypto';
import { ClusterError } from '@bellwether/cluster';
import { checkOptions } from '../arguments.ts';
import type { RateLimit, RateLimitOptions, RateLimitResult } from '../data/rate-limits.ts';
import { checkName, NAME_LENGTH_MAX } from '../object-path.ts';
import { ADAPTER_OPTIONS, type AdapterOptions, callOptionsOf } from './options.ts';

/** Options of `rateLimitStore`. */
export type RateLimitStoreOptions = Pick<RateLimitOptions, 'keysMax'> & AdapterOptions;

/** A client's hits, as `express-rate-limit` expects them. */
export interface RateLimitStoreHits {
  totalHits: number;
  resetTime: Date;
}

/** The `Store` interface of `express-rate-limit`. The middleware calls these methods. */
export interface RateLimitStore {
  /** Lets the middleware tell several stores apart. */
  readonly prefix: string;
  /** False: all replicas share the counts. */
  readonly localKeys: boolean;
  /** Receives the middleware's options. */
  init(options: { readonly windowMs: number }): void;
  /** Returns undefined if the client has no hits in this window. */
  get(key: string): Promise<RateLimitStoreHits | undefined>;
  /** Counts a hit. */
  increment(key: string): Promise<RateLimitStoreHits>;
  /** Takes back a hit. */
  decrement(key: string): Promise<void>;
  /** Forgets a client's hits. */
  resetKey(key: string): Promise<void>;
}

/**
 * Returns a store for `express-rate-limit` that counts across all replicas.
 *
 * @param name each middleware needs its own store, with its own name
 * @example
 * ```ts
 * import { joinCluster, rateLimitStore } from 'bellwether';
 * import express from 'express';
 * import { rateLimit } from 'express-rate-limit';
 *
 * const store = rateLimitStore(await joinCluster(), 'api');
 * express().use(rateLimit({ limit: 100, windowMs: 60_000, store }));
 * ```
 */
export function rateLimitStore(
  app: { rateLimit(name: string, options: RateLimitOptions): RateLimit },
  name: string,
  options: RateLimitStoreOptions = {},
): RateLimitStore {
  checkName(name, 'rate limit name');
  checkOptions(options, { ...ADAPTER_OPTIONS, keysMax: 'positive' }, 'rateLimitStore');
  const { keysMax } = options;
  const waiting = callOptionsOf(options);
  let windowMs: number | undefined;
  let opened: RateLimit | undefined;
  const open = (): RateLimit => {
    if (windowMs === undefined) {
      const message = 'the store has no windowMs: pass it to express-rate-limit as `store`';
      throw new ClusterError('BAD_OPTIONS', message);
    }
    // The middleware applies the limit, which may differ from request to request.
    return (opened ??= app.rateLimit(name, { keysMax, limit: Infinity, windowMs }));
  };
  return {
    prefix: `${name}:`,
    localKeys: false,
    init(given) {
      ({ windowMs } = given);
      opened = undefined;
      // The middleware only logs an error from here, so each request reports it again.
      open();
    },
    async get(key) {
      const result = await open().read(storedKey(key), waiting);
      return result.hits === 0 ? undefined : hitsOf(result);
    },
    increment: async (key) => hitsOf(await open().consume(storedKey(key), waiting)),
    decrement: async (key) => open().refund(storedKey(key), waiting),
    resetKey: async (key) => open().reset(storedKey(key), waiting),
  };
}

/**
 * A key generator returns what a request contains: a header may be missing, empty or very long.
 * Such a key is hashed, so that the request is limited like any other.
 */
function storedKey(key: unknown): string {
  const text = String(key);
  if (text.length > 0 && text.length <= NAME_LENGTH_MAX) return text;
  return `sha256:${createHash('sha256').update(text).digest('hex')}`;
}

function hitsOf({ hits, resetAtMs }: RateLimitResult): RateLimitStoreHits {
  return { totalHits: hits, resetTime: new Date(resetAtMs) };
}
