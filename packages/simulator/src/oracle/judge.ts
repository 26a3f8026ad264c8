import { checkEffectOrder, checkReplyOrder } from './client-order.ts';
import { checkEphemerals } from './ephemerals.ts';
import type { HistoryRecord } from './history.ts';
import { checkLinearizable } from './linearizable-znodes.ts';
import { checkReads } from './reads.ts';
import { checkRealTimeOrder } from './real-time-order.ts';
import { checkSequences } from './sequences.ts';
import { Timelines } from './timelines.ts';
import { checkWatches } from './watches.ts';

/**
 * Checks a history against all client guarantees.
 *
 * @throws OracleError for the first violated guarantee
 */
export function judge(records: readonly HistoryRecord[]): void {
  checkReplyOrder(records);
  const timelines = new Timelines(records);
  checkEffectOrder(records, timelines);
  checkReads(records, timelines);
  checkRealTimeOrder(records);
  checkSequences(records);
  checkEphemerals(records);
  checkWatches(records, timelines);
  checkLinearizable(records);
}
