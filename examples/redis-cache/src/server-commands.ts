import type { Definition } from './commands.ts';
import { OK, RespError, Simple, type Reply } from './resp.ts';
import { addressOf, upper, type RequestContext } from './context.ts';

const ANY = Infinity;

/** Answers a client's Sentinel queries: the leader, and the other nodes to ask. */
function sentinel([what, name]: readonly Buffer[], context: RequestContext): Reply {
  const { id, leadership, members } = context.cluster;
  const { leaderId } = leadership;
  switch (upper(what)) {
    case 'GET-MASTER-ADDR-BY-NAME':
      return leaderId === 0 ? null : addressOf(context, leaderId);
    case 'SENTINELS':
      return (members?.members ?? [])
        .filter((member) => member.id !== id)
        .map((member) => {
          const [host, port] = addressOf(context, member.id);
          return ['name', `node ${member.id}`, 'ip', host, 'port', port];
        });
    case 'REPLICAS':
    case 'SLAVES':
      return [];
    default:
      return new RespError(`ERR unknown subcommand of SENTINEL for '${String(name)}'`);
  }
}

/** Every node accepts writes, so each reports itself as a master. */
function role({ cluster }: RequestContext): Reply {
  return ['master', cluster.appliedIndex, []];
}

function info({ cluster }: RequestContext): string {
  const { id, leadership, appliedIndex } = cluster;
  return [
    '# Server',
    'redis_version:7.0.0',
    '# Replication',
    'role:master',
    `bellwether_node:${id}`,
    `bellwether_leader:${leadership.leaderId}`,
    `bellwether_applied_index:${appliedIndex}`,
    '',
  ].join('\r\n');
}

const always =
  (reply: Reply): Definition['run'] =>
  () =>
    reply;

/** Commands that client libraries send automatically. */
export const SERVER_COMMANDS: Readonly<Record<string, Definition>> = {
  PING: { takes: [0, 1], run: ([word]) => word ?? new Simple('PONG') },
  ECHO: { takes: [1, 1], run: ([word]) => word ?? null },
  SELECT: {
    takes: [1, 1],
    run: ([index]) => (upper(index) === '0' ? OK : new RespError('ERR DB index is out of range')),
  },
  COMMAND: { takes: [0, ANY], run: always([]) },
  CLIENT: { takes: [1, ANY], run: always(OK) },
  INFO: { takes: [0, ANY], run: (_args, context) => info(context) },
  ROLE: { takes: [0, 0], run: (_args, context) => role(context) },
  SENTINEL: { takes: [1, 2], run: sentinel },
  QUIT: { takes: [0, 0], run: always(OK) },
};
