/*
 * The outbox is an ordinary table, which only ordinary SQL changes, so replicas of every release
 * keep it. Its name avoids the prefix `_bellwether_`, because an unknown table with that stops them.
 */
import { randomBytes } from 'node:crypto';
import type { JoinedPut } from '@bellwether/cluster/internal';
import type { Step } from '../sql/rehearsal.ts';
import type { ResultSet, Statement } from '../types.ts';

export const OUTBOX = '__bellwether_outbox';
export const UNMARKED_INDEX = `${OUTBOX}_waiting`;

/** The version of a row's `options` and `value`. A later one must keep all columns. */
export const OUTBOX_FORMAT = 1;

export const HAS_OUTBOX = `SELECT 1 FROM sqlite_schema WHERE name = '${OUTBOX}'`;

/**
 * Only for a database that lacks the table, because any definition makes every replica discard its
 * prepared statements. WITHOUT ROWID, so that a put leaves `last_insert_rowid()` as it is.
 */
export const CREATE_OUTBOX: readonly Statement[] = [
  {
    sql: `CREATE TABLE IF NOT EXISTS ${OUTBOX} (
  queue TEXT NOT NULL, position INTEGER NOT NULL, id TEXT NOT NULL,
  relayed_ms INTEGER, relayed_zxid INTEGER, receiver TEXT,
  format INTEGER NOT NULL, put_ms INTEGER NOT NULL, options TEXT NOT NULL, value TEXT NOT NULL,
  PRIMARY KEY (queue, position)
) WITHOUT ROWID`,
  },
  {
    sql: `CREATE INDEX IF NOT EXISTS ${UNMARKED_INDEX}
  ON ${OUTBOX} (queue, position) WHERE relayed_ms IS NULL`,
  },
];

export const LAST_POSITION = `SELECT max(position) FROM ${OUTBOX} WHERE queue = ?`;

/** Without a subquery, which in a large table would count as costly, and run in a child process. */
const INSERT = `INSERT INTO ${OUTBOX} (queue, position, id, format, put_ms, options, value)
  VALUES (?, ?, ?, ?, ?, ?, ?)`;

/** With JSON's escapes, because SQLite's text holds no lone surrogate, and may be cut at a NUL. */
export const encodeQueue = (name: string): string => JSON.stringify(name).slice(1, -1);
export const decodeQueue = (stored: string): string => JSON.parse(`"${stored}"`) as string;

const positionIn = (last: ResultSet): number => Number(last.rows[0]![0] ?? 0);

/** @param last the result of `LAST_POSITION` */
export function writesOf({ queue, items }: JoinedPut, last: ResultSet): Statement[] {
  const first = positionIn(last) + 1;
  const id = randomBytes(8).toString('hex');
  return items.map(({ putMs, options, value }, at) => ({
    sql: INSERT,
    params: [encodeQueue(queue), first + at, id, OUTBOX_FORMAT, putMs, options, value],
  }));
}

/** Moves the puts of a transaction that is repeated on a later state to the end of the outbox. */
export class PutMover {
  #position = 0;

  /** The values for a step's next run. */
  valuesOf({ sql, values }: Step): Step['values'] {
    return sql === INSERT ? values.with(1, ++this.#position) : values;
  }

  /** Returns true if the step is part of a put, so that the program has not seen its result. */
  onResult({ sql }: Step, result: ResultSet): boolean {
    if (sql === LAST_POSITION) this.#position = positionIn(result);
    return sql === LAST_POSITION || sql === HAS_OUTBOX || sql === INSERT;
  }
}
