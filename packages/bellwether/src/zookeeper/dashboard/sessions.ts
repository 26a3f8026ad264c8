import { serverIdOf } from '../../common/server-id.ts';
import type { Connection } from '../connections/connection.ts';
import type { Inspection } from '../reports/inspection.ts';
import { operationName } from '../requests/operation-names.ts';
import { DASHBOARD_LIMITS } from './limits.ts';

export interface SessionRow {
  readonly id: number;
  /** The node to which its client is, or was, connected. */
  readonly node: number;
  readonly timeoutMs: number;
  readonly ephemerals: number;
  /** Known only to that node; null on the others, and while the client is disconnected. */
  readonly client: SessionClient | null;
}

export interface SessionClient {
  readonly address: string;
  readonly sinceMs: number;
  readonly watches: number;
  readonly requests: number;
  readonly lastOperation: string;
  readonly latencyMsMean: number;
}

export interface SessionsPage {
  readonly total: number;
  readonly sessions: readonly SessionRow[];
  readonly more: number;
}

/** The cluster's sessions with ids above `after`, oldest first. */
export function sessionsPage(inspection: Inspection, after: number): SessionsPage {
  const { sessions } = inspection.coordinator;
  const ids = [...sessions.keys()].filter((id) => id > after).sort((a, b) => a - b);
  const shown = ids.slice(0, DASHBOARD_LIMITS.rowsMax);
  return {
    total: sessions.size,
    sessions: sessionRows(inspection, shown),
    more: ids.length - shown.length,
  };
}

/** The rows of these sessions, for a page that has their ids from another node. */
export function sessionRows(inspection: Inspection, ids: readonly number[]): readonly SessionRow[] {
  const { coordinator } = inspection;
  const wanted = new Set(ids.slice(0, DASHBOARD_LIMITS.rowsMax));
  const connections = new Map(
    inspection.connections().flatMap((one) => {
      return wanted.has(one.sessionId) ? [[one.sessionId, one] as const] : [];
    }),
  );
  return [...wanted].flatMap((id) => {
    const session = coordinator.sessions.get(id);
    if (session === undefined) return [];
    const connection = connections.get(id);
    return [
      {
        id,
        node: serverIdOf(session.owner),
        timeoutMs: session.timeoutMs,
        ephemerals: coordinator.ephemeralsOf(id).length,
        client: connection === undefined ? null : clientOf(connection, inspection),
      },
    ];
  });
}

function clientOf(connection: Connection, { coordinator }: Inspection): SessionClient {
  const { traffic } = connection;
  return {
    address: connection.remote,
    sinceMs: connection.establishedMs,
    watches: coordinator.watches.countOf(connection),
    requests: traffic.received,
    lastOperation: operationName(traffic.lastOpCode),
    latencyMsMean: traffic.latencyMsMean,
  };
}
