import { useEffect, useState } from 'preact/hooks';
import type { Who } from './link/messages.ts';

const TITLES = {
  cluster: 'Cluster',
  locks: 'Locks',
  services: 'Services',
  jobs: 'Jobs',
  queues: 'Queues',
  maps: 'Maps',
  databases: 'Databases',
  znodes: 'Znodes',
  sessions: 'Sessions',
  groups: 'Groups',
  load: 'Load',
  failovers: 'Failovers',
  operate: 'Operate',
} as const;
export type Tab = keyof typeof TITLES;

type Product = NonNullable<Who['product']> | 'server';

const TABS: Readonly<Record<Product, readonly Tab[]>> = {
  server: [
    'cluster',
    'locks',
    'services',
    'jobs',
    'queues',
    'znodes',
    'sessions',
    'groups',
    'load',
    'failovers',
    'operate',
  ],
  app: ['cluster', 'jobs', 'queues', 'locks', 'maps', 'databases', 'load', 'failovers'],
  database: ['cluster', 'databases', 'failovers'],
  cluster: ['cluster', 'failovers'],
  host: ['cluster', 'groups', 'databases', 'failovers'],
};

/** The tabs of an application's embedded server, which share one entry. */
const INTERNALS: readonly Tab[] = ['groups', 'services', 'sessions', 'znodes'];

const RENAMED: Partial<Record<Product, Partial<Record<Tab, string>>>> = {
  app: { cluster: 'Replicas' },
  database: { databases: 'Database' },
};

/** An entry of the navigation. */
export interface Entry {
  readonly title: string;
  /** The tab that it opens. */
  readonly tab: Tab;
  /** The second row, while one of these is open. */
  readonly below?: readonly Entry[];
}

export function entriesOf(product: Product = 'server'): readonly Entry[] {
  const entryOf = (tab: Tab): Entry => ({ tab, title: RENAMED[product]?.[tab] ?? TITLES[tab] });
  const entries = TABS[product].map(entryOf);
  if (product !== 'app') return entries;
  return [...entries, { title: 'Internals', tab: INTERNALS[0]!, below: INTERNALS.map(entryOf) }];
}

/** The entry that has this tab, itself or below it. */
export const findEntry = (entries: readonly Entry[], tab: Tab): Entry | undefined =>
  entries.find((entry) => entry.tab === tab || entry.below?.some((one) => one.tab === tab));

/** Whether the tab can show a named group. Only a server's groups have znodes and sessions. */
export const showsOneGroup = (tab: Tab, product: Who['product']): boolean =>
  product === undefined ? tab !== 'groups' : tab === 'cluster' || tab === 'failovers';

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
  const tab = Object.hasOwn(TITLES, name) ? (name as Tab) : 'cluster';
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
