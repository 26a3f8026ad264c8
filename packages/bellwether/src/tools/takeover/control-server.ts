import { once } from 'node:events';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { createServer } from 'node:https';
import { json } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { DataError } from '../../common/data-error.ts';
import type { Logger } from '../../common/log/logger.ts';
import { awaitOwnName, listenWithRetry } from '../../node/listen-retry.ts';
import { openOutward } from '../../node/outward-port.ts';
import { CONTROL_IDENTITY, CONTROL_TLS, type ControlLink, controlPortOf } from './control-link.ts';
import { TAKEOVER_LIMITS } from './limits.ts';
import { COMMAND_NAMES, type Commands, type Plan } from './commands.ts';
import type { StagedFiles } from './staging.ts';

const COMMAND_BYTES_MAX = 64 * 1024;

/**
 * Accepts commands from callers that have the secret, on the node's peer address.
 *
 * @throws DataError
 */
export async function listenForCommands(
  link: ControlLink,
  commands: Commands,
  staged: StagedFiles,
  log: Logger,
): Promise<void> {
  const { members, nodeId, peerListen } = link.config;
  const own = members.find(({ id }) => id === nodeId)!;
  const port = controlPortOf(own, link);
  const server = createServer({
    ...CONTROL_TLS,
    pskCallback: (_, identity) => (identity === CONTROL_IDENTITY ? link.key : null),
    handshakeTimeout: TAKEOVER_LIMITS.statusMs,
    keepAliveTimeout: TAKEOVER_LIMITS.commandMs,
  });
  server.maxConnections = TAKEOVER_LIMITS.controlConnectionsMax;
  server.on('tlsClientError', () =>
    log.event('operatorRefused', 'a caller does not have the takeover secret'),
  );
  server.on('request', (request, response) => {
    answer(request, response, commands, staged).catch((error: Error) => {
      if (response.headersSent) response.destroy();
      else response.writeHead(409).end(error.message);
    });
  });
  const host = peerListen === undefined ? own.host : peerListen.address;
  await awaitOwnName(host, { log });
  const listen = () => once(server.listen({ port, host }), 'listening');
  await listenWithRetry(listen, { log }).catch(({ code, message }: NodeJS.ErrnoException) => {
    const isPort = code === 'EADDRINUSE' || code === 'EACCES';
    const advice = isPort ? 'choose another with --port-offset' : "check this node's address";
    throw new DataError(`cannot open the control port (${message}): ${advice}`);
  });
  server.on('error', (error) => log.event('adminPortFailed', 'the control port failed', { error }));
  openOutward(server, { host, use: 'takeover commands', settings: link.config, log });
  log.event('following', 'waiting for the takeover command', { port });
}

async function answer(
  request: IncomingMessage,
  response: ServerResponse,
  commands: Commands,
  staged: StagedFiles,
): Promise<void> {
  if (!(Number(request.headers['content-length']) <= COMMAND_BYTES_MAX))
    throw new DataError('the command is too long');
  const command = (await json(request)) as { gone: string[]; plan: Plan; name: string };
  if (request.url === '/open')
    return await pipeline(await staged.open(command.plan, command.name), response);
  if (request.url === '/list')
    return void response.end(JSON.stringify(await staged.list(command.plan)));
  const name = COMMAND_NAMES.find((each) => request.url === `/${each}`);
  if (name === undefined) throw new DataError('unknown command');
  response.end(JSON.stringify((await commands[name](command)) ?? null));
}
