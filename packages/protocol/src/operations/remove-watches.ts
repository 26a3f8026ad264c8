import type { JuteReader } from '../jute-reader.ts';
import { readWatchQuery, writeWatchQuery, type WatchQuery } from './watch-query.ts';

/**
 * Removes a watch. The reply has no body; its error is noWatcher if there is no such watch.
 *
 * class RemoveWatchesRequest { ustring path; int type; }
 */
export type RemoveWatchesRequest = WatchQuery;

export function readRemoveWatchesRequest(reader: JuteReader): RemoveWatchesRequest {
  return readWatchQuery(reader);
}

export const writeRemoveWatchesRequest = writeWatchQuery;
