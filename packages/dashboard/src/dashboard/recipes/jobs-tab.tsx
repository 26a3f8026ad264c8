import { Panel, Tag, type Tone } from '../../ui/index.ts';
import { count, duration } from '../format.ts';
import type { JobRow, JobsReport } from '../link/messages.ts';
import type { Parts } from '../link/parts.ts';
import { useNaming } from '../naming.ts';
import { type Column, Table } from '../parts/table.tsx';
import { When } from '../parts/when.tsx';
import { hrefOf } from '../route.ts';
import { Address, Since } from './contender-cells.tsx';
import { ReportPage, useReport } from './report-page.tsx';

export function JobsTab({ path, ...parts }: Parts & { readonly path: string }) {
  const report = useReport<JobsReport>('jobs', parts, path);
  const { jobs = [], atMs = 0 } = report.answer ?? {};
  // Every replica is a client of its own node, so its address says nothing.
  const hasAddresses = useNaming().product === undefined;
  const empty = (
    <>
      <h2>No job is declared</h2>
      <p>
        The singletons and cron jobs of applications that use <code>joinCluster()</code> appear
        here, if you may read their znodes.
      </p>
    </>
  );
  const table = (title: string, kind: JobRow['kind'], columns: readonly Column<JobRow>[]) => {
    const rows = jobs.filter((job) => job.kind === kind);
    if (rows.length === 0) return null;
    return (
      <Panel title={title}>
        <Table label={title} columns={columns} rows={rows} keyOf={(job) => job.path} />
      </Panel>
    );
  };
  return (
    <ReportPage title="Jobs" {...{ path, report, empty }} isEmpty={jobs.length === 0}>
      {table(
        'Singletons',
        'singleton',
        singletonColumns(atMs).filter(({ title }) => hasAddresses || title !== 'Address'),
      )}
      {table('Cron jobs', 'cron', cronColumns(atMs))}
    </ReportPage>
  );
}

const COMMON: readonly Column<JobRow>[] = [
  {
    title: 'Job',
    width: 22,
    cell: ({ app, name, path }) => (
      <span class="two-lines">
        <a href={hrefOf('znodes', path)}>{name}</a>
        <span class="muted">{app}</span>
      </span>
    ),
  },
  {
    title: 'Runs on',
    width: 22,
    isWide: true,
    cell: ({ holder, candidates }) => {
      if (holder === null) {
        return <Tag tone="warn">{candidates === 0 ? 'no replica declares it' : 'no replica'}</Tag>;
      }
      return (
        <span class="two-lines">
          <span>{holder.owner ?? 'unnamed'}</span>
          <span class="muted">{count(Math.max(0, candidates - 1))} on standby</span>
        </span>
      );
    },
  },
];

function singletonColumns(nowMs: number): readonly Column<JobRow>[] {
  return [
    ...COMMON,
    {
      title: 'Since',
      width: 18,
      isWide: true,
      cell: ({ holder }) => (holder ? <Since row={holder} isHolder nowMs={nowMs} /> : '–'),
    },
    {
      title: 'Address',
      isWide: true,
      cell: ({ holder }) => (holder ? <Address row={holder} /> : '–'),
    },
  ];
}

function cronColumns(nowMs: number): readonly Column<JobRow>[] {
  return [
    ...COMMON,
    {
      title: 'Schedule',
      width: 18,
      isWide: true,
      cell: ({ cron }) => (
        <span class="two-lines">
          <code>{cron?.expression ?? '–'}</code>
          <span class="muted">{cron?.timeZone}</span>
        </span>
      ),
    },
    { title: 'Last run', isWide: true, cell: (job) => <LastRun job={job} nowMs={nowMs} /> },
    {
      title: 'Next run',
      width: 13,
      isWide: true,
      cell: ({ cron, candidates }) => {
        const nextMs = candidates === 0 ? null : (cron?.nextMs ?? null);
        if (nextMs === null) return '–';
        return nextMs <= nowMs ? 'due' : <When atMs={nextMs} nowMs={nowMs} />;
      },
    },
  ];
}

const TONES: Readonly<Record<string, Tone>> = {
  running: 'accent',
  succeeded: 'good',
  failed: 'bad',
};

function LastRun({ job, nowMs }: { readonly job: JobRow; readonly nowMs: number }) {
  const run = job.cron?.lastRun;
  if (!run) return <span class="muted">never</span>;
  const { startedMs, finishedMs, outcome, replica, error } = run;
  const took = finishedMs === null ? null : `took ${duration(finishedMs - startedMs)}`;
  return (
    <span class="two-lines">
      <span>
        <Tag tone={Object.hasOwn(TONES, outcome) ? TONES[outcome]! : 'warn'}>{outcome}</Tag>{' '}
        <When atMs={startedMs} nowMs={nowMs} />
      </span>
      <span class="muted">
        {error ?? [replica && `on ${replica}`, took].filter(Boolean).join(', ')}
      </span>
    </span>
  );
}
