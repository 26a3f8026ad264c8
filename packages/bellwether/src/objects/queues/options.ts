import { kindOf, type KnownOptions, withDefaults } from '@bellwether/basics';
import { ClientError } from '@bellwether/client';
import type { PutOptions } from '@bellwether/client/recipes';
import { ClusterError } from '@bellwether/cluster';
import { PRIORITY_DEFAULT, PRIORITY_MAX } from './layout.ts';
import { QUEUE_LIMITS } from './limits.ts';
import { checkFunction, checkOptions } from '../arguments.ts';
import { APP_CALL_OPTIONS, type AppCallOptions } from '../outages.ts';

const HOUR_MS = 3_600_000;

/**
 * The options of `app.queue`. They apply to the calls of this process. Give every process the same.
 */
export interface AppQueueOptions {
  /**
   * With this many items, failed ones included, puts reject with QUEUE_FULL. Simultaneous puts of
   * several processes can exceed it. Default: 1,000,000.
   */
  readonly itemsMax?: number | undefined;
  /** How long an item stays in the failed set. Default: until it is removed. */
  readonly keepFailedMs?: number | undefined;
  /** How long a key is remembered after its item is done. It may be 0. Default: 24 hours. */
  readonly keepKeysMs?: number | undefined;
  /**
   * Beyond this many such keys, the oldest are forgotten after 10 minutes. Each takes about 300
   * bytes. Default: 10,000.
   */
  readonly keysMax?: number | undefined;
}
export type QueueSettings = { -readonly [Name in keyof AppQueueOptions]-?: number };
export const QUEUE_DEFAULTS: Readonly<QueueSettings> = {
  itemsMax: 1_000_000,
  keepFailedMs: QUEUE_LIMITS.delayMsMax,
  keepKeysMs: 24 * HOUR_MS,
  keysMax: 10_000,
};
export const QUEUE_OPTIONS: KnownOptions<AppQueueOptions> = {
  itemsMax: 'positive',
  keepFailedMs: 'positive',
  keepKeysMs: 'time',
  keysMax: 'positive',
};

/** The options of one item. */
export interface QueueItemOptions {
  /** 0 to 999; the lowest starts first. Default: 100. */
  readonly priority?: number | undefined;
  /** The item starts no sooner than this. Default: 0. */
  readonly delayMs?: number | undefined;
  /**
   * Up to 256 characters. Items with one key never run at the same time. Without `replace`, the put
   * has no effect if the queue knows this key.
   */
  readonly key?: string | undefined;
  /**
   * Always adds the item, in place of any with its `key` that waits. If one runs, this one starts
   * after it. Default: false.
   */
  readonly replace?: boolean | undefined;
  /** Replaces the worker's `attempts` for this item. */
  readonly attempts?: number | undefined;
}
const ITEM_OPTIONS = {
  priority: true,
  delayMs: 'time',
  key: true,
  replace: 'flag',
  attempts: true,
} as const;

/** The options of `put`. Its `timeoutMs` limits the call, not the item's run. */
export interface QueuePutOptions extends QueueItemOptions, PutOptions, AppCallOptions {}
export const PUT_OPTIONS: KnownOptions<QueuePutOptions> = { ...APP_CALL_OPTIONS, ...ITEM_OPTIONS };

/** An element of `putMany`. */
export interface NewQueueItem<T> extends QueueItemOptions {
  readonly value: T;
}
export const NEW_ITEM: KnownOptions<NewQueueItem<unknown>> = { value: true, ...ITEM_OPTIONS };

/** The key that makes a put a duplicate if the queue knows it. */
export const uniqueKeyOf = ({ key, replace }: QueueItemOptions): string | undefined =>
  replace ? undefined : key;

export function checkItemOptions(options: QueueItemOptions, source: string): void {
  const { priority = PRIORITY_DEFAULT, delayMs = 0, key, attempts } = options;
  if (!Number.isInteger(priority) || priority < 0 || priority > PRIORITY_MAX) {
    const message = `invalid priority ${priority}: use an integer from 0 to ${PRIORITY_MAX}`;
    throw new ClientError('badArguments', { message });
  }
  if (delayMs > QUEUE_LIMITS.delayMsMax) {
    throw new ClusterError('BAD_OPTIONS', `${source}: delayMs is ${delayMs}, over 100 years`);
  }
  if (options.replace && key === undefined) {
    throw new ClusterError('BAD_OPTIONS', `${source}: replace needs a key`);
  }
  if (key !== undefined) checkKey(key, source);
  checkCount(source, 'attempts', attempts);
}

