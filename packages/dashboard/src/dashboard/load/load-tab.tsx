import { useEffect, useState } from 'preact/hooks';
import { Choice, Notice, Panel } from '../../ui/index.ts';
import type { Parts } from '../link/parts.ts';
import type { LoadReport } from '../link/messages.ts';
import { useQuery } from '../link/use-query.ts';
import { Chart } from './chart.tsx';
import { CHARTS, type ChartKind } from './charts.ts';

const RANGES = [
  { value: 'recent', text: 'Live', spanMs: 60_000 },
  { value: 'hour', text: 'Last hour', spanMs: 600_000 },
] as const;
type Range = (typeof RANGES)[number]['value'];

export function LoadTab({ api, state }: Parts) {
  const [range, setRange] = useState<Range>('recent');
  const { live, address } = state;
  const report = useQuery(() => api.get<LoadReport>('load'), [address, range]);
  const [rows, setRows] = useState<readonly (readonly number[])[]>([]);
  const part = report.answer?.[range];
  useEffect(() => setRows(part?.rows ?? []), [part]);
  // Append live samples to the loaded history.
  useEffect(() => {
    if (range === 'recent' && live !== undefined && rows.length > 0) {
      setRows([...rows.slice(-LIVE_ROWS_MAX + 1), live.load]);
    }
  }, [live]);
  if (report.error !== undefined) return <Notice tone="bad">{report.error}</Notice>;
  if (report.answer === undefined || part === undefined) return <p class="muted">Loading …</p>;
  const { fields } = report.answer;
  const { spanMs } = RANGES.find(({ value }) => value === range)!;
  const newest = live?.load ?? rows.at(-1) ?? [];
  return (
    <>
      <div class="row spread">
        <h1>Load on node {live?.view.node}</h1>
        <Choice label="Time range" options={RANGES} value={range} onChoose={setRange} />
      </div>
      <div class="charts">
        {CHARTS.map((kind) => (
          <Panel
            key={kind.title}
            title={kind.title}
            actions={<Newest {...{ kind, fields, newest }} />}
          >
            <Chart kind={kind} fields={fields} rows={rows} stepMs={part.stepMs} spanMs={spanMs} />
          </Panel>
        ))}
      </div>
    </>
  );
}

const LIVE_ROWS_MAX = 180;

interface NewestProps {
  readonly kind: ChartKind;
  readonly fields: readonly string[];
  readonly newest: readonly number[];
}

/** The legend with each line's current value, which screen readers cannot get from the chart. */
function Newest({ kind, fields, newest }: NewestProps) {
  return (
    <ul class="legend">
      {kind.lines.map(({ field, name, color }) => (
        <li key={field} style={{ '--dot': `var(${color})` }}>
          {name} <strong>{kind.format(newest[fields.indexOf(field)] ?? 0)}</strong>
        </li>
      ))}
    </ul>
  );
}
