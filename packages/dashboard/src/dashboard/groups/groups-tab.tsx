import { useState } from 'preact/hooks';
import { Notice, Panel, Tag } from '../../ui/index.ts';
import { count, figure } from '../format.ts';
import type { GroupRow, GroupsPage } from '../link/messages.ts';
import type { Parts } from '../link/parts.ts';
import { useQuery } from '../link/use-query.ts';
import { type Naming, useNaming } from '../naming.ts';
import { Filter } from '../parts/filter.tsx';
import { type Column, Table } from '../parts/table.tsx';
import { hrefOf } from '../route.ts';
import { type GroupListProps, GroupState, Members, Paging, TONES } from './group-parts.tsx';

const REFRESH_MS = 2_000;

const ORDERS = {
  state: 'Problems first',
  name: 'By name',
  writes: 'Most writes',
  sessions: 'Most sessions',
};

export function GroupsTab({ api, state }: Parts) {
  const { product } = useNaming();
  const orders = Object.entries(ORDERS).filter(([order]) => !product || order !== 'sessions');
  const [query, setQuery] = useState({ text: '', order: 'state', offset: 0 });
  const ask = () => api.get<GroupsPage>('groups', { ...query, group: '' });
  const { answer, error } = useQuery(ask, [state.address, query], REFRESH_MS);
  const change = (to: Partial<typeof query>): void => setQuery({ ...query, offset: 0, ...to });
  const isEmpty = answer !== undefined && Object.values(answer.counts).every((n) => n === 0);
  return (
    <>
      <div class="row spread">
        <h1>Groups</h1>
        <div class="list-controls">
          <select
            aria-label="Order"
            value={query.order}
            onChange={({ currentTarget }) => change({ order: currentTarget.value })}
          >
            {orders.map(([order, text]) => (
              <option key={order} value={order}>
                {text}
              </option>
            ))}
          </select>
          <Filter label="Filter by name" value={query.text} onChange={(text) => change({ text })} />
        </div>
      </div>
      {error !== undefined && <Notice tone="bad">{error}</Notice>}
      {error === undefined && answer === undefined && <p class="muted">Loading …</p>}
      {isEmpty && (
        <div class="panel empty">
          <h2>There are no named groups</h2>
          {product ? (
            <p>
              Databases and the state machines of <code>{product}.group()</code> appear here.
            </p>
          ) : (
            <p>
              A group is an independent tree with its own leader, sessions and port. Create one with{' '}
              <code>bellwether groups add NAME</code>.
            </p>
          )}
        </div>
      )}
      {answer !== undefined && !isEmpty && <GroupList page={answer} moveTo={change} />}
    </>
  );
}

function GroupList({ page, moveTo }: GroupListProps) {
  const { counts, matching, offset, pageSize, groups } = page;
  const columns = columnsOf(useNaming());
  const end = offset + groups.length;
  const summary = (
    <span class="row" aria-label="Groups by state">
      {Object.entries(TONES).map(([state, tone]) => {
        const total = counts[state as GroupRow['state']];
        return total > 0 && <Tag key={state} tone={tone}>{`${count(total)} ${state}`}</Tag>;
      })}
    </span>
  );
  const range = matching > pageSize ? `${count(offset + 1)} to ${count(end)} of ` : '';
  return (
    <Panel
      title={`${range}${count(matching)} ${matching === 1 ? 'group' : 'groups'}`}
      actions={summary}
    >
      {matching === 0 && <p class="muted">Nothing matches the filter.</p>}
      {matching > 0 && (
        <Table label="Groups" columns={columns} rows={groups} keyOf={({ name }) => name} />
      )}
      <Paging page={page} moveTo={moveTo} />
    </Panel>
  );
}

const columnsOf = (naming: Naming): readonly Column<GroupRow>[] => [
  {
    title: 'Group',
    width: 18,
    isWide: true,
    cell: ({ name, servers }) => (
      <a class="user-text" href={hrefOf('cluster', '', name)} title={servers}>
        <strong>{name}</strong>
      </a>
    ),
  },
  {
    title: 'State',
    width: 14,
    cell: (group) => <GroupState group={group} />,
  },
  {
    title: 'Leader',
    width: 16,
    cell: ({ leader }) => (leader === null ? '–' : naming.name(leader)),
  },
  { title: 'Members', isWide: true, cell: (group) => <Members group={group} /> },
  { title: 'Lag', kind: 'number', width: 10, cell: lagOf },
  {
    title: 'Writes/s',
    kind: 'number',
    width: 10,
    cell: ({ writesPerSecond }) => (writesPerSecond === null ? '–' : figure(writesPerSecond)),
  },
  {
    title: 'Sessions',
    isHidden: naming.product !== undefined,
    kind: 'number',
    width: 10,
    cell: ({ sessions }) => (sessions === null ? '–' : count(sessions)),
  },
];

/** The entries that the slowest reachable member lacks. */
function lagOf({ members }: GroupRow): string {
  const lags = members.flatMap(({ behind }) => behind ?? []);
  return lags.length === 0 ? '–' : count(Math.max(...lags));
}
