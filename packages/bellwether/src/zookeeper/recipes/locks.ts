import { type Coordinator, ownerOf, znodeAt } from '@bellwether/coordination';
import type { Contender } from '@bellwether/protocol';
import { FirstItems } from '../../common/first-items.ts';
import { APPS_PATH, decodeName } from '../../objects/app-znodes.ts';
import { runPaced, type Steps } from '../reports/pacing.ts';
import type { ZookeeperServer } from '../zookeeper-server.ts';
import { addAddresses, type ContenderRow, readQueue, rowOf } from './contenders.ts';
import { RECIPE_LIMITS } from './limits.ts';
import { semaphoreAt, type SemaphorePaths } from './lock-paths.ts';
import type { LockReleases } from './lock-releases.ts';
import type { Survey } from './survey.ts';
import { childPath, type TreeReader } from './tree-reader.ts';

export interface LockRow {
  readonly path: string;
  /** An election that is built on a lock, as kazoo's is, cannot be told from a lock. */
  readonly kind: 'lock' | 'election' | 'readWriteLock' | 'semaphore';
  readonly holders: readonly ContenderRow[];
  /** In the order in which they will acquire it. */
  readonly waiters: readonly ContenderRow[];
  /** The number of further contenders. */
  readonly unlisted: number;
  /** Set if it belongs to an application of `joinCluster()`. */
  readonly object?: LockedObject;
}

/** The names are those that the program uses. */
export interface LockedObject {
  readonly app: string;
  readonly kind: 'lock' | 'semaphore' | 'singleton' | 'cron';
  readonly name: string;
}

export interface LocksReport {
  /** By the node's clock, in ms since 1970. */
  readonly atMs: number;
  /** By path. A lock that nobody holds is not listed. */
  readonly locks: readonly LockRow[];
  /** The `after` of the next page; null on the last one. */
  readonly next: string | null;
  /** False if the tree has more ephemerals or locks than are searched. */
  readonly complete: boolean;
}

/** The locks, elections and semaphores of our client, of Curator and of kazoo. */
export async function locksReport(
  server: ZookeeperServer,
  reader: TreeReader,
  survey: Survey,
): Promise<LocksReport> {
  // A lock that the caller names is found even beyond the survey's limits.
  const paths = withPath(survey.locks, reader.query.path, !survey.complete);
  function* read(path: string): Steps<readonly [LockRow, number] | undefined> {
    const lock = yield* readLock(reader, server.lockReleases, path);
    if (lock === undefined) return undefined;
    const object = objectAt(path);
    return [object ? { ...lock, object } : lock, lock.holders.length + lock.waiters.length];
  }
  const textOf = (path: string): string => `${path}\n${objectAt(path)?.name ?? ''}`;
  const { items: locks, next } = await runPaced(reader.page(paths, read, textOf));
  const rows = locks.flatMap(({ holders, waiters }) => [...holders, ...waiters]);
  await addAddresses(rows, server.sessionClients);
  return { atMs: server.options.wallMs(), locks, next, complete: survey.complete };
}

const OBJECT_PATH = new RegExp(`^${APPS_PATH}/([^/]+)/(lock|semaphore|singleton|cron)s/([^/]+)$`);

function objectAt(path: string): LockedObject | undefined {
  const [, app = '', kind, name = ''] = OBJECT_PATH.exec(path) ?? [];
  if (kind === undefined) return undefined;
  return { app: decodeName(app), kind: kind as LockedObject['kind'], name: decodeName(name) };
}

function* withPath(paths: ReadonlySet<string>, path: string, isWanted: boolean): Iterable<string> {
  if (isWanted && !paths.has(path)) yield path;
  yield* paths;
}

/** Undefined if the lock has no contenders. */
export function* readLock(
  reader: TreeReader,
  releases: LockReleases,
  path: string,
): Steps<LockRow | undefined> {
  const semaphore = semaphoreAt(reader.tree, path);
  const asSemaphore = semaphore && (yield* readSemaphore(reader, path, semaphore));
  if (asSemaphore !== undefined) return asSemaphore;
  const queue = yield* readQueue(reader, path);
  const contenders = queue.items;
  if (contenders.length === 0) return undefined;
  const kind = kindOf(contenders);
  const writer = contenders.find(({ isReader }) => !isReader);
  const [holders, waiters]: [ContenderRow[], ContenderRow[]] = [[], []];
  for (const contender of contenders) {
    const { name, isReader, sequence } = contender;
    const mode = isReader ? 'read' : kind === 'readWriteLock' ? 'write' : 'exclusive';
    const row = rowOf(reader, path, name, mode);
    if (contender === contenders[0] || (isReader && sequence <= (writer?.sequence ?? Infinity))) {
      const znode = reader.znode(childPath(path, name));
      const heldSinceMs = znode === undefined ? null : releases.heldSinceMs(path, contender, znode);
      holders.push({ ...row, heldSinceMs });
    } else waiters.push(row);
    yield;
  }
  return { path, kind, holders, waiters, unlisted: queue.omitted };
}

function kindOf(contenders: readonly Contender[]): LockRow['kind'] {
  if (contenders.some(({ role }) => role === 'read' || role === 'write')) return 'readWriteLock';
  return contenders.some(({ role }) => role === 'latch') ? 'election' : 'lock';
}

function* readSemaphore(
  reader: TreeReader,
  path: string,
  paths: SemaphorePaths,
): Steps<LockRow | undefined> {
  const leases = new FirstItems<{ readonly name: string; readonly czxid: number }>(
    RECIPE_LIMITS.contendersMax,
    (a, b) => a.czxid - b.czxid,
  );
  for (const name of reader.children(paths.leases)) {
    const lease = childPath(paths.leases, name);
    if (isLease(reader.tree, lease))
      leases.add({ name, czxid: znodeAt(reader.tree, lease)!.czxid });
    yield;
  }
  const queue = yield* readQueue(reader, paths.queue);
  const holders = leases.items.map(({ name }) => rowOf(reader, paths.leases, name, 'lease'));
  yield;
  const waiters = queue.items.map(({ name }) => rowOf(reader, paths.queue, name, 'lease'));
  // In Curator's algorithm the head of the queue creates its lease first, and then waits.
  const [head, newest] = [queue.items[0], leases.items.at(-1)];
  if (head !== undefined && newest !== undefined && leases.omitted === 0) {
    const headPath = childPath(paths.queue, head.name);
    const isPending =
      newest.czxid > (znodeAt(reader.tree, headPath)?.czxid ?? Infinity) &&
      ownerOf(reader.tree, headPath) === ownerOf(reader.tree, childPath(paths.leases, newest.name));
    if (isPending) {
      const { owner } = holders.pop()!;
      waiters[0] = { ...waiters[0]!, owner: owner ?? waiters[0]!.owner };
    }
  }
  if (holders.length + waiters.length === 0) return undefined;
  return { path, kind: 'semaphore', holders, waiters, unlisted: leases.omitted + queue.omitted };
}

const isLease = (tree: Coordinator, path: string): boolean => ownerOf(tree, path) !== undefined;
