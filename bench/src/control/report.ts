import { formatTable, whole } from '../table.ts';
import type { Figures } from './figures.ts';

export const CONTROL = 'BullMQ';

export interface Row {
  readonly event: string;
  readonly system: string;
  readonly figures: Figures;
}

interface Column {
  readonly figure: keyof Figures;
  readonly heading: string;
  /** The highest value that is no worse than the control's. Absent if it is not compared. */
  readonly limit?: (control: number) => number;
}

const same = (control: number): number => control;
const COLUMNS: readonly Column[] = [
  { figure: 'requests', heading: 'requests' },
  // Chance decides whether a page and a put are on their way to a pod when it dies.
  { figure: 'failed', heading: 'failed', limit: (control) => control + 2 },
  { figure: 'noMajority', heading: 'no majority' },
  { figure: 'slowestPageMs', heading: 'slowest page', limit: (control) => 1.5 * control + 1_000 },
  { figure: 'lost', heading: 'jobs lost', limit: same },
  { figure: 'repeated', heading: 'repeated', limit: same },
  { figure: 'aborted', heading: 'aborted', limit: same },
  { figure: 'late', heading: 'late', limit: same },
  { figure: 'singletonGapMs', heading: 'no singleton', limit: (control) => control + 1_000 },
];

function cellOf({ figures }: Row, { figure }: Column): string {
  const value = figures[figure];
  if (value === undefined) return '';
  return figure.endsWith('Ms') ? `${(value / 1000).toFixed(1)} s` : whole(value);
}

export function controlTable(rows: readonly Row[]): string {
  const body = rows.map((row, at) => [
    row.event === rows[at - 1]?.event ? '' : `\`${row.event}\``,
    row.system,
    ...COLUMNS.map((column) => cellOf(row, column)),
  ]);
  return formatTable([['event', 'system', ...COLUMNS.map(({ heading }) => heading)], ...body], 2);
}

/** Returns a line for each event in which the system is worse than the control. */
export function findWorse(rows: readonly Row[], system: string): string[] {
  return rows.flatMap((row) => {
    const control = rows.find((it) => it.event === row.event && it.system === CONTROL);
    if (row.system !== system || control === undefined) return [];
    const worse = COLUMNS.filter(
      ({ figure, limit }) =>
        limit && (row.figures[figure] ?? 0) > limit(control.figures[figure] ?? 0),
    ).map((it) => `${it.heading} ${cellOf(row, it)} against ${cellOf(control, it)}`);
    return worse.length === 0 ? [] : [`- \`${row.event}\`: ${worse.join('; ')}`];
  });
}

export function verdictOf(rows: readonly Row[], system: string): string {
  const lines = findWorse(rows, system);
  if (lines.length === 0) return `No event leaves ${system} worse than ${CONTROL}.`;
  return `${system} is worse than ${CONTROL} in these events:\n\n${lines.join('\n')}`;
}
