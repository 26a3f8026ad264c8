import type { JuteReader } from '../jute-reader.ts';
import type { JuteWriter } from '../jute-writer.ts';
import { readWatchQuery, writeWatchQuery, type WatchQuery } from './watch-query.ts';

/**
 * Checks that the session has such a watch. The reply has no body; its error is noWatcher if not.
 *
 * class CheckWatchesRequest { ustring path; int type; }
 */
export type CheckWatchesRequest = WatchQuery;

export function readCheckWatchesRequest(reader: JuteReader): CheckWatchesRequest {
  return readWatchQuery(reader);
}

export function writeCheckWatchesRequest(writer: JuteWriter, request: CheckWatchesRequest): void {
  writeWatchQuery(writer, request);
}
