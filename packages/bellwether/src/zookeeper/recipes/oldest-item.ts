import type { Coordinator } from '@bellwether/coordination';
import { AGE_ORDERS, timeOf } from '../../objects/queues/layout.ts';
import { runPaced, type Steps } from '../reports/pacing.ts';
import { RECIPE_LIMITS } from './limits.ts';
import type { TreeReader } from './tree-reader.ts';

type Folder = keyof typeof AGE_ORDERS;

/** The last search of a long folder. */
interface Search {
  name?: string | undefined;
  startedMs: number;
  isRunning: boolean;
}

const SEARCHES = new WeakMap<Coordinator, Map<string, Search>>();

/**
 * Since when the oldest item of a folder that is due and does not run has waited: Infinity if there
 * is none, and undefined until a search in the background has found it.
 */
export function* waitingSinceMs(
  reader: TreeReader,
  queue: string,
  folder: Folder,
  nowMs: number,
): Steps<number | undefined> {
  const { shortQueueMax, awaitedItemsMax, oldestItemAgeMs } = RECIPE_LIMITS;
  const path = `${queue}/${folder}`;
  const sinceMsOf = (name: string | undefined): number | undefined => {
    const znode = name === undefined ? undefined : reader.znode(`${path}/${name}`);
    if (znode === undefined || folder === 'entries') return znode?.ctime;
    return timeOf(name!) <= nowMs ? timeOf(name!) : Infinity;
  };
  const size = reader.znode(path)?.numChildren ?? 0;
  if (size <= shortQueueMax) return sinceMsOf(yield* findFirst(reader, queue, folder)) ?? Infinity;

  const search = searchOf(reader.tree, path);
  const knownMs = sinceMsOf(search.name);
  const isCurrent = knownMs !== undefined && nowMs - search.startedMs < oldestItemAgeMs;
  if (isCurrent || search.isRunning) return knownMs;
  search.isRunning = true;
  search.startedMs = nowMs;
  function* renew(): Steps<void> {
    try {
      search.name = yield* findFirst(reader, queue, folder);
    } finally {
      search.isRunning = false;
    }
  }
  if (size > awaitedItemsMax) {
    // It fails while the node loads a snapshot. A later report then starts another.
    runPaced(renew()).catch(() => undefined);
    return knownMs;
  }
  yield* renew();
  return sinceMsOf(search.name) ?? Infinity;
}

function searchOf(tree: Coordinator, path: string): Search {
  if (!SEARCHES.has(tree)) SEARCHES.set(tree, new Map());
  const searches = SEARCHES.get(tree)!;
  if (searches.size > RECIPE_LIMITS.oldestItemsMax) searches.clear();
  if (!searches.has(path)) searches.set(path, { startedMs: 0, isRunning: false });
  return searches.get(path)!;
}

function* findFirst(reader: TreeReader, queue: string, folder: Folder): Steps<string | undefined> {
  const taken = new Set<string>();
  yield* reader.visitChildren(`${queue}/taken`, (name) => taken.add(name));
  let first: string | undefined;
  let lowest = Infinity;
  yield* reader.visitChildren(`${queue}/${folder}`, (name) => {
    const order = AGE_ORDERS[folder](name);
    if (order < lowest && !taken.has(name)) [first, lowest] = [name, order];
  });
  return first;
}
