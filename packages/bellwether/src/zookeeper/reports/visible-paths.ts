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
  const verdicts = new Map<string, boolean>();
  const mayList = (path: string): boolean => {
    const verdict =
      verdicts.get(path) ?? coordinator.getChildren(path, reader, undefined) !== ErrorCode.noAuth;
    verdicts.set(path, verdict);
    return verdict;
  };
  const isVisible = (path: string): boolean => {
    if (path === '/') return true;
    for (let at = 0; at >= 0; at = path.indexOf('/', at + 1)) {
      if (!mayList(path.slice(0, at) || '/')) return false;
    }
    return true;
  };
  const visible = [...pathsBySession].map(([id, paths]) => [id, paths.filter(isVisible)] as const);
  return new Map(visible.filter(([, paths]) => paths.length > 0));
}
