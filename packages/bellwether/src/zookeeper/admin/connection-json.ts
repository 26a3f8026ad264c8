import type { JsonFields } from '../../remote/admin/ask-admin.ts';
import type { Connection } from '../connections/connection.ts';
import { operationName } from '../requests/operation-names.ts';

/** A string where a JSON number would lose precision. */
export const idJson = (id: number | bigint): number | string =>
  typeof id === 'bigint' ? String(id) : id;

/** A connection in the format of `connections` (full) or `stats` (brief). */
export function connectionJson(connection: Connection, form: 'full' | 'brief'): JsonFields {
  const { traffic } = connection;
  const counts = {
    remote_socket_address: connection.remote,
    interest_ops: connection.interestOps,
    outstanding_requests: connection.waiting.size,
    packets_received: traffic.received,
    packets_sent: traffic.sent,
  };
  if (form === 'brief') return counts;
  return {
    ...counts,
    session_id: idJson(connection.clientSessionId),
    last_operation: operationName(traffic.lastOpCode),
    established: connection.establishedMs,
    session_timeout: connection.sessionTimeoutMs,
    last_cxid: traffic.lastXid,
    last_zxid: traffic.lastZxid,
    last_response_time: Math.round(traffic.lastResponseMs),
    last_latency: Math.round(traffic.lastLatencyMs),
    min_latency: Math.round(traffic.latencyMsMin),
    avg_latency: Math.floor(traffic.latencyMsMean),
    max_latency: Math.round(traffic.latencyMsMax),
  };
}