export function checkKey(key: unknown, source: string): void {
  const { keyLengthMax } = QUEUE_LIMITS;
  if (typeof key === 'string' && key.length > 0 && key.length <= keyLengthMax) return;
  const found = typeof key === 'string' ? `${key.length} characters` : kindOf(key);
  const message = `a key must be a string of 1 to ${keyLengthMax} characters, but got ${found}`;
  throw new ClusterError('BAD_OPTIONS', `${source}: ${message}`);
}

/** Accepts undefined, and Infinity if there is no maximum. */
export function checkCount(
  source: string,
  name: string,
  value: unknown,
  { min = 1, max = Infinity } = {},
): void {
  if (value === undefined) return;
  const isNumber = typeof value === 'number';
  if (isNumber && value === Math.floor(value) && value >= min && value <= max) return;
  const range = max === Infinity ? `of at least ${min}` : `from ${min} to ${max}`;
  const message = `${name} is ${isNumber ? value : kindOf(value)}: it must be an integer ${range}`;
  throw new ClusterError('BAD_OPTIONS', `${source}: ${message}`);
}

/** The options of `queue.work`. */
export interface QueueWorkOptions {
  /** Items that this worker runs at once. Default: 1. */
  readonly concurrency?: number | undefined;
  /** Items that all workers run at once. Give each the same number. Default: no limit. */
  readonly clusterConcurrency?: number | undefined;
  /**
   * Failed runs of an item before it enters the failed set. A stop, or a crash that other code has
   * caused, does not count. It may be Infinity. Default: 5.
   */
  readonly attempts?: number | undefined;
  /**
   * The wait after an item's first failure. It doubles with each further one. Up to 10 % is added
   * at random. Default: 1,000.
   */
  readonly backoffMs?: number | undefined;
  /** The longest such wait. Default: one hour, or `backoffMs` if that is more. */
  readonly backoffMaxMs?: number | undefined;
  /** If it returns false for what the function threw, the item gets no further attempt. */
  readonly retryIf?: ((error: unknown) => boolean) | undefined;
  /**
   * The signal of a run aborts after this long. The run has then failed, unless it returns without
   * having looked at its signal. Its item waits until it has ended. Default: no limit.
   */
  readonly timeoutMs?: number | undefined;
  /** The time that runs get when the worker stops. Default: the application's `drainTimeoutMs`. */
  readonly stopTimeoutMs?: number | undefined;
}
const WORK_OPTIONS: KnownOptions<QueueWorkOptions> = {
  concurrency: true,
  clusterConcurrency: true,
  attempts: true,
  backoffMs: 'time',
  backoffMaxMs: 'time',
  retryIf: true,
  timeoutMs: 'positive',
  stopTimeoutMs: 'time',
};

/** What becomes of an item whose run has failed. */
export interface RetryPolicy {
  /** Undefined for `take`, whose items return until a consumer completes them. */
  readonly attempts: number | undefined;
  readonly backoffMs: number;
  readonly backoffMaxMs: number;
}
export const TAKE_POLICY: RetryPolicy = {
  attempts: undefined,
  backoffMs: 1_000,
  backoffMaxMs: HOUR_MS,
};

export interface WorkSettings extends RetryPolicy {
  readonly attempts: number;
  readonly concurrency: number;
  readonly clusterConcurrency?: number | undefined;
  readonly retryIf?: ((error: unknown) => boolean) | undefined;
  readonly timeoutMs: number;
  readonly stopTimeoutMs: number;
  readonly overtimeMs: number;
}

export function workSettingsOf(
  options: QueueWorkOptions,
  { drainTimeoutMs, overtimeMs = 0 }: { drainTimeoutMs: number; overtimeMs?: number },
  source: string,
): WorkSettings {
  checkOptions(options, WORK_OPTIONS, source);
  for (const name of ['concurrency', 'clusterConcurrency'] as const) {
    checkCount(source, name, options[name], { max: QUEUE_LIMITS.concurrencyMax });
  }
  checkCount(source, 'attempts', options.attempts);
  if (options.retryIf !== undefined) checkFunction(options.retryIf, `${source}: retryIf`);
  const defaults = {
    concurrency: 1,
    attempts: 5,
    backoffMs: TAKE_POLICY.backoffMs,
    backoffMaxMs: Math.max(TAKE_POLICY.backoffMaxMs, options.backoffMs ?? 0),
    timeoutMs: Infinity,
    stopTimeoutMs: drainTimeoutMs,
    overtimeMs: options.stopTimeoutMs === undefined ? overtimeMs : 0,
  };
  return withDefaults(defaults, options);
}
