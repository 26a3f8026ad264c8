import type { Connection } from '../connections/connection.ts';
import { operationName } from '../requests/operation-names.ts';

const hex = (value: number | bigint): string => value.toString(16);

/** A connection in the format of `cons` (full) or `stat` (brief). */
export function connectionLine(connection: Connection, form: 'full' | 'brief'): string {
  const { remote, waiting, traffic, sessionId } = connection;
  const counts = `queued=${waiting.size},recved=${traffic.received},sent=${traffic.sent}`;
  const session = form === 'brief' || sessionId === 0 ? '' : sessionPart(connection);
  return ` /${remote}[${hex(connection.interestOps)}](${counts}${session})`;
}

function sessionPart(connection: Connection): string {
  const { clientSessionId, traffic, establishedMs, sessionTimeoutMs } = connection;
  const { lastXid, lastOpCode, lastZxid, lastLatencyMs, latencyMsMin, latencyMsMax } = traffic;
  return [
    `,sid=0x${hex(clientSessionId)}`,
    `,lop=${operationName(lastOpCode)}`,
    `,est=${establishedMs}`,
    `,to=${sessionTimeoutMs}`,
    lastXid < 0 ? '' : `,lcxid=0x${hex(lastXid)}`,
    `,lzxid=0x${lastZxid < 0 ? 'ffffffffffffffff' : hex(lastZxid)}`,
    `,lresp=${Math.round(traffic.lastResponseMs)}`,
    `,llat=${Math.round(lastLatencyMs)}`,
    `,minlat=${Math.round(latencyMsMin)}`,
    `,avglat=${Math.floor(traffic.latencyMsMean)}`,
    `,maxlat=${Math.round(latencyMsMax)}`,
  ].join('');
}
