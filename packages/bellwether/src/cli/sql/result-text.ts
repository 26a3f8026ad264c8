import type { ResultSet, SqlValue } from '@bellwether/sqlite';
import { jsonForTerminal, nameForTerminal } from '../keys/text.ts';

/** A longer value is printed whole, but does not widen the other rows. */
const PADDED_WIDTH_MAX = 60;
const CHANGES_ROWS = /^(insert|update|delete|replace|with) /;

/** @param opening the statement's first words */
export function resultText(
  { columns, rows, changes }: ResultSet,
  opening: string,
): readonly string[] {
  if (columns.length === 0) {
    return CHANGES_ROWS.test(opening)
      ? [`${changes} ${changes === 1 ? 'row' : 'rows'} changed`]
      : [];
  }
  const table = [columns, ...rows].map((values) => values.map(cellOf));
  const widths = columns.map((_, at) =>
    Math.min(
      PADDED_WIDTH_MAX,
      table.reduce((width, cells) => Math.max(width, cells[at]!.length), 1),
    ),
  );
  table.splice(
    1,
    0,
    widths.map((width) => '-'.repeat(width)),
  );
  const padded = (cell: string, at: number): string =>
    at === columns.length - 1 ? cell : cell.padEnd(widths[at]!);
  return table.map((cells) => cells.map(padded).join('  '));
}

function cellOf(value: SqlValue): string {
  if (value === null) return 'NULL';
  if (typeof value === 'object') return `x'${Buffer.from(value).toString('hex')}'`;
  return nameForTerminal(String(value));
}

/** The rows as an array of objects, or else the effect of a write. */
export function resultJson({ columns, rows, changes, lastInsertRowid }: ResultSet): string {
  if (columns.length === 0) return `{"changes":${changes},"lastInsertRowid":${lastInsertRowid}}`;
  const keys = distinct(columns).map((name) => jsonForTerminal(name));
  const objectOf = (values: readonly SqlValue[]): string =>
    `{${values.map((value, at) => `${keys[at]}:${jsonOf(value)}`).join(',')}}`;
  return `[${rows.map(objectOf).join(',')}]`;
}

/** A parser would keep only the last of two equal keys. The suffix is that of SQLite's subqueries. */
function distinct(columns: readonly string[]): readonly string[] {
  const names = new Set<string>();
  for (const column of columns) {
    let name = column;
    for (let count = 1; names.has(name); count++) name = `${column}:${count}`;
    names.add(name);
  }
  return [...names];
}

function jsonOf(value: SqlValue): string {
  if (typeof value === 'string' || value === null) return jsonForTerminal(value);
  if (typeof value === 'object') return `{"base64":"${Buffer.from(value).toString('base64')}"}`;
  // As in SQLite's own JSON.
  return String(value).replace('Infinity', '9e999');
}
