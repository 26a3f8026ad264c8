/* The folders below `/apps/APP`, and what their znodes are for. The memory quota goes by that. */
import { APPS_PATH } from './app-znodes.ts';
import { factsOf, type QueueFolder } from './queues/layout.ts';

export type Purpose =
  /** Members, jobs and locks. */
  | 'coordination'
  /** All that drains a queue. The move of an item frees as much as it takes. */
  | 'draining'
  /** Counts, and the directory that opening a map or a queue creates. */
  | 'bookkeeping'
  /** The entries of a map, and the new items of a queue. */
  | 'contents';

/** Receives the names below the folder. */
type PurposeOf = (names: readonly string[]) => Purpose | undefined;

/** A queue has this folder from the first item that a database has relayed to it. */
export const OUTBOXES = 'outboxes';

/** Only an item that has moved has the time of its put in its name. */
const ofItem: PurposeOf = ([name = '']) =>
  // A sequential create has no number yet.
  factsOf(name.replace(/^entry-.*-$/, (it) => it + '0'.repeat(10))).putMs === undefined
    ? 'contents'
    : 'draining';

const IN_QUEUE: Record<QueueFolder | typeof OUTBOXES, Purpose | PurposeOf> = {
  entries: ofItem,
  delayed: ofItem,
  suspects: ofItem,
  failed: ofItem,
  keys: 'contents',
  taken: 'draining',
  runs: 'draining',
  done: 'draining',
  workers: 'draining',
  slots: 'draining',
  outboxes: 'draining',
};

/** `objectPath` accepts only these, and a test compares them with the other paths in the sources. */
export const APP_FOLDERS = {
  members: 'coordination',
  clocks: 'coordination',
  candidates: 'coordination',
  singletons: 'coordination',
  crons: 'coordination',
  'node-cron': 'coordination',
  locks: 'coordination',
  semaphores: 'coordination',
  'map-guards': 'coordination',
  // It must not draw on any reserve.
  'quota-probe': () => undefined,
  counters: 'bookkeeping',
  'rate-limits': 'bookkeeping',
  maps: (names) => (names.length <= 1 ? 'bookkeeping' : 'contents'),
  queues([, ...names]): Purpose | undefined {
    if (names.length === 0) return 'bookkeeping';
    return names.length === 1 ? 'draining' : lookUp(IN_QUEUE, names);
  },
} as const satisfies Record<string, Purpose | PurposeOf>;

type SingularOf<Folder> = Folder extends `${infer Kind}s` ? Kind : never;
export type ObjectKind = SingularOf<keyof typeof APP_FOLDERS>;

/** Undefined for a znode that is not an object's. */
export function purposeOf(path: string): Purpose | undefined {
  if (!path.startsWith(`${APPS_PATH}/`)) return undefined;
  return lookUp(APP_FOLDERS, path.split('/').slice(3));
}

/** The map or queue of whose contents this znode is a part. */
export const ownerOf = (path: string): string | undefined =>
  purposeOf(path) === 'contents' ? path.split('/', 5).join('/') : undefined;

/**
 * A sync of this path fails with `quotaExceeded` unless the queue can grow by `bytes`.
 * ZooKeeper and older releases treat it as any other sync.
 */
export const roomQuery = (owner: string, bytes: number): string => `${owner}/room-for-${bytes}`;

const ROOM_QUERY = new RegExp(`^(${APPS_PATH}/[^/]+/queues/[^/]+)/room-for-(\\d+)$`);

export function parseRoomQuery(path: string): { owner: string; bytes: number } | undefined {
  const [, owner, bytes] = ROOM_QUERY.exec(path) ?? [];
  return owner === undefined ? undefined : { owner, bytes: Number(bytes) };
}

function lookUp(
  folders: Readonly<Record<string, Purpose | PurposeOf>>,
  [folder = '', ...names]: readonly string[],
): Purpose | undefined {
  const found = Object.hasOwn(folders, folder) ? folders[folder] : undefined;
  return typeof found === 'function' ? found(names) : found;
}
