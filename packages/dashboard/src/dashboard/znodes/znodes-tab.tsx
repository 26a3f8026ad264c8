import { useEffect, useMemo } from 'preact/hooks';
import { Panel } from '../../ui/index.ts';
import type { Parts } from '../link/parts.ts';
import { useStore } from '../link/store.ts';
import { Search } from './search.tsx';
import { Tree } from './tree.tsx';
import { TreeModel } from './tree-model.ts';
import { ZnodePanel } from './znode-panel.tsx';

export function ZnodesTab({ api, state, path }: Parts & { readonly path: string }) {
  const model = useMemo(() => new TreeModel(api), [api]);
  const who = useStore(api.who);
  const { address } = state;
  useEffect(() => model.refreshAll(), [model, who, address]);
  return (
    <div class="znodes">
      <Panel title="Tree">
        <Search api={api} under={path} />
        <Tree model={model} selected={path} />
      </Panel>
      <ZnodePanel key={path} api={api} path={path} model={model} address={address} />
    </div>
  );
}
