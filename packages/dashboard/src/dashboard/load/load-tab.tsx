import { useMemo, useState } from 'preact/hooks';
import { Choice, Notice, Panel } from '../../ui/index.ts';
import { figure } from '../format.ts';
import type { ClusterLoadReport } from '../link/messages.ts';
import type { Parts } from '../link/parts.ts';
import { useQuery } from '../link/use-query.ts';
import { useNaming } from '../naming.ts';
import { Chart } from './chart.tsx';
import { CHARTS, type ChartKind, colorAt, inOneUnit, type Line } from './charts.ts';

const RANGES = [
  { value: 'recent', text: 'Live', spanMs: 60_000, refreshMs: 2_000 },
  { value: 'hour', text: 'Last hour', spanMs: 600_000, refreshMs: 10_000 },
] as const;
type Range = (typeof RANGES)[number]['value'];

export function LoadTab({ api, state }: Parts) {
  const { name } = useNaming();
  const [span, setSpan] = useState<Range>('recent');
  const { spanMs, refreshMs } = RANGES.find(({ value }) => value === span)!;
  const ask = () => api.get<ClusterLoadReport>('cluster-load', { span });
  const { answer, error } = useQuery(ask, [state.address, span], refreshMs);
  if (error !== undefined) return <Notice tone="bad">{error}</Notice>;
  if (answer === undefined) return <p class="muted">Loading …</p>;
  const silent = answer.nodes.filter(({ rows }) => rows === null).map(({ node }) => name(node));
  return (
    <>
      <div class="row spread">
        <h1>Load</h1>
        <Choice label="Time range" options={RANGES} value={span} onChoose={setSpan} />
      </div>
      {silent.length > 0 && <Notice tone="warn">No figures from {silent.join(', ')}.</Notice>}
      <div class="charts">
        {CHARTS.map((kind) => (
          <ChartPanel key={kind.title} kind={kind} report={answer} spanMs={spanMs} />
        ))}
      </div>
    </>
  );
}

interface ChartPanelProps {
  readonly kind: ChartKind;
  readonly report: ClusterLoadReport;
  readonly spanMs: number;
}

/** The legend has each node's current value, which screen readers cannot get from the chart. */
function ChartPanel({ kind, report, spanMs }: ChartPanelProps) {
  const { name } = useNaming();
  const { unit, lines } = useMemo(() => inOneUnit(kind, linesOf(kind, report)), [kind, report]);
  return (
    <Panel title={kind.title} actions={<span class="muted">{unit}</span>}>
      <Chart
        lines={lines}
        isWhole={kind.measure === 'count'}
        stepMs={report.stepMs}
        spanMs={spanMs}
      />
      <ul class="legend">
        {lines.map(({ node, values }, at) => (
          <li key={node} style={{ '--dot': `var(${colorAt(at)})` }}>
            {name(node)} <strong>{values.length === 0 ? '–' : figure(values.at(-1)!)}</strong>
          </li>
        ))}
      </ul>
    </Panel>
  );
}

function linesOf(kind: ChartKind, { fields, nodes }: ClusterLoadReport): readonly Line[] {
  const columns = kind.fields.map((field) => fields.indexOf(field));
  return nodes.map(({ node, rows }) => ({
    node,
    values: (rows ?? []).map((row) => columns.reduce((sum, at) => sum + (row[at] ?? 0), 0)),
  }));
}
