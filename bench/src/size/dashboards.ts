import { fileURLToPath } from 'node:url';
import { Client } from '@bellwether/client';
import { ServiceRegistry } from '@bellwether/client/recipes';
import { Replica } from '@bellwether/testbed';
import { LatencyHistogram } from '../histogram.ts';
import type { Tasks } from './viewer-process.ts';

const VIEWER = fileURLToPath(new URL('viewer-process.js', import.meta.url));
const DASHBOARDS = 10;
/** What the views show. */
const LOCKS = 50;
const CONTENDERS = 3;
const SERVICES = 20;
const INSTANCES = 5;
/** The two states alternate this often, so that both meet the same conditions. */
const TURN_MS = 5_000;

/** Latencies of sequential writes at one node, with its dashboards closed and open by turns. */
export async function writesBesideDashboards(
  host: string,
  adminHost: string,
  seconds: number,
): Promise<readonly [closed: LatencyHistogram, open: LatencyHistogram]> {
  const viewers = new Replica<Tasks>([process.execPath, VIEWER, adminHost], { name: 'the viewer' });
  viewers.start();
  const client = await Client.connect(host);
  await addRecipes(client);
  await client.create('/lone', '', { kind: 'ephemeral' });
  const latencies = [new LatencyHistogram(), new LatencyHistogram()] as const;
  for (let turn = 0; turn < 2 * Math.ceil((seconds * 500) / TURN_MS); turn++) {
    await viewers.ask('keepOpen', (turn % 2) * DASHBOARDS);
    const endMs = performance.now() + TURN_MS;
    for (let askedMs = performance.now(); askedMs < endMs; askedMs = performance.now()) {
      await client.setData('/lone', 'x');
      latencies[turn % 2]!.record((performance.now() - askedMs) * 1_000);
    }
  }
  await client.close();
  viewers.assertRunning();
  await viewers.kill();
  return latencies;
}

async function addRecipes(client: Client): Promise<void> {
  for (let lock = 0; lock < LOCKS; lock++) {
    await client.ensurePath(`/locks/${lock}`);
    const contend = (_: unknown, at: number) =>
      client.create(`/locks/${lock}/lock-`, `host-${at}`, { kind: 'ephemeral', sequential: true });
    await Promise.all(Array.from({ length: CONTENDERS }, contend));
  }
  const registry = new ServiceRegistry(client, '/services');
  for (let at = 0; at < SERVICES * INSTANCES; at++) {
    await registry.register(`service-${at % SERVICES}`, { address: `host-${at}`, port: 80 });
  }
}
