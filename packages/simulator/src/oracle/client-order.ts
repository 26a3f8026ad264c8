import type { HistoryRecord } from './history.ts';
import { OracleError } from './history.ts';
import type { Timelines } from './timelines.ts';

/** Checks that a client's replies never go back in time, whichever server sends them. */
export function checkReplyOrder(records: readonly HistoryRecord[]): void {
  const newest = new Map<number, number>();
  for (const record of records) {
    if (record.type === 'event' || record.zxid === 0) continue;
    const { client, zxid } = record;
    const before = newest.get(client) ?? 0;
    if (zxid < before) {
      const what = `client ${client} is answered from ${zxid}, after ${before}`;
      throw new OracleError('clientOrder', what);
    }
    newest.set(client, zxid);
  }
}

/**
 * Checks that a client's operations take effect in request order, including unanswered ones. A
 * write lost with a connection happens before any request on the next connection, or never.
 */
export function checkEffectOrder(records: readonly HistoryRecord[], timelines: Timelines): void {
  const newest = new Map<number, number>();
  for (const record of records) {
    if (record.type === 'event') continue;
    const { client } = record;
    const zxid = lostAt(record, timelines) ?? record.zxid;
    if (zxid === 0) continue;
    const before = newest.get(client) ?? 0;
    const isLost = record.type === 'write' && record.outcome === 'indeterminate';
    if (zxid < before || (isLost && zxid === before)) {
      const what = isLost ? 'has an effect' : 'is answered';
      const than = `although an earlier operation was at ${before}`;
      throw new OracleError(
        'clientOrder',
        `a request of client ${client} ${what} at ${zxid}, ${than}`,
      );
    }
    newest.set(client, zxid);
  }
}

/** Returns the zxid of an unanswered write, if any client observed its effect. */
function lostAt(record: HistoryRecord, timelines: Timelines): number | undefined {
  if (record.type !== 'write' || record.outcome !== 'indeterminate') return undefined;
  for (const { value } of record.changes) {
    const zxid = timelines.zxidOf(value);
    if (zxid !== undefined) return zxid;
  }
  return undefined;
}
