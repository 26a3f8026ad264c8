import { useEffect, useRef } from 'preact/hooks';
import { Notice, Top } from '../ui/index.ts';
import { ClusterTab } from './cluster/cluster-tab.tsx';
import { FailoversTab } from './failovers/failovers-tab.tsx';
import { GroupElsewhereNotice, GroupSelector } from './groups/group-selector.tsx';
import { GroupsTab } from './groups/groups-tab.tsx';
import type { Parts } from './link/parts.ts';
import { useStore } from './link/store.ts';
import { LoadTab } from './load/load-tab.tsx';
import { Login } from './login.tsx';
import { OperateTab } from './operate/operate-tab.tsx';
import { JobsTab } from './recipes/jobs-tab.tsx';
import { LocksTab } from './recipes/locks-tab.tsx';
import { ServicesTab } from './recipes/services-tab.tsx';
import { hrefOf, type Route, type Tab, TABS, useRoute } from './route.ts';
import { SessionsTab } from './sessions/sessions-tab.tsx';
import { ViewFrom } from './view-from.tsx';
import { ZnodesTab } from './znodes/znodes-tab.tsx';

export function App({ link, api }: Pick<Parts, 'link' | 'api'>) {
  const state = useStore(link.state);
  const route = useRoute();
  // An application has its own login and no named groups, and its replicas manage their members themselves.
  const isEmbedded = useStore(api.who)?.embedded === true;
  const tabs = TABS.filter(([tab]) => !isEmbedded || (tab !== 'operate' && tab !== 'groups'));
  const { address } = state;
  useEffect(() => {
    // The user may have a different identity on another node.
    api.loadIdentity().catch(() => undefined);
  }, [api, address]);
  const parts = { link, api, state };
  return (
    <>
      <Top page="dashboard">
        {route.tab !== 'groups' && <GroupSelector {...parts} tab={route.tab} />}
        <ViewFrom link={link} state={state} />
        {!isEmbedded && <Login api={api} />}
      </Top>
      <Tabs tabs={tabs} current={route.tab} />
      <main class="page" tabIndex={-1}>
        {state.phase === 'searching' && (
          <Notice tone="bad" live>
            <strong>No response from {new URL(address).host}.</strong>
            <span>Trying the other nodes. The data below may be out of date.</span>
          </Notice>
        )}
        <CurrentTab key={state.group} route={route} parts={parts} />
      </main>
    </>
  );
}

interface TabsProps {
  readonly tabs: readonly (readonly [Tab, string])[];
  readonly current: Tab;
}

function Tabs({ tabs, current }: TabsProps) {
  const links = useRef<HTMLElement>(null);
  useEffect(() => {
    // On a phone, the current tab may be scrolled out of view.
    const link = links.current?.querySelector('[aria-current]');
    link?.scrollIntoView({ block: 'nearest', inline: 'center' });
  }, [current]);
  return (
    <nav ref={links} class="tabs" aria-label="Views">
      {tabs.map(([tab, text]) => (
        <a key={tab} href={hrefOf(tab)} aria-current={tab === current ? 'page' : undefined}>
          {text}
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
