import { Panel } from '../../ui/index.ts';
import { count } from '../format.ts';
import type { MapEntryRow, MapRow, MapsPage } from '../link/messages.ts';
import type { Parts } from '../link/parts.ts';
import { type Column, Table } from '../parts/table.tsx';
import { When } from '../parts/when.tsx';
import { ReportPage, useReport } from '../recipes/report-page.tsx';
import { hrefOf } from '../route.ts';

/** A page of entries visits every key of its map. */
const ENTRIES_REFRESH_MS = 5_000;

/** `path` is a slash, followed by the znode name of the map to show, if any. */
type MapsProps = Parts & { readonly path: string };

export const MapsTab = (props: MapsProps) =>
  props.path === '/' ? <MapList {...props} /> : <Entries {...props} />;

function MapList(parts: Parts) {
  const report = useReport<MapsPage<MapRow>>('maps', parts, '/');
  const { items = [] } = report.answer ?? {};
  const empty = (
    <>
      <h2>There are no maps</h2>
      <p>
        The maps of <code>app.map()</code> appear here.
      </p>
    </>
  );
  return (
    <ReportPage
      title="Maps"
      path="/"
      filterBy="name"
      {...{ report, empty }}
      isEmpty={items.length === 0}
    >
      {items.length > 0 && (
        <Panel title="Shared by all replicas">
          <Table label="Maps" columns={MAP_COLUMNS} rows={items} keyOf={(row) => row.path} />
        </Panel>
      )}
    </ReportPage>
  );
}

const MAP_COLUMNS: readonly Column<MapRow>[] = [
  {
    title: 'Map',
    width: 80,
    cell: ({ name, path }) => (
      <a class="user-text" href={hrefOf('maps', path.slice(path.lastIndexOf('/')))}>
        {name}
      </a>
    ),
  },
  { title: 'Entries', kind: 'number', cell: ({ entries }) => count(entries) },
];

function Entries({ path, ...parts }: MapsProps) {
  const report = useReport<MapsPage<MapEntryRow>>('map-entries', parts, path, ENTRIES_REFRESH_MS);
  const { items = [], atMs = 0, map = '' } = report.answer ?? {};
  const empty = <h2>This map has no entries</h2>;
  return (
    <ReportPage
      title={`Map ${map}`}
      path="/"
      filterBy="key"
      {...{ report, empty }}
      isEmpty={items.length === 0}
    >
      {items.length > 0 && (
        <Panel title="Entries" actions={<a href={hrefOf('maps')}>All maps</a>}>
          <Table
            label="Entries"
            columns={entryColumns(atMs)}
            rows={items}
            keyOf={(row) => row.path}
          />
        </Panel>
      )}
    </ReportPage>
  );
}

const entryColumns = (nowMs: number): readonly Column<MapEntryRow>[] => [
  {
    title: 'Key',
    width: 26,
    cell: ({ name, path }) => (
      <a class="user-text" href={hrefOf('znodes', path)}>
        {name}
      </a>
    ),
  },
  {
    title: 'Value',
    isWide: true,
    cell: ({ value }) => <span class="mono user-text">{value}</span>,
  },
  { title: 'Changed', width: 14, cell: ({ changedMs }) => <When atMs={changedMs} nowMs={nowMs} /> },
  {
    title: 'Expires',
    width: 14,
    cell: ({ expiresMs }) => {
      if (expiresMs === null) return '–';
      return expiresMs <= nowMs ? 'expired' : <When atMs={expiresMs} nowMs={nowMs} />;
    },
  },
];
