import { once } from 'node:events';
import { BlockList, connect, type Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { findFreePorts } from '@bellwether/testbed';
import { expect, it } from 'vitest';
import { createLogger } from '../../src/common/log/logger.ts';
import { PublicPorts } from '../../src/run/forward/public-ports.ts';
import { Router } from '../../src/run/forward/router.ts';
import type { RunSettings } from '../../src/run/settings.ts';

const CLIENTS = 10;
const REQUEST = 'GET / HTTP/1.1\r\n\r\n';
/** Longer than the silence after which idle connections are closed. */
const STALL_MS = 300;

/** Answers every request with 503. */
async function stoppingPort() {
  const [port] = await findFreePorts(1);
  const listen = { address: '127.0.0.1', port: port! };
  const settings: Partial<RunSettings> = {
    ports: [{ kind: 'http', listen, target: 1 }],
    trustedProxies: new BlockList(),
  };
  const log = createLogger({ level: 'error', format: 'text' }, 'test');
  const router = new Router({ waitTimeoutMs: 1_000, waitingMax: CLIENTS }, log);
  const ports = new PublicPorts(settings as RunSettings, router, log);
  await ports.listen();
  router.stopWaiting('this replica is stopping');
  return { ports, listen };
}

it('a port that closes answers the clients in its backlog', async () => {
  const { ports, listen } = await stoppingPort();
  const answers = Array.from({ length: CLIENTS }, () => {
    const client = connect(listen.port, listen.address);
    client.write('GET / HTTP/1.0\r\n\r\n');
    return text(client).catch((error: Error) => error.message);
  });
  // The kernel has now completed the connections, and the event loop has accepted none.
  await new Promise((resolve) => process.nextTick(resolve));
  await ports.close(10_000, new AbortController().signal);
  for (const answer of await Promise.all(answers)) expect(answer).toMatch(/^HTTP\/1.1 503/);
});

it('a port that closes keeps the idle connections of a busy client, through stalls', async () => {
  const { ports, listen } = await stoppingPort();
  const open = () => connect(listen.port, listen.address);
  const ask = async (client: Socket) => (client.write(REQUEST), String(await once(client, 'data')));
  const [first, pool] = [open(), [open(), open()]];
  await Promise.all([first, ...pool].map(ask));
  const closed = ports.close(10_000, new AbortController().signal);
  while (!/^Connection: close/im.test(await ask(first)));
  for (const client of pool) {
    client.write(REQUEST);
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, STALL_MS);
    expect(await text(client)).toMatch(/^HTTP\/1.1 503/);
  }
  await closed;
});
