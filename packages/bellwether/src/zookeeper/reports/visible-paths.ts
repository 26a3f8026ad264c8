import type { Coordinator } from '@bellwether/coordination';
import { ErrorCode, type Identity } from '@bellwether/protocol';

/** The identities of a report's reader; undefined for a caller that may not use the tree at all. */
export type Reader = readonly Identity[] | undefined;

/** Keeps the paths that the reader could find by listing, and the sessions that have any. */
export function visiblePaths<Session>(
  pathsBySession: ReadonlyMap<Session, readonly string[]>,
  coordinator: Coordinator,
  reader: Reader,
): ReadonlyMap<Session, readonly string[]> {
  if (reader === undefined) return new Map();
  const isVisible = visibilityFor(coordinator, reader);
  const visible = [...pathsBySession].map(([id, paths]) => [id, paths.filter(isVisible)] as const);
  return new Map(visible.filter(([, paths]) => paths.length > 0));
}

/**
 * Returns a predicate for one report: whether the reader could find a path by listing.
 *
 * @param top a path that the reader already knows; the predicate is for it and its descendants
 */
export function visibilityFor(
  coordinator: Coordinator,
  reader: readonly Identity[],
  top = '/',
): (path: string) => boolean {
  const verdicts = new Map<string, boolean>();
  const mayList = (path: string): boolean => {
    const verdict =
      verdicts.get(path) ?? coordinator.getChildren(path, reader, undefined) !== ErrorCode.noAuth;
    verdicts.set(path, verdict);
    return verdict;
  };
  return (path) => {
    if (path === top) return true;
    for (let at = top === '/' ? 0 : top.length; at >= 0; at = path.indexOf('/', at + 1)) {
      if (!mayList(path.slice(0, at) || '/')) return false;
    }
    return true;
  };
}
