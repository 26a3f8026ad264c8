/** Converts values as Prisma's own SQLite adapters do, so that existing files keep their meaning. */
import { types } from 'node:util';
import { fromInteger } from '../sql/values.ts';
import type { ResultSet, SqlValue } from '../types.ts';

export type TimestampFormat = 'iso8601' | 'unixepoch-ms';

/** The numbers of Prisma's `ColumnTypeEnum`. */
const TYPE = {
  int32: 0,
  int64: 1,
  float: 2,
  double: 3,
  decimal: 4,
  boolean: 5,
  text: 7,
  date: 8,
  time: 9,
  dateTime: 10,
  json: 11,
  bytes: 13,
  number: 128,
} as const;

type ColumnType = (typeof TYPE)[keyof typeof TYPE];

export interface PrismaResult {
  columnNames: string[];
  columnTypes: ColumnType[];
  rows: unknown[][];
}

const DECLARED: readonly (readonly [RegExp, ColumnType])[] = [
  [/^((tiny|small|medium)?int|integer|int2|serial)$/i, TYPE.int32],
  [/^(text|clob|n?varchar|nchar|(varying |native )?character)$/i, TYPE.text],
  [/^(datetime|timestamp)$/i, TYPE.dateTime],
  [/^boolean$/i, TYPE.boolean],
  [/^(bigint|int8|unsigned big int)$/i, TYPE.int64],
  [/^(real|numeric|double( precision)?)$/i, TYPE.double],
  [/^float$/i, TYPE.float],
  [/^decimal$/i, TYPE.decimal],
  [/^jsonb$/i, TYPE.json],
  [/^blob$/i, TYPE.bytes],
  [/^date$/i, TYPE.date],
  [/^time$/i, TYPE.time],
];

export function resultFor({ columns, rows, types: described }: ResultSet): PrismaResult {
  const columnTypes = columns.map(
    (_, at) =>
      DECLARED.find(([names]) => names.test(described?.[at] ?? ''))?.[1] ??
      typeOfValues(rows.map((row) => row[at]!)),
  );
  return {
    columnNames: [...columns],
    columnTypes,
    rows: rows.map((row) => row.map((value, at) => valueFor(value, columnTypes[at]!))),
  };
}

function typeOfValues(values: readonly SqlValue[]): ColumnType {
  const first = values.find((value) => value !== null);
  if (first === undefined) return TYPE.int32;
  if (typeof first === 'string') return TYPE.text;
  if (typeof first === 'object') return TYPE.bytes;
  const hasReal = values.some((value) => typeof value === 'number' && !Number.isSafeInteger(value));
  return hasReal ? TYPE.number : TYPE.int64;
}

function valueFor(value: SqlValue, type: ColumnType): unknown {
  if (typeof value === 'bigint') return String(value);
  if (typeof value !== 'number') return value;
  if (type === TYPE.dateTime) return new Date(value).toISOString();
  return type === TYPE.int32 || type === TYPE.int64 ? Math.trunc(value) : value;
}

export const isDate = (value: unknown, type: string | undefined): boolean =>
  types.isDate(value) || (type === 'datetime' && typeof value === 'string');

/** Prisma passes most values as text, with their type beside them. */
export function argumentOf(
  value: unknown,
  type: string | undefined,
  format: TimestampFormat,
): unknown {
  if (types.isDate(value)) {
    return format === 'unixepoch-ms'
      ? value.getTime()
      : `${value.toISOString().slice(0, -1)}+00:00`;
  }
  if (type === 'bytes' && Array.isArray(value)) return Buffer.from(value as number[]);
  if (typeof value === 'boolean') return Number(value);
  if (typeof value !== 'string') return value;
  if (type === 'datetime') return argumentOf(new Date(value), type, format);
  if (type === 'bytes') return Buffer.from(value, 'base64');
  if (type === 'bigint') return BigInt(value);
  if (type === 'int') return fromInteger(BigInt(value));
  return type === 'float' || type === 'decimal' ? Number(value) : value;
}
