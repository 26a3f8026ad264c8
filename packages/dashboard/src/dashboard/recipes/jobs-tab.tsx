import { Panel, Tag, type Tone } from '../../ui/index.ts';
import { count, duration } from '../format.ts';
import type { JobRow, JobsReport } from '../link/messages.ts';
import type { Parts } from '../link/parts.ts';
import { type Naming, useNaming } from '../naming.ts';
import { type Column, Table } from '../parts/table.tsx';
import { When } from '../parts/when.tsx';
import { hrefOf } from '../route.ts';
import { Address, Since } from './contender-cells.tsx';
import { ReportPage, useReport } from './report-page.tsx';
import { type Action, type Actions, pauseOrResume, useActions } from './use-actions.tsx';

export function JobsTab({ path, ...parts }: Parts & { readonly path: string }) {
  const report = useReport<JobsReport>('jobs', parts, path);
  const actions = useActions(parts.api, 'cron', report.reload);
  const { jobs = [], atMs = 0 } = report.answer ?? {};
  const naming = useNaming();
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
    <ReportPage
      title="Jobs"
      filterBy="name"
      {...{ path, report, empty }}
      isEmpty={jobs.length === 0}
    >
      {table('Singletons', 'singleton', singletonColumns(atMs, naming))}
      {table('Cron jobs', 'cron', [...cronColumns(atMs), ...actionColumns(actions)])}
      {actions.view}
    </ReportPage>
  );
}

const COMMON: readonly Column<JobRow>[] = [
  {
    title: 'Job',
    width: 15,
    cell: ({ app, name, path }) => (
      <span class="two-lines">
        <a href={hrefOf('znodes', path)}>{name}</a>
        <span class="muted">{app}</span>
      </span>
    ),
  },
  {
    title: 'Runs on',
    width: 15,
    isWide: true,
    cell: ({ holder, candidates, heldBackSinceMs, heldBackReason }) => {
      // A node of an earlier release omits this field, and the figures of cron jobs.
      if (heldBackSinceMs) {
        return (
          <span class="two-lines">
            <span>
              <Tag tone="bad">held back</Tag>
            </span>
            <span class="muted" title={heldBackReason ?? undefined}>
              after a crash
            </span>
          </span>
        );
      }
      if (holder === null) {
        return <Tag tone="warn">{candidates === 0 ? 'no replica offers it' : 'no replica'}</Tag>;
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

function singletonColumns(nowMs: number, naming: Naming): readonly Column<JobRow>[] {
  return [
    ...COMMON,
    {
      title: 'Since',
      width: 12,
      isWide: true,
      cell: ({ holder }) => (holder ? <Since row={holder} isHolder nowMs={nowMs} /> : '–'),
    },
    {
      title: 'Address',
      isHidden: !naming.hasClientAddresses,
      width: 18,
      isWide: true,
      cell: ({ holder }) => (holder ? <Address row={holder} /> : '–'),
    },
    { title: 'Problems', isWide: true, cell: (job) => <Problems job={job} nowMs={nowMs} /> },
  ];
}

function cronColumns(nowMs: number): readonly Column<JobRow>[] {
  return [
    ...COMMON,
    {
      title: 'Schedule',
      width: 12,
      isWide: true,
      cell: ({ cron }) => (
        <span class="two-lines">
          <code>{cron?.expression ?? '–'}</code>
          <span class="muted">{cron?.timeZone}</span>
        </span>
      ),
    },
    { title: 'Last run', isWide: true, cell: (job) => <LastRun job={job} nowMs={nowMs} /> },
    { title: 'Problems', isWide: true, cell: (job) => <Problems job={job} nowMs={nowMs} /> },
    {
      title: 'Next run',
      width: 11,
      isWide: true,
      cell: (job) => <NextRun job={job} nowMs={nowMs} />,
    },
  ];
}

function actionColumns({ areAllowed, buttons }: Actions): readonly Column<JobRow>[] {
  const cell = ({ name, path, cron, candidates }: JobRow) => {
    if (cron === null || candidates === 0) return null;
    const run: Action = {
      text: 'Run now',
      request: { action: 'run', path },
      outcome: () => `Requested a run of ${name}.`,
      question: { title: `Run ${name} now?`, detail: 'Its schedule does not change.' },
    };
    return buttons(run, pauseOrResume({ name, path, isPaused: cron.isPaused }));
  };
  return areAllowed ? [{ title: 'Actions', kind: 'action', width: 17, cell }] : [];
}

interface JobProps {
  readonly job: JobRow;
  readonly nowMs: number;
}

function NextRun({ job: { cron, candidates }, nowMs }: JobProps) {
  if (cron === null || cron.nextMs === null || candidates === 0) return '–';
  const { nextMs, overdueMs, isPaused, isRequested } = cron;
  if (!overdueMs && !isPaused && !isRequested) {
    return nextMs <= nowMs ? 'due' : <When atMs={nextMs} nowMs={nowMs} />;
  }
  return (
    <span class="two-lines">
      <span class="tags">
        {isRequested && <Tag tone="accent">requested</Tag>}
        {isPaused && <Tag tone="warn">paused</Tag>}
        {overdueMs > 0 && <Tag tone="bad">overdue</Tag>}
      </span>
      {overdueMs > 0 && <span class="muted">by {duration(overdueMs)}</span>}
    </span>
  );
}

/** The counts since the job was first run, and its last error unless the last run shows it. */
function Problems({ job: { cron, failures, crashes, lastFailure }, nowMs }: JobProps) {
  const { failed = 0, interrupted = 0, skipped = 0 } = cron?.totals ?? {};
  const counts = Object.entries({
    failed: failed + failures,
    interrupted,
    crashed: crashes,
    skipped,
  });
  const texts = counts.flatMap(([word, times]) => (times > 0 ? `${count(times)} ${word}` : []));
  const last = cron?.lastRun?.error ? null : (cron?.lastFailure ?? lastFailure);
  return (
    <span class="two-lines">
      <span>{texts.join(', ') || '–'}</span>
      {last && (
        <span class="muted">
          {last.message}{' '}
          {last.atMs !== null && (
            <>
              (<When atMs={last.atMs} nowMs={nowMs} />)
            </>
          )}
        </span>
      )}
    </span>
  );
}

const TONES: Readonly<Record<string, Tone>> = {
  running: 'accent',
  succeeded: 'good',
  failed: 'bad',
};

function LastRun({ job, nowMs }: JobProps) {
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
