import { once } from 'node:events';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { createServer } from 'node:https';
import { json } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { DataError } from '../../common/data-error.ts';
import type { Logger } from '../../common/log/logger.ts';
import { CONTROL_IDENTITY, CONTROL_TLS, type ControlLink, controlPortOf } from './control-link.ts';
import { TAKEOVER_LIMITS } from './limits.ts';
import { ORDER_NAMES, type Orders, type Plan } from './orders.ts';
import type { StagedFiles } from './staging.ts';

const ORDER_BYTES_MAX = 64 * 1024;

/**
 * Takes orders from whoever has the secret, at the address at which the node will await its peers.
 *
 * @throws DataError
 */
export async function listenForOrders(
  link: ControlLink,
  orders: Orders,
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
    keepAliveTimeout: TAKEOVER_LIMITS.orderMs,
  });
  server.maxConnections = TAKEOVER_LIMITS.controlConnectionsMax;
  server.on('tlsClientError', () =>
    log.event('operatorRefused', 'a caller does not have the secret of the takeover'),
  );
  server.on('request', (request, response) => {
    answer(request, response, orders, staged).catch((error: Error) => {
      if (response.headersSent) response.destroy();
      else response.writeHead(409).end(error.message);
    });
  });
  server.listen({ port, host: peerListen === undefined ? own.host : peerListen.address });
  await once(server, 'listening').catch((error: Error) => {
    throw new DataError(`no port for orders (${error.message}): --port-offset chooses another`);
  });
  server.on('error', (error) =>
    log.event('adminPortFailed', 'the port for orders failed', { error }),
  );
  log.event('following', 'waiting for orders', { port });
}

async function answer(
  request: IncomingMessage,
  response: ServerResponse,
  orders: Orders,
  staged: StagedFiles,
): Promise<void> {
  if (!(Number(request.headers['content-length']) <= ORDER_BYTES_MAX))
    throw new DataError('the order is too long');
  const order = (await json(request)) as { gone: string[]; plan: Plan; name: string };
  if (request.url === '/open')
    return await pipeline(await staged.open(order.plan, order.name), response);
  if (request.url === '/list')
    return void response.end(JSON.stringify(await staged.list(order.plan)));
  const name = ORDER_NAMES.find((each) => request.url === `/${each}`);
  if (name === undefined) throw new DataError('there is no such order');
  response.end(JSON.stringify((await orders[name](order)) ?? null));
}
