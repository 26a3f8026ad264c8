import { useMemo } from 'preact/hooks';
import { Notice } from '../../ui/index.ts';
import type { GroupElsewhere } from '../link/messages.ts';
import type { Parts } from '../link/parts.ts';
import { useQuery } from '../link/use-query.ts';
import { useNaming } from '../naming.ts';
import { hrefOf, type Tab } from '../route.ts';

const REFRESH_MS = 5_000;

/** Selects the group that the views show. It is hidden in a cluster without named groups. */
export function GroupSelector({ api, state, tab }: Parts & { readonly tab: Tab }) {
  const { product } = useNaming();
  const { address, group } = state;
  const ask = () => api.get<{ names: readonly string[] }>('group-names', { group: '' });
  const names = useQuery(ask, [address], REFRESH_MS).answer?.names;
  const options = useMemo(() => {
    const all = group === '' || names?.includes(group) ? names : [group, ...(names ?? [])];
    return all?.map((name) => <option key={name}>{name}</option>) ?? [];
  }, [names, group]);
  if (options.length === 0) return null;
  return (
    <label class="selector">
      <span>Group</span>
      <select
        aria-label="Group"
        value={group}
        onChange={({ currentTarget }) => (location.hash = hrefOf(tab, '', currentTarget.value))}
      >
        <option value="">{product === 'app' ? 'application' : 'default group'}</option>
        {options}
      </select>
    </label>
  );
}

/** Shown while the page looks for a node that has the group. */
export function GroupElsewhereNotice({ group, nodes }: GroupElsewhere) {
  const { product, noun } = useNaming();
  return (
    <Notice tone={nodes === null ? 'bad' : 'warn'} live>
      <strong>
        {nodes === null
          ? `There is no group ${group}.`
          : `Group ${group} is not open on this ${noun}.`}
      </strong>
      <span>
        {nodes !== null &&
          product === undefined &&
          `Trying its nodes: ${nodes.join(', ')}. If this page cannot reach them, open the dashboard of one of them. `}
        <a href={hrefOf('groups', '', '')}>See all groups</a>
      </span>
    </Notice>
  );
}
