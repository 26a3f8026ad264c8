import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Client } from '../../src/client.ts';
import { LeaderElection, Lock, type Hold } from '../../src/recipes/index.ts';
import { Ensemble, type TestServer } from './ensemble.ts';
import { SYSTEMS } from './systems.ts';

/*
 * Each server is stopped in turn, in a different way, and restarted. Every holder keeps its hold.
 */

const HELD = 100;
const CLIENTS = 5;

describe.skipIf(SYSTEMS[0]!.missing !== undefined)('a rolling restart', () => {
  let ensemble: Ensemble;
  let clients: readonly Client[];
  beforeAll(async () => {
    ensemble = await Ensemble.start(SYSTEMS[0]!, 3);
    const { connectString } = ensemble;
    clients = await Promise.all(Array.from({ length: CLIENTS }, () => connect(connectString)));
  }, 60_000);
  afterAll(async () => {
    await Promise.all(clients.map((client) => client.close()));
    await ensemble.stop();
  });

  it('disturbs none of a hundred locks and elections, however the servers are stopped', async () => {
    const holds = await Promise.all(Array.from({ length: HELD }, (_, i) => hold(clients, i)));
    const moved: string[] = [];
    for (const { signal } of holds) {
      signal.addEventListener('abort', () => moved.push(String(signal.reason)));
    }
    const [first, second, third] = ensemble.servers;
    await first!.stop();
    await comeBack(first!);
    await second!.kill();
    await comeBack(second!);
    // Like a power failure: its connections are not closed.
    third!.signal('SIGSTOP');
    await Promise.all(clients.map((client) => leave(client, third!)));
    third!.signal('SIGCONT');
    expect(moved).toEqual([]);
    expect(holds.filter(({ isHeld }) => isHeld)).toHaveLength(HELD);
    expect(clients.map(({ sessionNumber }) => sessionNumber)).toEqual(clients.map(() => 1));
  }, 120_000);

  async function comeBack(server: TestServer): Promise<void> {
    server.start();
    await server.waitUntilServing();
    await Promise.all(clients.map((client) => client.confirmSession({ timeoutMs: 30_000 })));
  }
});

function connect(servers: string): Promise<Client> {
  return Client.connect(servers, { sessionTimeoutMs: 10_000 });
}

/** Half are locks and half are elections. Each has a waiter. */
async function hold(clients: readonly Client[], i: number): Promise<Hold> {
  const path = `/held/${i}`;
  const [client, other] = [clients[i % CLIENTS]!, clients[(i + 1) % CLIENTS]!];
  const isLock = i % 2 === 0;
  const held = await (isLock
    ? new Lock(client, path).acquire()
    : new LeaderElection(client, path).campaign());
  new Lock(other, path).acquire().catch(() => undefined);
  return held;
}

/** Resolves when the client has connected to another server. */
async function leave(client: Client, server: TestServer): Promise<void> {
  while (client.server === undefined || client.server.port === server.port) {
    await new Promise((resolve) => client.once('state', resolve));
  }
  await client.confirmSession({ timeoutMs: 30_000 });
}
