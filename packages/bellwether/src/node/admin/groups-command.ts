/* `groups`: GET lists them; POST with ?add=NAME, ?move=NAME or ?remove=NAME changes one. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { isClusterError } from '@bellwether/cluster';
import { PORT_MAX } from '../../common/addresses.ts';
import { Refusal } from '../../common/refusal.ts';
import { nodeIdOf, serverIdOf, withServerIds } from '../../common/server-id.ts';
import { checkMayUse } from '../../zookeeper/admin/backup-rights.ts';
import { type Caller, callerOf } from '../../zookeeper/admin/caller.ts';
import type { NodeGroups } from '../groups/node-groups.ts';
import { sendJson } from '../http/respond.ts';
import type { GroupConfig } from '../node-config.ts';
import type { AdminServerParts } from './admin-server.ts';
import { refusalOf } from './transfer-command.ts';

export const GROUPS = 'groups';
const CHANGES = ['add', 'move', 'remove'] as const;

interface Asked {
  readonly request: IncomingMessage;
  readonly query: URLSearchParams;
  readonly groups: NodeGroups;
}

/** Never rejects. */
export async function serveGroups(
  parts: AdminServerParts,
  asked: Asked,
  response: ServerResponse,
): Promise<void> {
  const caller = callerOf(asked.request, parts.inspection.settings);
  const change = CHANGES.find((name) => asked.query.has(name));
  const name = asked.query.get(change ?? '') ?? '';
  const audit = parts.audit?.ofGroup(name);
  try {
    if (change !== undefined) {
      await runChange(change, asked, parts, caller);
      parts.log.event('groupsChanged', `asked to ${change} group ${name}`, { by: caller.address });
      audit?.onAdminCommand(caller, `${change}Group`, 'success');
    }
    const node = serverIdOf(parts.inspection.settings.nodeId);
    sendJson(response, 200, { command: GROUPS, error: null, node, groups: asked.groups.report() });
  } catch (error) {
    audit?.onAdminCommand(caller, `${change}Group`, 'failure');
    const status = error instanceof Refusal ? error.httpStatus : isClusterError(error) ? 400 : 500;
    response.setHeader('Allow', 'GET, POST');
    sendJson(response, status, { command: GROUPS, error: withServerIds((error as Error).message) });
  }
}

async function runChange(
  change: (typeof CHANGES)[number],
  { request, query, groups }: Asked,
  { inspection }: AdminServerParts,
  { identities }: Caller,
): Promise<void> {
  if (request.method !== 'POST') throw new Refusal(405, 'a change is asked for with POST');
  const reason = refusalOf(request, inspection.settings);
  if (reason !== undefined) throw new Refusal(403, reason);
  if (groups.changes === undefined) throw new Refusal(503, 'the node is starting');
  const wish = wishIn(query, query.get(change) ?? '');
  if (change !== 'remove') return await groups.changes[change](wish);
  // It destroys a tree, as a restore does. The cluster's own / says who its operators are.
  checkMayUse('restore', request, inspection);
  await groups.changes.remove(wish, () => groups.removalRights.check(wish.name, identities));
}

function wishIn(query: URLSearchParams, name: string): GroupConfig {
  const port = query.get('port') ?? undefined;
  const nodes = query.get('nodes')?.split(',');
  if (port !== undefined && !(/^[1-9]\d*$/.test(port) && Number(port) <= PORT_MAX)) {
    throw new Refusal(400, `port must be a whole number from 1 to ${PORT_MAX}`);
  }
  if (nodes?.every((id) => /^\d{1,10}$/.test(id)) === false) {
    throw new Refusal(400, 'nodes must be ids, like 1,2,3');
  }
  return {
    name,
    port: port === undefined ? undefined : Number(port),
    nodes: nodes && [...new Set(nodes.map((id) => nodeIdOf(Number(id))))],
  };
}
