import { isClusterError } from '@bellwether/cluster';
import { PORT_MAX } from '../../common/addresses.ts';
import { Refusal } from '../../common/refusal.ts';
import { requestedNodeId, serverIdOf, withServerIds } from '../../common/server-id.ts';
import { healthIn } from '../../remote/cluster-check/cluster-health.ts';
import { memberListOf } from '../../remote/cluster-check/configuration-text.ts';
import type { ListedGroup } from '../../remote/cluster-check/group-health.ts';
import { answerFromView } from '../../remote/server-answer.ts';
import type { NodeGroups } from '../groups/node-groups.ts';
import type { GroupConfig } from '../node-config.ts';
import { checkBackupAccess } from './access.ts';
import type { AdminCall, AdminCommand, JsonFields } from './command.ts';

type Change = 'add' | 'move' | 'remove';

/**
 * `groups`: GET lists them, with ?health=true also their quorums; POST with ?add=NAME, ?move=NAME
 * or ?remove=NAME changes one.
 */
export function groupCommands(groups: NodeGroups): readonly AdminCommand[] {
  const { settings, log } = groups.defaultGroup.options;
  const list = (): JsonFields => ({ node: serverIdOf(settings.nodeId), groups: groups.report() });
  const changeCommand = (change: Change): AdminCommand => ({
    names: ['groups'],
    parameter: change,
    access: 'change',
    auditAs: (query) => ({ name: `${change}Group`, group: query.get(change) ?? '' }),
    run: async (call) => {
      const group = groupIn(call.query, change);
      await runChange(groups, change, group, call).catch(throwAsRefusal);
      const text = `group ${group.name}: ${change} requested`;
      log.event('groupsChanged', text, { by: call.caller.address });
      return list();
    },
  });
  return [
    ...(['add', 'move', 'remove'] as const).map(changeCommand),
    {
      names: ['groups'],
      parameter: 'health',
      access: 'public',
      run: async () => ({ ...list(), groups: await withHealth(groups) }),
    },
    { names: ['groups'], access: 'public', run: list },
  ];
}

/** One node cannot judge a group that runs elsewhere, so its peers are asked. */
async function withHealth(groups: NodeGroups): Promise<readonly ListedGroup[]> {
  const relayed = await groups.peers.fetch();
  const { clientAddress } = groups.defaultGroup;
  const [view, reports] = [groups.defaultGroup.view(), groups.report()];
  if (clientAddress === undefined) return reports;
  const answers = [{ ...answerFromView(clientAddress, view), groups: reports }];
  // One round of reports cannot tell lag from writes in flight.
  const groupTargets = new Map<string, number>();
  const health = await healthIn({ list: memberListOf(view), answers, relayed, groupTargets });
  const byName = new Map(health.groups?.map((group) => [group.name, group]));
  return reports.map((report) => ({ ...report, health: byName.get(report.name) }));
}

async function runChange(
  { trees, removalRights, defaultGroup }: NodeGroups,
  change: Change,
  group: GroupConfig,
  { request, caller }: AdminCall,
): Promise<void> {
  if (trees === undefined) throw new Refusal(503, 'the node is starting');
  if (change !== 'remove') return await trees[change](group);
  // A removal destroys data, as a restore does. The default group defines who the operators are.
  checkBackupAccess('restore', request, defaultGroup);
  await trees.remove(group, () => removalRights.check(group.name, caller.identities));
}

function throwAsRefusal(error: Error): never {
  if (isClusterError(error, 'NO_GROUP')) throw new Refusal(404, error.message);
  const status = error instanceof Refusal ? error.httpStatus : isClusterError(error) ? 400 : 500;
  throw new Refusal(status, withServerIds(error.message));
}

function groupIn(query: URLSearchParams, change: Change): GroupConfig {
  const port = query.get('port') ?? undefined;
  const nodes = query.get('nodes')?.split(',');
  if (port !== undefined && !(/^[1-9]\d*$/.test(port) && Number(port) <= PORT_MAX)) {
    throw new Refusal(400, `port must be a whole number from 1 to ${PORT_MAX}`);
  }
  if (nodes?.every((id) => /^\d{1,10}$/.test(id)) === false) {
    throw new Refusal(400, 'nodes must be ids, like 1,2,3');
  }
  return {
    name: query.get(change) ?? '',
    port: port === undefined ? undefined : Number(port),
    nodes: nodes && [...new Set(nodes.map((id) => requestedNodeId(Number(id))))],
  };
}
