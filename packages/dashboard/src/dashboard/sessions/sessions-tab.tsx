import { useState } from 'preact/hooks';
import { Button, Notice, Panel } from '../../ui/index.ts';
import type { Parts } from '../link/parts.ts';
import { count, duration, figure } from '../format.ts';
import type { SessionRow, SessionsPage } from '../link/messages.ts';
import { useStore } from '../link/store.ts';
import { useQuery } from '../link/use-query.ts';
import { type Column, Table } from '../parts/table.tsx';

const REFRESH_MS = 2_000;

export function SessionsTab({ link, api, state }: Parts) {
  const who = useStore(api.who);
  const [after, setAfter] = useState(0);
  const [closed, setClosed] = useState<string>();
  const { answer, error, reload } = useQuery(
    () => sessionsFrom({ link, api }, after),
    [state.address, after],
    REFRESH_MS,
  );
  const close = async ({ id }: SessionRow): Promise<void> => {
    try {
      await api.change('session', { id });
      setClosed(`Session ${nameOf(id)} is closed.`);
      reload();
    } catch (refused) {
      setClosed((refused as Error).message);
    }
  };
  if (error !== undefined) return <Notice tone="bad">{error}</Notice>;
  if (answer === undefined) return <p class="muted">Loading …</p>;
  const { sessions, total, more } = answer;
  const columns =
    who?.changes === null ? [...COLUMNS, closingColumn((session) => void close(session))] : COLUMNS;
  return (
    <Panel title={`Sessions: ${count(total)}`}>
      <div class="stack">
        {closed !== undefined && <Notice live>{closed}</Notice>}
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

/** Every node lists all sessions, but only a client's own node has its connection details. */
async function sessionsFrom(
  { link, api }: Pick<Parts, 'link' | 'api'>,
  after: number,
): Promise<SessionsPage> {
  const page = await api.get<SessionsPage>('sessions', { after });
  const missing = page.sessions.filter(({ client }) => client === null);
  const nodes = [...new Set(missing.map(({ node }) => node))];
  const reported = await Promise.all(
    nodes.map(async (node) => {
      const address = link.addresses.get(node);
      if (address === undefined || address === link.state.value.address) return [];
      const ids = missing.filter((one) => one.node === node).map(({ id }) => id);
      const values = { ids: ids.join(',') };
      const answer = api.get<Pick<SessionsPage, 'sessions'>>('sessions', values, address);
      return await answer.then(
        ({ sessions }) => sessions,
        () => [],
      );
    }),
  );
  const byId = new Map(reported.flat().map((one) => [one.id, one]));
  return { ...page, sessions: page.sessions.map((one) => byId.get(one.id) ?? one) };
}

const COLUMNS: readonly Column<SessionRow>[] = [
  { title: 'Session', cell: ({ id }) => <span class="mono">{nameOf(id)}</span> },
  {
    title: 'Client',
    cell: ({ client }) => <span class="mono">{client?.address ?? 'not connected'}</span>,
  },
  { title: 'Node', kind: 'number', cell: ({ node }) => node },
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
    kind: 'number',
    cell: ({ client }) => (client ? `${figure(client.latencyMsMean)} ms` : '–'),
  },
  { title: 'Timeout', kind: 'number', cell: ({ timeoutMs }) => duration(timeoutMs) },
];

function closingColumn(onClose: (session: SessionRow) => void): Column<SessionRow> {
  return {
    title: 'Close',
    kind: 'action',
    cell: (session) => <CloseButton session={session} onClose={onClose} />,
  };
}

interface CloseButtonProps {
  readonly session: SessionRow;
  readonly onClose: (session: SessionRow) => void;
}

/** Asks for confirmation, because closing a session deletes its ephemeral znodes. */
function CloseButton({ session, onClose }: CloseButtonProps) {
  const [isConfirmed, setIsConfirmed] = useState(false);
  return (
    <Button kind="danger" onClick={() => (isConfirmed ? onClose(session) : setIsConfirmed(true))}>
      {isConfirmed ? 'Confirm close' : 'Close'}
    </Button>
  );
}
