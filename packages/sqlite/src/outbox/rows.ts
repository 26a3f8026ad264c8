/* The relay's queries, and the writes that follow from them. */
import { ClusterError } from '@bellwether/cluster';
import type { OutboxCursor, OutboxPlace, OutboxRow } from '@bellwether/cluster/internal';
import { OUTBOX_LIMITS } from '../limits.ts';
import type { Connection } from '../sql/connection.ts';
import type { SqlValue, Statement } from '../types.ts';
import { decodeQueue, encodeQueue, HAS_OUTBOX, LAST_POSITION } from './format.ts';
import { OUTBOX, OUTBOX_FORMAT, UNMARKED_INDEX } from './format.ts';

const OF_QUEUE = `FROM ${OUTBOX} WHERE queue = ?`;
/** With the id, a write that arrives late cannot hit another row at the same position. */
const ONE_ROW = 'WHERE queue = ? AND position = ? AND id = ?';

const LAST_OF_NEXT_QUEUE = `SELECT queue, position || id FROM ${OUTBOX}
  WHERE queue = (SELECT min(queue) FROM ${OUTBOX} WHERE queue > ?) ORDER BY position DESC LIMIT 1`;
const NEXT = `SELECT position, id, relayed_ms, format, put_ms, options, value ${OF_QUEUE}
  AND position > ? ORDER BY position LIMIT 1`;
const FIRST_UNMARKED = `SELECT position FROM ${OUTBOX} INDEXED BY ${UNMARKED_INDEX}
  WHERE queue = ? AND relayed_ms IS NULL ORDER BY position LIMIT 1`;
const LAST_RECEIVED = `SELECT position ${OF_QUEUE} AND position < ?
  AND (receiver <> ? OR relayed_zxid <= ?) ORDER BY position DESC LIMIT 1`;

const MARK = `UPDATE ${OUTBOX} SET relayed_ms = ?, relayed_zxid = ?, receiver = ? ${ONE_ROW}`;
const RENEW = `UPDATE ${OUTBOX} SET relayed_ms = ? ${ONE_ROW}`;
const DELETE = `DELETE FROM ${OUTBOX} ${ONE_ROW} AND relayed_ms = ?`;

type Columns = [number, string, number | null, number, number, string, string];

export interface StoredRow extends OutboxRow {
  readonly format: number;
  /** Null until the row is marked, which follows its relay by a moment. */
  readonly relayedMs: number | null;
}

export const hasOutbox = (connection: Connection): boolean =>
  connection.query(HAS_OUTBOX).length > 0;

/** For each queue that has rows, a text that changes with every put. */
export function readHeads(connection: Connection): Map<string, string> {
  const heads = new Map<string, string>();
  if (!hasOutbox(connection)) return heads;
  const next = connection.compile(LAST_OF_NEXT_QUEUE);
  for (let [row] = next(''); row !== undefined; [row] = next(row[0]!)) {
    heads.set(decodeQueue(row[0] as string), row[1] as string);
  }
  return heads;
}

/** The rows of one queue, divided by its cursor. Valid only during one read. */
export class QueueRows {
  readonly #connection: Connection;
  readonly #queue: string;
  readonly #cursor: OutboxCursor;
  readonly #firstUnmarked: number;
  /** The queue has received all rows up to this position, and none after it. */
  readonly #received: number;

  constructor(connection: Connection, queue: string, cursor: OutboxCursor) {
    this.#connection = connection;
    this.#queue = encodeQueue(queue);
    this.#cursor = cursor;
    this.#firstUnmarked = this.#number(FIRST_UNMARKED) ?? Number.MAX_SAFE_INTEGER;
    const { last, receiver, zxid } = cursor;
    // Without the cursor's row, the marks decide. One that is later than the cursor is void,
    // because the queue has been restored to a state before it.
    this.#received =
      (last && this.#number(`SELECT position FROM ${OUTBOX} ${ONE_ROW}`, last.position, last.id)) ??
      this.#number(LAST_RECEIVED, this.#firstUnmarked, receiver, zxid) ??
      0;
  }

  /** The next rows that the queue lacks, and the number of all such rows. */
  waiting(): { readonly rows: readonly StoredRow[]; readonly count: number } {
    const rows = this.#batchAfter(this.#received, () => true);
    if (rows[0] === undefined) return { rows, count: 0 };
    return { rows, count: this.#number(LAST_POSITION)! - rows[0].position + 1 };
  }

  /** Marks received rows, and deletes expired ones. Both go in order, so that no gaps arise. */
  tidying(nowMs: number): Statement[] {
    const { zxid, receiver } = this.#cursor;
    const isReceived = (row: StoredRow): boolean => row.position <= this.#received;
    const isExpired = (row: StoredRow): boolean =>
      isReceived(row) && row.relayedMs !== null && row.relayedMs + OUTBOX_LIMITS.keptMs <= nowMs;
    const marks = this.#batchAfter(this.#firstUnmarked - 1, isReceived).map((row) => ({
      sql: MARK,
      params: [nowMs, zxid, receiver, ...this.#keyOf(row)],
    }));
    const deletions = this.#batchAfter(0, isExpired).map((row) => ({
      sql: DELETE,
      params: [...this.#keyOf(row), row.relayedMs],
    }));
    return [...marks, ...deletions];
  }

  /** Keeps a marked row, and thereby all later ones, for another `keptMs`. Default: the first. */
  renewal(nowMs: number, row = this.#batchAfter(0, () => true)[0]): Statement[] {
    if (row === undefined || row.relayedMs === null) return [];
    return [{ sql: RENEW, params: [nowMs, ...this.#keyOf(row)] }];
  }

  #keyOf({ position, id }: OutboxPlace): SqlValue[] {
    return [this.#queue, position, id];
  }

  #number(sql: string, ...values: SqlValue[]): number | undefined {
    return this.#connection.query(sql, this.#queue, ...values)[0]?.[0] as number | undefined;
  }

  #batchAfter(start: number, isWanted: (row: StoredRow) => boolean): StoredRow[] {
    const next = this.#connection.compile(NEXT);
    const rows: StoredRow[] = [];
    let length = 0;
    while (rows.length < OUTBOX_LIMITS.batchRowsMax && length < OUTBOX_LIMITS.batchLength) {
      const [found] = next(this.#queue, rows.at(-1)?.position ?? start) as Columns[];
      if (found === undefined) break;
      const [position, id, relayedMs, format, putMs, options, value] = found;
      const row = { position, id, relayedMs, format, putMs, options, value };
      if (!isWanted(row)) break;
      rows.push(row);
      length += value.length;
    }
    return rows;
  }
}

/** The rows before the first one of a later format. @throws ClusterError newerFormat if none */
export function readable(rows: readonly StoredRow[]): readonly StoredRow[] {
  const end = rows.findIndex(({ format }) => format !== OUTBOX_FORMAT);
  if (end !== 0) return end < 0 ? rows : rows.slice(0, end);
  const known = `this version of Bellwether reads format ${OUTBOX_FORMAT}`;
  const message = `the next item has format ${rows[0]!.format}, but ${known}: upgrade it`;
  throw new ClusterError('newerFormat', message);
}
