import { useState } from 'preact/hooks';
import { Button, Panel, Tag } from '../../ui/index.ts';
import { count, realAddress } from '../format.ts';
import type { ContenderRow, LockRow, LocksReport } from '../link/messages.ts';
import type { Parts } from '../link/parts.ts';
import { type Naming, useNaming } from '../naming.ts';
import { type Column, Table } from '../parts/table.tsx';
import { hrefOf } from '../route.ts';
import { type SessionCloser, useSessionCloser } from '../sessions/close-session.tsx';
import { Address, Since } from './contender-cells.tsx';
import { ReportPage, useReport } from './report-page.tsx';

const KINDS: Readonly<Record<LockRow['kind'] | 'singleton' | 'cron', string>> = {
  lock: 'lock',
  election: 'election',
  readWriteLock: 'read-write lock',
  semaphore: 'semaphore',
  singleton: 'singleton',
  cron: 'cron job',
};
/** Waiters that are shown until the user asks for all. */
const WAITERS_SHOWN = 5;

export function LocksTab({ path, ...parts }: Parts & { readonly path: string }) {
  const report = useReport<LocksReport>('locks', parts, path);
  const { close, view } = useSessionCloser(parts.api, report.reload);
  const { locks = [], atMs = 0 } = report.answer ?? {};
  const isApp = useNaming().product === 'app';
  const empty = (
    <>
      <h2>No lock is held</h2>
      {isApp ? (
        <p>
          The locks of <code>app.lock()</code>, <code>app.semaphore()</code> and jobs appear here
          while a replica holds them.
        </p>
      ) : (
        <p>
          The locks, elections and semaphores of Bellwether's client, Curator and kazoo appear here
          while a client holds them, if you may read their znodes.
        </p>
      )}
    </>
  );
  return (
    <ReportPage
      title={isApp ? 'Locks' : 'Locks and elections'}
      filterBy={isApp ? 'name' : 'path'}
      {...{ path, report, empty }}
      isEmpty={locks.length === 0}
    >
      {view}
      {locks.map((lock) => (
        <LockPanel key={lock.path} lock={lock} nowMs={atMs} close={close} />
      ))}
    </ReportPage>
  );
}

interface LockProps {
  readonly lock: LockRow;
  readonly nowMs: number;
  readonly close: SessionCloser['close'];
}

interface Row extends ContenderRow {
  /** The place in the queue; 0 for a holder. */
  readonly place: number;
}

function LockPanel(props: LockProps) {
  const { path, kind, holders, waiters, unlisted, object } = props.lock;
  const naming = useNaming();
  const name = object?.name ?? path;
  const columns = columnsOf(props, naming);
  const [isOpen, setIsOpen] = useState(false);
  const shown = isOpen ? waiters : waiters.slice(0, WAITERS_SHOWN);
  const rows = [
    ...holders.map((row) => ({ ...row, place: 0 })),
    ...shown.map((row, at) => ({ ...row, place: at + 1 })),
  ];
  const hidden = waiters.length - shown.length;
  const actions = (
    <span class="row">
      {object !== undefined && naming.product !== 'app' && (
        <span class="muted user-text">{object.app}</span>
      )}
      <Tag>{KINDS[object?.kind ?? kind]}</Tag>
      <a href={hrefOf('znodes', path)}>Znodes</a>
    </span>
  );
  return (
    <Panel title={name} actions={actions}>
      <Table label={name} columns={columns} rows={rows} keyOf={({ znode }) => znode} />
      {hidden > 0 && (
        <Button kind="quiet" onClick={() => setIsOpen(true)}>
          Show {count(hidden + unlisted)} more
        </Button>
      )}
      {hidden === 0 && unlisted > 0 && <p class="muted">{count(unlisted)} more are not listed.</p>}
    </Panel>
  );
}

function columnsOf(
  { lock: { kind }, nowMs, close }: LockProps,
  naming: Naming,
): readonly Column<Row>[] {
  const mode = (row: Row): string => (kind === 'readWriteLock' ? `, ${row.mode}` : '');
  const holder = kind === 'election' ? 'leader' : 'holder';
  return [
    {
      title: 'Role',
      width: 13,
      cell: (row) => (
        <Tag tone={row.place === 0 ? 'accent' : 'plain'}>
          {`${row.place === 0 ? holder : `waiter ${row.place}`}${mode(row)}`}
        </Tag>
      ),
    },
    { title: 'Owner', isWide: true, cell: (row) => <Owner row={row} /> },
    {
      title: 'Since',
      width: 18,
      isWide: true,
      cell: (row) => <Since row={row} isHolder={row.place === 0} nowMs={nowMs} />,
    },
    {
      title: 'Session',
      width: 15,
      isWide: true,
      cell: ({ session }) => <span class="mono">{session?.name ?? '–'}</span>,
    },
    {
      title: 'Address',
      isHidden: !naming.hasClientAddresses,
      width: 18,
      isWide: true,
      cell: (row) => <Address row={row} />,
    },
    {
      title: 'Close',
      kind: 'action',
      width: 12,
      cell: ({ place, session, owner }) => {
        if (close === undefined || session === null || place > 0) return null;
        const client = [owner, realAddress(session.address)].filter(Boolean).join(', ') || null;
        return <Button onClick={() => close({ ...session, client })}>Close session</Button>;
      },
    },
  ];
}

function Owner({ row: { owner, requestedMs, znode } }: { readonly row: ContenderRow }) {
  if (owner !== null) return <span title={znode}>{owner}</span>;
  return (
    <span class="muted" title={znode}>
      {requestedMs === null ? 'not readable' : 'unnamed'}
    </span>
  );
}
