import { useState } from 'preact/hooks';
import { Notice, Panel } from '../../ui/index.ts';
import { count, size, time } from '../format.ts';
import { GroupState, Members, Paging } from '../groups/group-parts.tsx';
import type { DatabaseRow, DatabasesPage } from '../link/messages.ts';
import type { Parts } from '../link/parts.ts';
import { useQuery } from '../link/use-query.ts';
import { useNaming } from '../naming.ts';
import { Facts } from '../parts/facts.tsx';
import { hrefOf } from '../route.ts';

const REFRESH_MS = 2_000;

export function DatabasesTab({ api, state }: Parts) {
  const { product } = useNaming();
  const [position, moveTo] = useState({ offset: 0 });
  const ask = () => api.get<DatabasesPage>('databases', { ...position, group: '' });
  const { answer, error } = useQuery(ask, [state.address, position], REFRESH_MS);
  if (error !== undefined) return <Notice tone="bad">{error}</Notice>;
  if (answer === undefined) return <p class="muted">Loading …</p>;
  const isFolder = answer.matching === 1 && answer.groups[0]?.kind === 'folder';
  return (
    <>
      <h1>{isFolder ? 'Folder' : product === 'database' ? 'Database' : 'Databases'}</h1>
      {answer.matching === 0 && (
        <div class="panel empty">
          <h2>There are no databases</h2>
          <p>
            Open one with{' '}
            <code>{`openDatabase({ ${product === 'app' ? 'app' : 'clusterHost'}, name })`}</code>.
          </p>
        </div>
      )}
      {answer.groups.map((row) => (
        <Database key={row.name} row={row} />
      ))}
      <Paging page={answer} moveTo={moveTo} />
    </>
  );
}

function Database({ row }: { readonly row: DatabaseRow }) {
  const naming = useNaming();
  const { name, kind, leader, members, tolerance, bytes, schema } = row;
  const isOpen = kind === 'folder' ? bytes !== undefined : schema !== null;
  const serving = members.filter(({ state }) => state !== 'silent' && state !== 'waiting');
  const actions = (
    <span class="row">
      <GroupState group={row} />
      <a href={hrefOf('cluster', '', isOpen ? name : '')}>Details</a>
    </span>
  );
  return (
    <Panel title={name === '' ? 'SQLite' : name} actions={actions}>
      <div class="database">
        <Facts
          facts={[
            ['Leader', leader === null ? 'none' : naming.name(leader)],
            ['Copies serving', `${serving.length} of ${members.length}`],
            ['Failures tolerated', leader === null ? '–' : count(tolerance)],
            ['Size', bytes === undefined ? '–' : size(bytes)],
          ]}
        />
        <Members group={row} />
        {kind === 'folder' ? (
          <p class="muted">
            The program's files. <code>bellwether history --data</code> lists their changes.
          </p>
        ) : schema === null ? (
          <p class="muted">This {naming.noun} has no open copy, so it cannot list the tables.</p>
        ) : (
          <Schema {...schema} />
        )}
      </div>
    </Panel>
  );
}

function Schema({ tables, tableCount, migrations }: NonNullable<DatabaseRow['schema']>) {
  return (
    <div class="schema">
      <div>
        <h3>Tables ({count(tableCount)})</h3>
        <ul aria-label="Tables" tabIndex={0}>
          {tables.map((table, at) => (
            <li key={at} class="mono user-text">
              {table}
            </li>
          ))}
          {tableCount > tables.length && (
            <li class="muted">and {count(tableCount - tables.length)} more</li>
          )}
        </ul>
      </div>
      <div>
        <h3>Migrations ({count(migrations.at(-1)?.number ?? 0)})</h3>
        <ul aria-label="Migrations" tabIndex={0}>
          {[...migrations].reverse().map(({ number, name, appliedMs }) => (
            <li key={number} class="row spread">
              <span class="user-text">
                {number}. {name === '' ? 'unnamed' : name}
              </span>
              <span class="muted">{time(appliedMs)}</span>
            </li>
          ))}
        </ul>
      </div>
    </div>
  );
}
