import type { KnownOptions } from '@bellwether/basics';
import type { AppCallOptions } from '../outages.ts';

/** Limits the wait of each call that a library makes through an adapter. */
export interface AdapterOptions {
  /** `Infinity` sets no limit of its own. Default: 2,000 for stores, 10,000 for node-cron. */
  readonly timeoutMs?: number | undefined;
  /** Rejects with NO_MAJORITY during a known outage, instead of waiting. Default: true. */
  readonly failFast?: boolean | undefined;
}
export const ADAPTER_OPTIONS: KnownOptions<AdapterOptions> = {
  timeoutMs: 'positive',
  failFast: 'flag',
};

/** Longer than the replacement of a frozen leader. */
const STORE_TIMEOUT_MS = 2_000;

export function callOptionsOf({ timeoutMs, failFast }: AdapterOptions): AppCallOptions {
  return { timeoutMs: timeoutMs ?? STORE_TIMEOUT_MS, failFast: failFast ?? true };
}
