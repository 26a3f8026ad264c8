import { Resolver } from 'node:dns/promises';
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import {
  BARE,
  Deployment,
  findPortsInARow,
  Network,
  removeDirectory,
  titled,
  whyNoNetworks,
} from '../src/index.ts';

async function deploy(network?: Network): Promise<Deployment> {
  const directory = mkdtempSync(join(tmpdir(), 'bellwether-test-'));
  const environment = { ...BARE, names: true };
  const deployment = await Deployment.create({ directory, environment, network });
  onTestFinished(() => {
    deployment.destroy();
    network?.destroy();
    removeDirectory(directory);
  });
  return deployment;
}

/** Polls, because the name server fails some queries. */
async function expectAddress(name: string, address: string): Promise<void> {
  const resolver = new Resolver();
  resolver.setServers([process.env['BELLWETHER_DNS']!]);
  await expect.poll(() => resolver.resolve4(name)).toEqual([address]);
}

it('resolves the names of a deployment until the last one is destroyed', async () => {
  const before = process.env['BELLWETHER_DNS'];
  const [first, second] = await Promise.all([deploy(), deploy()]);
  await expectAddress(first.hostOf(7), '127.0.0.1');
  first.destroy();
  await expectAddress(second.hostOf(8), '127.0.0.1');
  second.destroy();
  expect(process.env['BELLWETHER_DNS']).toBe(before);
});

const missing = whyNoNetworks();

it.skipIf(missing !== undefined)(titled('keeps the names of networks apart', missing), async () => {
  const all = await Promise.all([deploy(), deploy(Network.create(1)), deploy(Network.create(1))]);
  const names = all.map((deployment) => deployment.hostOf(1));
  for (const [at, name] of names.entries()) await expectAddress(name, all[at]!.addressOf(1));
});

it('finds separate rows of ports for clusters that start at the same time', async () => {
  const rows = await Promise.all([findPortsInARow(15), findPortsInARow(15)]);
  expect(rows.map((row) => row.at(-1)! - row[0]!)).toEqual([14, 14]);
  expect(new Set(rows.flat()).size).toBe(30);
});
