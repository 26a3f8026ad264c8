import { useEffect, useState } from 'preact/hooks';

export const TABS = [
  ['cluster', 'Cluster'],
  ['failovers', 'Failovers'],
  ['load', 'Load'],
  ['znodes', 'Znodes'],
  ['sessions', 'Sessions'],
  ['operate', 'Operate'],
] as const;
export type Tab = (typeof TABS)[number][0];

/** The current view. It is kept in the URL, so that links can be shared. */
export interface Route {
  readonly tab: Tab;
  /** The part of the URL after the tab name: a znode path. */
  readonly rest: string;
}

export function hrefOf(tab: Tab, rest = ''): string {
  return `#/${tab}${rest.split('/').map(encodeURIComponent).join('/')}`;
}

export function parseRoute(hash: string): Route {
  const [, name = '', rest = ''] = /^#\/(\w+)(.*)$/.exec(hash) ?? [];
  const tab = TABS.find(([each]) => each === name)?.[0] ?? 'cluster';
  try {
    return { tab, rest: decodeURIComponent(rest) };
  } catch {
    return { tab, rest: '' };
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
