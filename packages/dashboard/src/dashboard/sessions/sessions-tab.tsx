import { useState } from 'preact/hooks';
import { Button, Notice, Panel } from '../../ui/index.ts';
import type { Parts } from '../link/parts.ts';
import { count, duration, figure, realAddress } from '../format.ts';
import type { SessionRow, SessionsPage } from '../link/messages.ts';
import { useQuery } from '../link/use-query.ts';
import { type Naming, useNaming } from '../naming.ts';
import { type Column, Table } from '../parts/table.tsx';
import { type SessionToClose, useSessionCloser } from './close-session.tsx';

const REFRESH_MS = 2_000;

export function SessionsTab({ api, state }: Parts) {
  const shown = columnsOf(useNaming());
  const [after, setAfter] = useState(0);
  const { answer, error, reload } = useQuery(
    () => api.get<SessionsPage>('sessions', { after }),
    [state.address, after],
    REFRESH_MS,
  );
  const { close, view } = useSessionCloser(api, reload);
  if (error !== undefined) return <Notice tone="bad">{error}</Notice>;
  if (answer === undefined) return <p class="muted">Loading …</p>;
  const { sessions, total, more } = answer;
  const columns = close === undefined ? shown : [...shown, closingColumn(close)];
  return (
    <Panel title={`Sessions: ${count(total)}`}>
      <div class="stack">
        {view}
        {sessions.length === 0 ? (
          <p class="muted">No clients are connected.</p>
        ) : (
          <Table label="Sessions" columns={columns} rows={sessions} keyOf={({ id }) => id} />
        )}
        <div class="row">
          {after > 0 && <Button onClick={() => setAfter(0)}>First page</Button>}
          {more > 0 && (
            <Button onClick={() => setAfter(sessions.at(-1)?.id ?? 0)}>
              Next page ({count(more)} more)
            </Button>
          )}
        </div>
      </div>
    </Panel>
  );
}

const nameOf = (id: number): string => `0x${id.toString(16)}`;

const columnsOf = ({
  heading,
  short,
  hasClientAddresses,
}: Naming): readonly Column<SessionRow>[] => [
  { title: 'Session', cell: ({ id }) => <span class="mono">{nameOf(id)}</span> },
  {
    title: 'Client',
    isHidden: !hasClientAddresses,
    isWide: true,
    cell: ({ client }) => (
      <span class="mono">{client ? (realAddress(client.address) ?? '–') : 'unknown'}</span>
    ),
  },
  { title: heading, cell: ({ node }) => short(node) },
  { title: 'Ephemerals', kind: 'number', cell: ({ ephemerals }) => count(ephemerals) },
  {
    title: 'Watches',
    kind: 'number',
    cell: ({ client }) => (client ? count(client.watches) : '–'),
  },
  {
    title: 'Requests',
    kind: 'number',
    cell: ({ client }) => (client ? count(client.requests) : '–'),
  },
  {
    title: 'Mean latency',
    isWide: true,
    kind: 'number',
    cell: ({ client }) => (client ? `${figure(client.latencyMsMean)} ms` : '–'),
  },
  { title: 'Timeout', kind: 'number', cell: ({ timeoutMs }) => duration(timeoutMs) },
];

function closingColumn(close: (session: SessionToClose) => void): Column<SessionRow> {
  return {
    title: 'Close',
    kind: 'action',
    cell: ({ id, client }) => (
      <Button onClick={() => close({ id, name: nameOf(id), client: realAddress(client?.address) })}>
        Close
      </Button>
    ),
  };
}
