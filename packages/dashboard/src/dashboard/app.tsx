import { useEffect, useRef } from 'preact/hooks';
import { Notice, Top } from '../ui/index.ts';
import { ClusterTab } from './cluster/cluster-tab.tsx';
import { FailoversTab } from './failovers/failovers-tab.tsx';
import type { Parts } from './link/parts.ts';
import { useStore } from './link/store.ts';
import { LoadTab } from './load/load-tab.tsx';
import { Login } from './login.tsx';
import { OperateTab } from './operate/operate-tab.tsx';
import { hrefOf, type Route, type Tab, TABS, useRoute } from './route.ts';
import { SessionsTab } from './sessions/sessions-tab.tsx';
import { ViewFrom } from './view-from.tsx';
import { ZnodesTab } from './znodes/znodes-tab.tsx';

export function App({ link, api }: Pick<Parts, 'link' | 'api'>) {
  const state = useStore(link.state);
  const route = useRoute();
  // An application has its own login, and its replicas manage their members themselves.
  const isEmbedded = useStore(api.who)?.embedded === true;
  const tabs = TABS.filter(([tab]) => !isEmbedded || tab !== 'operate');
  const { address } = state;
  useEffect(() => {
    // The user may have a different identity on another node.
    api.loadIdentity().catch(() => undefined);
  }, [api, address]);
  const parts = { link, api, state };
  return (
    <>
      <Top page="dashboard">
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
        <CurrentTab route={route} parts={parts} />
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
    link?.scrollIntoView({ block: 'nearest', inline: 'nearest' });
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
  switch (route.tab) {
    case 'cluster':
      return <ClusterTab {...parts} />;
    case 'failovers':
      return <FailoversTab {...parts} />;
    case 'load':
      return <LoadTab {...parts} />;
    case 'znodes':
      return <ZnodesTab {...parts} path={route.rest === '' ? '/' : route.rest} />;
    case 'sessions':
      return <SessionsTab {...parts} />;
    case 'operate':
      return <OperateTab {...parts} />;
  }
}
