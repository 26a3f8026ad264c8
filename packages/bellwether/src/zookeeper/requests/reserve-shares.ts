/* The writes that go on at the memory quota. They draw on a small reserve above it. */
import type { Growth } from '@bellwether/coordination';
import { APPS_PATH } from '../../objects/app-znodes.ts';
import { SERVER_LIMITS } from '../limits.ts';

const APP_COUNTS = new RegExp(`^${APPS_PATH}/[^/]+/(?:counters|rate-limits)(?:/|$)`);
/** Opening a map or a queue creates its directory. */
const APP_DIRECTORY = new RegExp(`^${APPS_PATH}/[^/]+/(?:maps|queues)(?:/[^/]+)?$`);
/**
 * All that drains a queue: its folders, claims, and the moves of items, whose tags have the time of
 * the put. A move frees as much as it takes. See objects/queues/layout.ts.
 */
const QUEUE_DRAIN = new RegExp(
  `^${APPS_PATH}/[^/]+/queues/[^/]+/(?:[^/]+$|(?:taken|runs|slots|workers|done)/|.*\\.p\\d)`,
);
const APP_KINDS =
  'members|clocks|candidates|singletons|crons|node-cron|locks|semaphores|map-guards';
const APP_COORDINATION = new RegExp(`^${APPS_PATH}/[^/]+/(?:${APP_KINDS})(?:/|$)`);

/**
 * The share of the reserve up to which an operation is admitted. The shares are staggered, so that
 * a flood of one kind leaves room for the more important ones.
 *
 * @param ephemerals the number that its session owns
 */
export function reserveShareOf({ path, kind, bytes }: Growth, ephemerals: number): number {
  if (APP_COORDINATION.test(path)) return kind === 'ephemeral' || kind === 'change' ? 1 : 3 / 4;
  if (QUEUE_DRAIN.test(path)) return 5 / 8;
  if (bytes > SERVER_LIMITS.modestBytesMax) return 0;
  if (kind === 'ephemeral') return ephemerals < SERVER_LIMITS.modestCountMax ? 3 / 4 : 0;
  return kind === 'container' || APP_COUNTS.test(path) || APP_DIRECTORY.test(path) ? 1 / 2 : 0;
}
