import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Coordinator, ZnodeView } from '@bellwether/coordination';
import type { Identity } from '@bellwether/protocol';
import { DASHBOARD_LIMITS } from '../../node/dashboard/limits.ts';
import { found } from './znodes.ts';

export interface SearchResult {
  /** In the order in which they were found. */
  readonly paths: readonly string[];
  readonly looked: number;
  /** false: there may be more. */
  readonly complete: boolean;
}

/**
 * Searches a subtree for names that contain a text, as far as the user may read it. It yields to
 * the event loop, and stops when the caller disconnects.
 */
export async function searchZnodes(
  coordinator: Coordinator,
  who: readonly Identity[],
  under: string,
  text: string,
  isWanted: () => boolean,
): Promise<SearchResult> {
  const { rowsMax, znodesAtOnce, znodesSearchedMax } = DASHBOARD_LIMITS;
  const wanted = text.toLowerCase();
  const paths: string[] = [];
  let looked = 0;
  found(coordinator.getChildren(under, who, undefined), under);
  const waiting = [under];
  for (let next = waiting.pop(); next !== undefined; next = waiting.pop()) {
    const parent = coordinator.getChildren(next, who, undefined);
    if (typeof parent === 'number' || parent.numChildren === 0) continue;
    const prefix = parent.path === '/' ? '/' : `${next}/`;
    for (const name of namesBelow(parent)) {
      const path = prefix + name;
      if (name.toLowerCase().includes(wanted)) paths.push(path);
      if (paths.length === rowsMax) return { paths, looked, complete: false };
      waiting.push(path);
      if (++looked % znodesAtOnce !== 0) continue;
      if (looked >= znodesSearchedMax || !isWanted()) return { paths, looked, complete: false };
      await nextTurn();
    }
  }
  return { paths: paths.sort(), looked, complete: true };
}

function* namesBelow(parent: ZnodeView): Iterable<string> {
  const list = parent.listChildren();
  try {
    for (let at = 0; at < list.length; at++) yield list.nameAt(at);
  } finally {
    list.release();
  }
}
