import { once } from 'node:events';
import { createServer } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { DataError } from '../../common/data-error.ts';
import type { ServerConfig } from '../../zookeeper/server-config.ts';
import { TAKEOVER_LIMITS } from './limits.ts';

/**
 * Tries every port of the node while there is still a way back.
 *
 * @throws DataError
 */
export async function checkPortsAreFree(config: ServerConfig): Promise<void> {
  const { client, security, peerListen, admin, health, metrics } = config;
  const peers = peerListen?.need === 'ifFree' ? undefined : peerListen;
  const untilMs = performance.now() + TAKEOVER_LIMITS.settleMs;
  for (const place of [client, security?.clients?.listen, peers, admin, health, metrics]) {
    if (place?.port !== undefined) await tryPort(place.address, place.port, untilMs);
  }
}

async function tryPort(host: string | undefined, port: number, untilMs: number): Promise<void> {
  for (;;) {
    const server = createServer((socket) => socket.destroy()).listen({ host, port });
    try {
      await once(server, 'listening');
      return void server.close();
    } catch (error) {
      if (performance.now() > untilMs)
        throw new DataError(`it could not start: ${(error as Error).message}`);
      await sleep(TAKEOVER_LIMITS.stopPollMs);
    }
  }
}
