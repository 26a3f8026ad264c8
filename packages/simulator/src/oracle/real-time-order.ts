import type { HistoryRecord, ReadRecord, WriteRecord } from './history.ts';
import { OracleError } from './history.ts';

type Ordered = WriteRecord | ReadRecord;

function isOrdered(record: HistoryRecord): record is Ordered {
  if (record.type === 'write') return record.outcome === 'done' && record.error === 0;
  return record.type === 'read' && record.guarantee === 'linearizable';
}

/**
 * Checks that zxids respect real time: a write or synced read invoked after a write was
 * acknowledged is ordered after it. This spans all znodes, which is stronger than linearizability
 * per znode.
 */
export function checkRealTimeOrder(records: readonly HistoryRecord[]): void {
  const ordered = records.filter(isOrdered);
  const byBegin = [...ordered].sort((a, b) => a.invokedMs - b.invokedMs);
  const writesByEnd = ordered
    .filter((record) => record.type === 'write')
    .sort((a, b) => a.endedMs - b.endedMs);
  let newest = 0;
  let at = 0;
  for (const record of byBegin) {
    for (let write = writesByEnd[at]; write !== undefined; write = writesByEnd[++at]) {
      if (write.endedMs >= record.invokedMs) break;
      newest = Math.max(newest, write.zxid);
    }
    const isOrderedAfter = record.type === 'write' ? record.zxid > newest : record.zxid >= newest;
    if (isOrderedAfter) continue;
    const what = `a ${record.type} at ${record.zxid} was invoked after ${newest} was answered`;
    throw new OracleError('realTimeOrder', `client ${record.client}: ${what}`);
  }
}
