import { useEffect, useState } from 'preact/hooks';

export const TABS = [
  ['cluster', 'Cluster'],
  ['locks', 'Locks'],
  ['services', 'Services'],
  ['jobs', 'Jobs'],
  ['znodes', 'Znodes'],
  ['sessions', 'Sessions'],
  ['groups', 'Groups'],
  ['load', 'Load'],
  ['failovers', 'Failovers'],
  ['operate', 'Operate'],
] as const;
export type Tab = (typeof TABS)[number][0];

/** The current view. It is kept in the URL, so that links can be shared. */
export interface Route {
  readonly tab: Tab;
  /** The part of the URL after the tab name: a znode path. */
  readonly rest: string;
  /** '' for the default group. */
  readonly group: string;
}

/** @param group default: the current one */
export function hrefOf(tab: Tab, rest = '', group = parseRoute(location.hash).group): string {
  const query = group === '' ? '' : `?group=${encodeURIComponent(group)}`;
  return `#/${tab}${rest.split('/').map(encodeURIComponent).join('/')}${query}`;
}

export function parseRoute(hash: string): Route {
  const [, name = '', rest = '', query] = /^#\/(\w+)([^?]*)(.*)$/.exec(hash) ?? [];
  const tab = TABS.find(([each]) => each === name)?.[0] ?? 'cluster';
  const group = new URLSearchParams(query).get('group') ?? '';
  try {
    return { tab, rest: decodeURIComponent(rest), group };
  } catch {
    return { tab, rest: '', group };
  }
}

export function useRoute(): Route {
  const [route, setRoute] = useState(() => parseRoute(location.hash));
  useEffect(() => {
    const onChange = (): void => setRoute(parseRoute(location.hash));
    addEventListener('hashchange', onChange);
    return () => removeEventListener('hashchange', onChange);
  }, []);
  return route;
}
