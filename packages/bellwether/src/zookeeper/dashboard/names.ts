import { setImmediate as nextTurn } from 'node:timers/promises';
import type { ChildList } from '@bellwether/coordination';
import { byCodeUnits, FirstItems } from '../../common/first-items.ts';
import { DASHBOARD_LIMITS } from '../../node/dashboard/limits.ts';

/** A page of a znode's children. */
export interface NamesWanted {
  /** Names that sort after this one; '' starts at the first. */
  readonly after: string;
  /** Names that contain this text, ignoring case. */
  readonly text: string;
  readonly count: number;
}

export interface NamesFound {
  readonly names: readonly string[];
  /** The number of further matches. */
  readonly more: number;
}

/**
 * Returns the next page of names. It sorts only those, and yields to the event loop: sorting
 * 100,000 names at once would delay clients.
 */
export async function nextNames(
  children: ChildList,
  { after, text, count }: NamesWanted,
): Promise<NamesFound> {
  const wanted = text.toLowerCase();
  const first = new FirstItems(count, byCodeUnits);
  for (let at = 0; at < children.length; at++) {
    if (at % DASHBOARD_LIMITS.znodesAtOnce === DASHBOARD_LIMITS.znodesAtOnce - 1) await nextTurn();
    const name = children.nameAt(at);
    if (name <= after && after !== '') continue;
    if (wanted === '' || name.toLowerCase().includes(wanted)) first.add(name);
  }
  return { names: first.items, more: first.omitted };
}
