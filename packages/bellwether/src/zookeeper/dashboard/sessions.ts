import { ephemeralCountOf } from '@bellwether/coordination';
import { FirstItems } from '../../common/first-items.ts';
import { serverIdOf } from '../../common/server-id.ts';
import { runPaced, type Steps } from '../reports/pacing.ts';
import type { SessionClient } from '../reports/session-clients.ts';
import type { ZookeeperServer } from '../zookeeper-server.ts';
import { DASHBOARD_LIMITS } from '../../node/dashboard/limits.ts';

export interface SessionRow {
  readonly id: number;
  /** The node to which its client is, or was, connected. */
  readonly node: number;
  readonly timeoutMs: number;
  readonly ephemerals: number;
  /** Null while the client is disconnected, or if its node does not answer. */
  readonly client: SessionClient | null;
}

export interface SessionsPage {
  readonly total: number;
  readonly sessions: readonly SessionRow[];
  readonly more: number;
}

/** The cluster's sessions with ids above `after`, oldest first. */
export async function sessionsPage(server: ZookeeperServer, after: number): Promise<SessionsPage> {
  const { sessions } = server.coordinator;
  const first = await runPaced(firstIds(sessions.keys(), after));
  const rows = await sessionRows(server, first.items);
  return { total: sessions.size, sessions: rows, more: first.omitted };
}

function* firstIds(ids: Iterable<number>, after: number): Steps<FirstItems<number>> {
  const first = new FirstItems<number>(DASHBOARD_LIMITS.rowsMax, (a, b) => a - b);
  for (const id of ids) {
    if (id > after) first.add(id);
    yield;
  }
  return first;
}

export async function sessionRows(
  { coordinator, sessionClients }: ZookeeperServer,
  ids: readonly number[],
): Promise<readonly SessionRow[]> {
  const wanted = [...new Set(ids.slice(0, DASHBOARD_LIMITS.rowsMax))];
  const clients = await sessionClients.find(wanted);
  return wanted.flatMap((id) => {
    const session = coordinator.sessions.get(id);
    if (session === undefined) return [];
    const { owner, timeoutMs } = session;
    const ephemerals = ephemeralCountOf(coordinator, id);
    return [
      { id, node: serverIdOf(owner), timeoutMs, ephemerals, client: clients.get(id) ?? null },
    ];
  });
}
