import {
  type CallHandler,
  ClusterError,
  findMachine,
  type IncomingCall,
} from '@bellwether/cluster/internal';
import type { EmbeddedServer } from '../../embedded/embedded-server.ts';
import type { GroupHost } from '../../groups/group-host.ts';
import type { AdminRequest } from '../protocol.ts';

const CHECK_MS_MAX = 60_000;

const timeoutOf = ({ timeoutMs }: { readonly timeoutMs: number }): number =>
  Math.min(timeoutMs || 1, CHECK_MS_MAX);

/** The calls of the command line, and of a script's `backup` and `removeGroup`. */
export function adminCalls(server: EmbeddedServer, groups: GroupHost): CallHandler {
  const answer = async (request: AdminRequest, call: IncomingCall): Promise<unknown> => {
    switch (request.type) {
      case 'health':
        return server.routes.health(timeoutOf(request));
      case 'replicas':
        return server.routes.replicas(request.question, timeoutOf(request));
      case 'backup':
        return server.backups.read(async (chunks) => {
          for await (const chunk of chunks) await call.send(chunk);
        });
      case 'locks':
      case 'queues':
        return reportOf(server, request.type, new URLSearchParams(request.query));
      case 'databases':
        return databasesOf(server);
      case 'removeGroup':
        return groups.remove(request.name, { signal: call.signal });
      case 'keepReplica': {
        const group = findMachine(server.node.groups.keeper, request.name);
        if (group !== undefined) return group.keepReplica(request.node, { signal: call.signal });
        const remedy = 'give --discovery the address of one that has';
        throw new ClusterError('NO_GROUP', `the contacted replica has not opened it: ${remedy}`);
      }
      default:
        throw new ClusterError('VERSION_NOT_SUPPORTED', 'unknown request: upgrade the replicas');
    }
  };
  return async (request, call) => call.reply(await answer(request as AdminRequest, call));
}

/** The names of the application's databases, whether or not they are open here. */
export function databasesOf({ node }: EmbeddedServer): readonly string[] {
  const groups = [...node.groups.keeper.catalogue.groups.values()];
  return groups.flatMap(({ kind, name }) => (kind === 'sqlite' ? [name] : [])).sort();
}

async function reportOf(
  { replica }: EmbeddedServer,
  report: 'locks' | 'queues',
  query: URLSearchParams,
): Promise<object> {
  const { recipeReport } = await import('../../../zookeeper/recipes/recipe-reports.ts');
  return recipeReport(replica.service, { report, identities: [], query, isPolled: false });
}
