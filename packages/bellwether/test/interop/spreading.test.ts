import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { Client } from '@bellwether/client';
import { Lock } from '@bellwether/client/recipes';
import { findFreePorts } from '@bellwether/testbed';
import { describe, expect, it, onTestFinished } from 'vitest';
import { withCluster } from './cluster-fixture.ts';
import { curator, curatorClasspath, kazoo, kazooPython } from './requirements.ts';
import { ServerProcess } from './server-process.ts';

const PATIENT = { timeout: 150_000 };
const beside = (name: string): string => fileURLToPath(new URL(name, import.meta.url));

async function adminOfNode1() {
  const [port] = await findFreePorts(1);
  const configOf = (id: number): string[] =>
    id === 1 ? ['admin.enableServer=true', `admin.serverPort=${port}`] : [];
  const request = {
    method: 'POST',
    headers: { 'x-bellwether-change': '1' },
    body: '{"percentage": 100}',
  };
  const shedAll = async (): Promise<unknown> =>
    (await fetch(`http://127.0.0.1:${port}/commands/shed_connections`, request)).json();
  return { configOf, shedAll };
}

/** Holds a lock that minds every lost connection, watches /flag, and writes until `stop`. */
async function work(client: Client, at: number, stop: AbortSignal): Promise<readonly string[]> {
  const noticed: string[] = [];
  const hold = await new Lock(client, `/locks/${at}`, { whenSuspended: 'stop' }).acquire();
  hold.signal.addEventListener('abort', () => noticed.push('lock lost'));
  client.on('state', (state) => noticed.push(state));
  await client.exists('/flag', { onWatch: ({ type }) => void noticed.push(type) });
  await client.create(`/count-${at}`, '');
  for (let version = 0; !stop.aborted; version++) {
    await client.setData(`/count-${at}`, '', { version });
    if (at % 10 !== 0) await sleep(50);
  }
  await client.sync();
  return noticed;
}

describe('clients are spread', { timeout: 240_000 }, () => {
  it('after two kills and on request, without our clients noticing', async () => {
    const { configOf, shedAll } = await adminOfNode1();
    await withCluster(
      async (cluster) => {
        const clients = Array.from({ length: 90 }, () => new Client(cluster.connectString));
        const syncAll = () => Promise.all(clients.map((client) => client.sync()));
        const counts = (): number[] =>
          cluster.nodes.map(
            (node) => clients.filter(({ server }) => server?.port === node.clientPort).length,
          );
        await syncAll();
        for (const node of cluster.nodes.slice(1)) {
          await node.kill();
          await syncAll();
          await cluster.startAll();
        }
        const before = counts();
        const beginMs = performance.now();
        expect(before[2]).toBe(0);
        const stop = new AbortController();
        const working = Promise.all(clients.map((client, at) => work(client, at, stop.signal)));
        await expect.poll(() => Math.max(...counts()), PATIENT).toBeLessThanOrEqual(36);
        const seconds = Math.round((performance.now() - beginMs) / 1_000);
        console.log(`clients: ${before.join(', ')}; after ${seconds} s: ${counts().join(', ')}`);
        expect(cluster.logs()).toContain('far more than its share');
        expect(await shedAll()).toMatchObject({ error: null });
        await expect.poll(() => counts()[0], PATIENT).toBeLessThan(10);
        await clients[0]?.create('/flag', '');
        stop.abort();
        expect(await working).toEqual(clients.map(() => ['created']));
        await Promise.all(clients.map((client) => client.close()));
      },
      { configOf },
    );
  });

  it.skipIf((kazoo.missing ?? curator.missing) !== undefined)(
    'of kazoo and Curator only the idle ones, since the others do notice',
    async () => {
      const { configOf, shedAll } = await adminOfNode1();
      await withCluster(
        async ({ connectString, nodes: [first] }) => {
          const python = new ServerProcess([kazooPython!, beside('kazoo_crowd.py'), connectString]);
          const java = new ServerProcess([
            'java',
            '-cp',
            curatorClasspath!,
            beside('CuratorCrowd.java'),
            first!.address,
          ]);
          for (const program of [python, java]) onTestFinished(() => program.end('SIGKILL'));
          await python.waitForOutput(/single CONNECTED/);
          await python.waitForOutput(/idle CONNECTED/);
          await java.waitForOutput(/idle RECONNECTED/);
          await java.waitForOutput(/ready/);
          const suspended = (python.output + java.output).match(/\w+(?= SUSPENDED)/g);
          expect(suspended?.sort()).toEqual(['idle', 'idle', 'single']);

          await shedAll();
          await python.waitForOutput(/watcher event NONE/);
          await python.waitForOutput(/(holder CONNECTED[^]*?){10}/);
          await java.waitForOutput(/latch steps down[^]*latch leads/);
          const client = new Client(connectString);
          await client.create('/flag', '');
          await client.close();
          await java.waitForOutput(/watcher event NodeCreated/);
          expect(python.output + java.output).not.toMatch(/LOST|event CREATED/);
        },
        { configOf, config: ['bellwether.spread=idle'] },
      );
    },
  );
});
