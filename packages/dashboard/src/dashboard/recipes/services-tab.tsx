import { useEffect, useRef, useState } from 'preact/hooks';
import { Panel, Tag, type Tone } from '../../ui/index.ts';
import { clockTime, count } from '../format.ts';
import type { InstanceRow, ServiceRow, ServicesReport } from '../link/messages.ts';
import type { Parts } from '../link/parts.ts';
import { type Column, Table } from '../parts/table.tsx';
import { When } from '../parts/when.tsx';
import { hrefOf } from '../route.ts';
import { ReportPage, type ReportState, useReport } from './report-page.tsx';
import { changesBetween, type ServiceChange } from './service-changes.ts';

const CHANGES_KEPT = 50;

export function ServicesTab({ path, ...parts }: Parts & { readonly path: string }) {
  const report = useReport<ServicesReport>('services', parts, path);
  const changes = useChanges(report.answer);
  const { services = [], atMs = 0 } = report.answer ?? {};
  const empty = (
    <>
      <h2>No service is registered</h2>
      <p>
        The instances that Bellwether's client or Curator's service discovery registers appear here,
        if you may read their znodes.
      </p>
    </>
  );
  return (
    <ReportPage title="Services" {...{ path, report, empty }} isEmpty={services.length === 0}>
      {services.length + changes.length > 0 && (
        <div class="services">
          <div class="stack">
            {services.map((service) => (
              <ServicePanel key={service.path} service={service} nowMs={atMs} />
            ))}
          </div>
          <Changes changes={changes} />
        </div>
      )}
    </ReportPage>
  );
}

/** The changes since the view was opened, newest first. */
function useChanges(answer: ReportState<ServicesReport>['answer']): readonly ServiceChange[] {
  const [changes, setChanges] = useState<readonly ServiceChange[]>([]);
  const previous = useRef(answer);
  useEffect(() => {
    if (answer === undefined) return;
    const before = previous.current;
    previous.current = answer;
    const found = before?.scope === answer.scope ? changesBetween(before, answer) : [];
    if (found.length > 0) setChanges((known) => [...found, ...known].slice(0, CHANGES_KEPT));
  }, [answer]);
  return changes;
}

function ServicePanel({
  service,
  nowMs,
}: {
  readonly service: ServiceRow;
  readonly nowMs: number;
}) {
  const { path, name, instances, unlisted } = service;
  const up = instances.filter(({ enabled }) => enabled).length;
  const actions = (
    <span class="row">
      <a class="user-text" href={hrefOf('znodes', path)}>
        {path}
      </a>
      <Tag tone={up > 0 ? 'good' : unlisted > 0 ? 'plain' : 'bad'}>{count(up)} up</Tag>
    </span>
  );
  const columns = columnsOf(path, nowMs);
  return (
    <Panel title={name} actions={actions}>
      {instances.length > 0 && (
        <Table label={name} columns={columns} rows={instances} keyOf={({ id }) => id} />
      )}
      {instances.length + unlisted === 0 && <p class="muted">No instance is registered.</p>}
      {unlisted > 0 && <p class="muted">Znodes that are not listed: {count(unlisted)}.</p>}
    </Panel>
  );
}

function columnsOf(path: string, nowMs: number): readonly Column<InstanceRow>[] {
  return [
    { title: 'Address', width: 30, cell: (row) => <span class="mono">{row.endpoint || '–'}</span> },
    {
      title: 'Instance',
      isWide: true,
      cell: ({ id }) => <a href={hrefOf('znodes', `${path}/${id}`)}>{id}</a>,
    },
    {
      title: 'State',
      width: 12,
      isWide: true,
      cell: ({ enabled, session }) => {
        if (!enabled) return <Tag tone="warn">disabled</Tag>;
        return session === null ? <Tag>static</Tag> : <Tag tone="good">up</Tag>;
      },
    },
    {
      title: 'Registered',
      width: 17,
      isWide: true,
      cell: ({ registeredMs }) => <When atMs={registeredMs} nowMs={nowMs} />,
    },
  ];
}

const TONES: Readonly<Record<ServiceChange['what'], Tone>> = {
  registered: 'good',
  'registered again': 'warn',
  left: 'bad',
  enabled: 'good',
  disabled: 'warn',
  updated: 'plain',
};

function Changes({ changes }: { readonly changes: readonly ServiceChange[] }) {
  return (
    <Panel title="Changes">
      {changes.length === 0 && <p class="muted">None since you opened this view.</p>}
      <ul class="changes" aria-live="polite">
        {changes.map(({ atMs, service, instance, what }) => (
          <li key={`${atMs}/${service}/${instance.id}/${what}`}>
            <time class="muted">{clockTime(atMs)}</time>
            <span class="user-text">
              <strong>{service}</strong> <Tag tone={TONES[what]}>{what}</Tag>
              <span class="mono">{instance.endpoint || instance.id}</span>
            </span>
          </li>
        ))}
      </ul>
    </Panel>
  );
}
