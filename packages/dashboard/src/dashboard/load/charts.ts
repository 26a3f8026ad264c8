import { count, duration, size } from '../format.ts';

interface Line {
  /** One of the fields of a load report. */
  readonly field: string;
  readonly name: string;
  /** The name of a colour in tokens.css. */
  readonly color: string;
}

export interface ChartKind {
  readonly title: string;
  readonly format: (value: number) => string;
  /** Restricts the y axis to integers. */
  readonly isWhole?: true;
  readonly lines: readonly Line[];
}

export const CHARTS: readonly ChartKind[] = [
  {
    title: 'Requests per second',
    format: count,
    isWhole: true,
    lines: [
      { field: 'readsPerSecond', name: 'reads', color: '--catch-up' },
      { field: 'writesPerSecond', name: 'writes', color: '--elect' },
    ],
  },
  {
    title: 'Latency, 99th percentile',
    format: duration,
    lines: [
      { field: 'readMsP99', name: 'reads', color: '--catch-up' },
      { field: 'writeMsP99', name: 'writes', color: '--elect' },
    ],
  },
  {
    title: 'Mean log flush time',
    format: duration,
    lines: [{ field: 'flushMsMean', name: 'flush', color: '--suspect' }],
  },
  {
    title: 'Bytes per second',
    format: size,
    lines: [
      { field: 'bytesInPerSecond', name: 'in', color: '--catch-up' },
      { field: 'bytesOutPerSecond', name: 'out', color: '--elect' },
    ],
  },
  {
    title: 'Sessions and connections',
    format: count,
    isWhole: true,
    lines: [
      { field: 'sessions', name: 'cluster sessions', color: '--confirm' },
      { field: 'connections', name: 'node connections', color: '--serve' },
    ],
  },
  {
    title: 'Watches and pending requests',
    format: count,
    isWhole: true,
    lines: [
      { field: 'watches', name: 'watches', color: '--confirm' },
      { field: 'outstanding', name: 'pending requests', color: '--suspect' },
    ],
  },
];
