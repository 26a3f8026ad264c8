import { useEffect, useRef } from 'preact/hooks';
import { Notice, Top } from '../ui/index.ts';
import { ClusterTab } from './cluster/cluster-tab.tsx';
import { DatabasesTab } from './databases/databases-tab.tsx';
import { FailoversTab } from './failovers/failovers-tab.tsx';
import { GroupElsewhereNotice, GroupSelector } from './groups/group-selector.tsx';
import { GroupsTab } from './groups/groups-tab.tsx';
import type { Parts } from './link/parts.ts';
import { useStore } from './link/store.ts';
import { LoadTab } from './load/load-tab.tsx';
import { Login } from './login.tsx';
import { MapsTab } from './maps/maps-tab.tsx';
import { NamingContext, namingOf, useNaming } from './naming.ts';
import { OperateTab } from './operate/operate-tab.tsx';
import { QueuesTab } from './queues/queues-tab.tsx';
import { JobsTab } from './recipes/jobs-tab.tsx';
import { LocksTab } from './recipes/locks-tab.tsx';
import { ServicesTab } from './recipes/services-tab.tsx';
import {
  type Entry,
  entriesOf,
  findEntry,
  hrefOf,
  type Route,
  showsOneGroup,
  type Tab,
  useRoute,
} from './route.ts';
import { SessionsTab } from './sessions/sessions-tab.tsx';
import { ViewFrom } from './view-from.tsx';
import { ZnodesTab } from './znodes/znodes-tab.tsx';

export function App({ link, api }: Pick<Parts, 'link' | 'api'>) {
  const state = useStore(link.state);
  const wanted = useRoute();
  const who = useStore(api.who);
  // A replica of an earlier release names no product.
  const product = who?.product ?? (who?.embedded && 'app');
  const entries = who === undefined ? [] : entriesOf(product);
  const isOffered = who === undefined || findEntry(entries, wanted.tab) !== undefined;
  const route: Route = isOffered ? wanted : { ...wanted, tab: 'cluster' };
  const below = findEntry(entries, route.tab)?.below;
  const { address } = state;
  const isRetryDue = who === undefined && state.phase === 'live';
  useEffect(() => {
    // The user may have a different identity on another node.
    api.loadIdentity().catch(() => undefined);
  }, [api, address]);
  useEffect(() => {
    if (isRetryDue) api.loadIdentity().catch(() => undefined);
  }, [api, isRetryDue]);
  const parts = { link, api, state };
  return (
    <NamingContext.Provider value={namingOf(product, state.cluster?.names)}>
      <Top page="dashboard">
        {showsOneGroup(route.tab, product) && <GroupSelector {...parts} tab={route.tab} />}
        <ViewFrom link={link} state={state} />
        {product === undefined && <Login api={api} />}
      </Top>
      <Tabs label="Views" entries={entries} current={route.tab} />
      {below && <Tabs label="Internals" entries={below} current={route.tab} />}
      <main class="page" tabIndex={-1}>
        {state.phase === 'searching' && (
          <Notice tone="bad" live>
            <strong>No response from {new URL(address).host}.</strong>
            <span>
              {product ? 'Trying again' : 'Trying the other nodes'}. The data below may be out of
              date.
            </span>
          </Notice>
        )}
        <CurrentTab key={state.group} route={route} parts={parts} />
      </main>
    </NamingContext.Provider>
  );
}

interface TabsProps {
  readonly label: string;
  readonly entries: readonly Entry[];
  readonly current: Tab;
}

function Tabs({ label, entries, current }: TabsProps) {
  const { product } = useNaming();
  const keepsGroup = (tab: Tab): boolean => product === undefined || showsOneGroup(tab, product);
  const links = useRef<HTMLElement>(null);
  useEffect(() => {
    // On a phone, the current tab may be scrolled out of view.
    const link = links.current?.querySelector('[aria-current]');
    link?.scrollIntoView({ block: 'nearest', inline: 'center' });
  }, [current, entries.length]);
  const open = findEntry(entries, current);
  return (
    <nav ref={links} class="tabs" aria-label={label}>
      {entries.map(({ tab, title }) => (
        <a
          key={tab}
          href={keepsGroup(tab) ? hrefOf(tab) : hrefOf(tab, '', '')}
          aria-current={tab === open?.tab ? 'page' : undefined}
        >
          {title}
        </a>
      ))}
    </nav>
  );
}

function CurrentTab({ route, parts }: { readonly route: Route; readonly parts: Parts }) {
  const { group, live, elsewhere } = parts.state;
  const path = route.rest === '' ? '/' : route.rest;
  if (route.tab === 'groups') return <GroupsTab {...parts} />;
  if (elsewhere !== undefined) return <GroupElsewhereNotice {...elsewhere} />;
  if (group !== '' && live === undefined) return <p class="muted">Connecting …</p>;
  switch (route.tab) {
    case 'locks':
      return <LocksTab {...parts} path={path} />;
    case 'services':
      return <ServicesTab {...parts} path={path} />;
    case 'jobs':
      return <JobsTab {...parts} path={path} />;
    case 'queues':
      return <QueuesTab key={path} {...parts} path={path} />;
    case 'maps':
      return <MapsTab key={path} {...parts} path={path} />;
    case 'databases':
      return <DatabasesTab {...parts} />;
    case 'cluster':
      return <ClusterTab {...parts} />;
    case 'failovers':
      return <FailoversTab {...parts} />;
    case 'load':
      return <LoadTab {...parts} />;
    case 'znodes':
      return <ZnodesTab {...parts} path={path} />;
    case 'sessions':
      return <SessionsTab {...parts} />;
    case 'operate':
      return <OperateTab {...parts} />;
  }
}
