export interface ChartKind {
  readonly title: string;
  /** The fields of a load report whose sum it shows. */
  readonly fields: readonly string[];
  readonly measure: 'count' | 'rate' | 'ms' | 'bytesPerSecond';
}

export const CHARTS: readonly ChartKind[] = [
  { title: 'Reads', fields: ['readsPerSecond'], measure: 'rate' },
  { title: 'Writes', fields: ['writesPerSecond'], measure: 'rate' },
  {
    title: 'Client traffic',
    fields: ['bytesInPerSecond', 'bytesOutPerSecond'],
    measure: 'bytesPerSecond',
  },
  { title: 'Read latency, p99', fields: ['readMsP99'], measure: 'ms' },
  { title: 'Write latency, p99', fields: ['writeMsP99'], measure: 'ms' },
  { title: 'Log flush time, mean', fields: ['flushMsMean'], measure: 'ms' },
  { title: 'Connections', fields: ['connections'], measure: 'count' },
  { title: 'Watches', fields: ['watches'], measure: 'count' },
  { title: 'Pending requests', fields: ['outstanding'], measure: 'count' },
];

/** One node's values, oldest first. The last one is the current one. */
export interface Line {
  readonly node: number;
  readonly values: readonly number[];
}

const BYTE_UNITS = ['B/s', 'KiB/s', 'MiB/s', 'GiB/s'];

/** Converts the lines of a chart to one unit, which its axis and its legend share. */
export function inOneUnit(
  { measure }: ChartKind,
  lines: readonly Line[],
): { readonly unit: string; readonly lines: readonly Line[] } {
  if (measure !== 'bytesPerSecond') {
    return { unit: { count: '', rate: 'per second', ms: 'ms' }[measure], lines };
  }
  const max = Math.max(1, ...lines.flatMap(({ values }) => values));
  const power = Math.min(BYTE_UNITS.length - 1, Math.floor(Math.log2(max) / 10));
  const scaled = lines.map(({ node, values }) => {
    return { node, values: values.map((value) => value / 1_024 ** power) };
  });
  return { unit: BYTE_UNITS[power]!, lines: scaled };
}

const COLORS = 9;

/** The name of the colour in tokens.css for the line at this position. */
export const colorAt = (position: number): string => `--series-${(position % COLORS) + 1}`;
