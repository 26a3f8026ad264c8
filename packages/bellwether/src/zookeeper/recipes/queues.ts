/*
 * Reads the znodes that objects/queues/layout.ts describes. The figures are those of
 * `QueueAdmin.status`, but come from the tree: that needs no session, and can be paced.
 */
import { APPS_PATH, decodeName } from '../../objects/app-znodes.ts';
import { decodeTotals, PAUSED, type QueueFolder, TOTALS } from '../../objects/queues/layout.ts';
import type { QueueStatus } from '../../objects/queues/queue-status.ts';
import { runPaced, type Steps } from '../reports/pacing.ts';
import type { ZookeeperServer } from '../zookeeper-server.ts';
import { RECIPE_LIMITS } from './limits.ts';
import { waitingSinceMs } from './oldest-item.ts';
import { countIn, shortText, timeIn, type TreeReader } from './tree-reader.ts';

export const QUEUE_PATH = new RegExp(`^${APPS_PATH}/[^/]+/queues/[^/]+$`);

/** All times in this file are in ms since 1970. */
export interface FailureRow {
  readonly atMs: number | null;
  readonly reason: string;
  readonly message: string;
  readonly stack: string | null;
  readonly replica: string | null;
}

export interface QueueRow extends Omit<
  QueueStatus,
  'oldestAgeMs' | 'lastSuccessAt' | 'lastFailure'
> {
  readonly path: string;
  readonly app: string;
  readonly name: string;
  /** Since when the oldest item that is due has waited. Absent while a long queue is searched. */
  readonly oldestMs?: number | null;
  readonly lastSuccessMs: number | null;
  readonly lastFailure: FailureRow | null;
}

export interface QueuesReport {
  /** By the node's clock. */
  readonly atMs: number;
  readonly queues: readonly QueueRow[];
  /** The `after` of the next page; null on the last one. */
  readonly next: string | null;
}

/** The queues of the applications that use `joinCluster()`. */
export async function queuesReport(
  server: ZookeeperServer,
  reader: TreeReader,
): Promise<QueuesReport> {
  const atMs = server.options.wallMs();
  function* paths() {
    for (const app of reader.children(APPS_PATH, RECIPE_LIMITS.childrenSearchedMax)) {
      const parent = `${APPS_PATH}/${app}/queues`;
      for (const name of reader.children(parent)) yield `${parent}/${name}`;
    }
  }
  function* read(path: string): Steps<readonly [QueueRow, number]> {
    yield;
    return [yield* readQueueRow(reader, path, atMs), 1];
  }
  const textOf = (path: string): string => Object.values(namesAt(path)).join('/');
  const { items: queues, next } = await runPaced(reader.page(paths(), read, textOf));
  return { atMs, queues, next };
}

function namesAt(path: string): Pick<QueueRow, 'app' | 'name'> {
  const [app = '', , name = ''] = path.slice(APPS_PATH.length + 1).split('/');
  return { app: decodeName(app), name: decodeName(name) };
}

/** Any client may have written the data, so every field is checked. */
export function* readQueueRow(reader: TreeReader, path: string, nowMs: number): Steps<QueueRow> {
  const size = (folder: QueueFolder): number => reader.znode(`${path}/${folder}`)?.numChildren ?? 0;
  const stored = decodeTotals(reader.data(`${path}/${TOTALS}`));
  const row = {
    path,
    ...namesAt(path),
    waiting: Math.max(0, size('entries') - size('taken')),
    running: size('taken'),
    delayed: size('delayed'),
    suspects: size('suspects'),
    failed: size('failed'),
    workers: size('workers'),
    isPaused: reader.znode(`${path}/${PAUSED}`) !== undefined,
    totals: {
      done: countIn(stored.done),
      failedRuns: countIn(stored.failedRuns),
      failedItems: countIn(stored.failedItems),
      expiredItems: countIn(stored.expiredItems),
    },
    lastSuccessMs: timeIn(stored.lastSuccessMs),
    lastFailure: failureIn(stored.lastFailure),
  };
  if (row.workers > 0 && size('entries') > RECIPE_LIMITS.shortQueueMax) {
    return { ...row, oldestMs: timeIn(stored.oldestMs) };
  }
  const putMs = yield* waitingSinceMs(reader, path, 'entries', nowMs);
  // Only workers move the items that are due.
  const dueMs = row.workers > 0 ? Infinity : yield* waitingSinceMs(reader, path, 'delayed', nowMs);
  if (putMs === undefined || dueMs === undefined) return row;
  return { ...row, oldestMs: timeIn(Math.min(putMs, dueMs)) };
}

export function failureIn(value: unknown): FailureRow | null {
  if (typeof value !== 'object' || value === null) return null;
  const { atMs, reason, message, stack, replica } = value as Readonly<Record<string, unknown>>;
  return {
    atMs: timeIn(atMs) || null,
    reason: shortText(reason) ?? 'error',
    message: shortText(message, RECIPE_LIMITS.previewLengthMax) ?? '',
    stack: shortText(stack, RECIPE_LIMITS.stackLengthMax),
    replica: shortText(replica),
  };
}
