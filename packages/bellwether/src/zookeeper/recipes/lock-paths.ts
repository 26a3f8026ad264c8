/*
 * Where the recipes keep their contenders. A lock or election has them as its children. A
 * semaphore at X has its leases in X/leases and its queue in X/locks (Curator), or its leases in X
 * and its queue in X-__lock__ (kazoo).
 */
import { type Coordinator, znodeAt } from '@bellwether/coordination';
import { type Contender, toContender } from '@bellwether/protocol';
import { APPS_PATH } from '../../objects/app-znodes.ts';

const CURATOR_LEASES = '/leases';
const CURATOR_QUEUE = '/locks';
const KAZOO_QUEUE = '-__lock__';
const KAZOO_LEASE = /^[\da-f]{32}$/;
const QUEUE_FOLDER = new RegExp(`^${APPS_PATH}/[^/]+/queues/[^/]+/`);

export interface SemaphorePaths {
  readonly leases: string;
  readonly queue: string;
}

/** A queue's item is never a contender, although a key such as `unlock` gives it the name of one. */
export function contenderAt(parent: string, name: string): Contender | undefined {
  const contender = toContender(name);
  return contender === undefined || QUEUE_FOLDER.test(parent) ? undefined : contender;
}

/** The lock, election or semaphore that an ephemeral belongs to; undefined if it is no contender. */
export function lockOf(tree: Coordinator, parent: string, name: string): string | undefined {
  const role = contenderAt(parent, name)?.role;
  if (role === undefined) {
    return KAZOO_LEASE.test(name) && exists(tree, parent + KAZOO_QUEUE) ? parent : undefined;
  }
  const suffix = [CURATOR_LEASES, CURATOR_QUEUE, KAZOO_QUEUE].find((one) => parent.endsWith(one));
  if (suffix === undefined) return parent;
  const owner = parent.slice(0, -suffix.length);
  const { leases, queue } = semaphoreAt(tree, owner) ?? {};
  return parent === (role === 'lease' ? leases : queue) ? owner : parent;
}

/** Undefined unless `path` has the layout of a semaphore. */
export function semaphoreAt(tree: Coordinator, path: string): SemaphorePaths | undefined {
  if (path === '' || !exists(tree, path)) return undefined;
  if (exists(tree, path + KAZOO_QUEUE)) return { leases: path, queue: path + KAZOO_QUEUE };
  const [leases, queue] = [path + CURATOR_LEASES, path + CURATOR_QUEUE];
  return exists(tree, leases) ? { leases, queue } : undefined;
}

const exists = (tree: Coordinator, path: string): boolean => znodeAt(tree, path) !== undefined;
