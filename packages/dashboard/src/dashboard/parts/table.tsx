import type { ComponentChildren } from 'preact';

export interface Column<Row> {
  readonly title: string;
  readonly cell: (row: Row) => ComponentChildren;
  /** Numbers are right-aligned. */
  readonly kind?: 'number' | 'action';
  /** In percent. Tables whose columns have widths line up with each other. */
  readonly width?: number;
  /** It gets a line of its own on a narrow screen. */
  readonly isWide?: true;
  /** True if it does not apply to this product. */
  readonly isHidden?: boolean;
}

interface TableProps<Row> {
  /** The accessible name. */
  readonly label: string;
  readonly columns: readonly Column<Row>[];
  readonly rows: readonly Row[];
  readonly keyOf: (row: Row) => string | number;
}

/** A table. On a narrow screen, each row becomes a list labelled with the column titles. */
export function Table<Row>({ label, columns: all, rows, keyOf }: TableProps<Row>) {
  const columns = all.filter(({ isHidden }) => !isHidden);
  return (
    <table class="table" aria-label={label} data-fixed={columns.some(({ width }) => width)}>
      <thead>
        <tr>
          {columns.map(({ title, kind, width }) => (
            <th key={title} scope="col" data-kind={kind} style={{ width: width && `${width}%` }}>
              {kind === 'action' ? <span class="visually-hidden">{title}</span> : title}
            </th>
          ))}
        </tr>
      </thead>
      <tbody>
        {rows.map((row) => (
          <tr key={keyOf(row)}>
            {columns.map(({ title, cell, kind, isWide }) => (
              <td key={title} data-title={title} data-kind={kind} data-wide={isWide}>
                {cell(row)}
              </td>
            ))}
          </tr>
        ))}
      </tbody>
    </table>
  );
}
