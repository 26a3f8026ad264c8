import { Refusal } from '../../common/refusal.ts';
import {
  type AdminCall,
  type AdminCommand,
  type JsonFields,
  NOT_SERVING,
} from '../../node/admin/command.ts';
import { jsonIn } from '../../node/http/bodies.ts';
import { isSuperUser } from '../../node/protocol-service.ts';
import { clusterHealth } from '../../remote/cluster-check/cluster-health.ts';
import type { ClusterBackups } from '../backups/cluster-backups.ts';
import type { ZookeeperServer } from '../zookeeper-server.ts';
import { backupCommands } from './backup-commands.ts';
import { readerOf } from './caller.ts';
import { ENSEMBLE_COMMANDS } from './ensemble-commands.ts';
import { HISTORY_COMMANDS } from './history-commands.ts';
import { RECIPE_COMMANDS } from './recipe-commands.ts';
import { type ReportCommand, SERVER_COMMANDS } from './server-commands.ts';

/** The commands of ZooKeeper 3.9's admin server, and our own that need the tree or its clients. */
export function zookeeperCommands(
  backups: ClusterBackups | undefined,
): readonly AdminCommand<ZookeeperServer>[] {
  return [
    ...[...SERVER_COMMANDS, ...ENSEMBLE_COMMANDS].map(asAdminCommand),
    ...backupCommands(backups),
    ...HISTORY_COMMANDS,
    ...RECIPE_COMMANDS,
    { names: ['cluster'], access: 'public', run: checkCluster },
    { names: ['shed_connections', 'shed'], access: 'change', isIntended: hasSuperLogin, run: shed },
  ];
}

const CLUSTER_MS_MAX = 2_000;
const SHED_BYTES_MAX = 1024;

function asAdminCommand(command: ReportCommand): AdminCommand<ZookeeperServer> {
  const { names, when, access = 'public', run } = command;
  return {
    names,
    access,
    needsServing: when === 'serving',
    run: ({ replica: { service }, query, request }) =>
      run(service.inspection, query, readerOf(request, service.options.settings)),
  };
}

/** The same as `bellwether health --json`: this node asks the others. */
async function checkCluster({ replica, response }: AdminCall): Promise<JsonFields> {
  const { clientAddress } = replica;
  if (clientAddress === undefined) return { error: 'the node is starting' };
  try {
    // The copy reads the TLS keys once.
    const health = await clusterHealth([{ ...clientAddress }], CLUSTER_MS_MAX);
    if (health.status === 'down') response.statusCode = 503;
    return { ...health };
  } catch (error) {
    // The key files are being replaced.
    throw new Refusal(500, (error as Error).message);
  }
}

/** ZooKeeper's scripts send `Authorization: digest`, which a browser never adds on its own. */
const hasSuperLogin = ({ request, caller }: AdminCall): boolean =>
  /^digest \S+:/i.test(request.headers.authorization ?? '') && isSuperUser(caller);

/** ZooKeeper 3.10's `shed_connections`: POST {"percentage": 25}. */
async function shed({ replica, request, caller }: AdminCall<ZookeeperServer>): Promise<JsonFields> {
  const percentage = percentageIn(await jsonIn(request, SHED_BYTES_MAX));
  if (replica.mode === undefined) return { error: NOT_SERVING };
  const sentAway = replica.service.shed(percentage);
  const fields = { by: caller.address, percentage, sentAway };
  replica.options.log.event('connectionsShed', 'asked to shed connections', fields);
  return { connections_shed: sentAway, percentage_requested: percentage };
}

function percentageIn(body: unknown): number {
  const { percentage } = (body ?? {}) as { readonly percentage?: unknown };
  const text = typeof percentage === 'string' ? percentage : JSON.stringify(percentage);
  if (/^\d{1,3}$/.test(text) && Number(text) <= 100) return Number(text);
  throw new Refusal(400, 'send a whole number from 0 to 100, as in {"percentage": 25}');
}
