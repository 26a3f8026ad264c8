import { once } from 'node:events';
import { rmSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { Client } from '@bellwether/client';
import { findFreePorts, whyNoLoopbackAliases } from '@bellwether/testbed';
import { describe, expect, it, onTestFinished } from 'vitest';
import { TestNode, THIS_MACHINE } from '../interop/test-node.ts';
import { outcomeOf } from '../support/outcome.ts';
import { scratchDirectory } from '../support/scratch.ts';
import { publish, SERVICE, useNameServer } from './records.ts';

useNameServer();

const IDS = [1, 2, 3];
const SOON = { timeout: 30_000 };
const addressOf = (id: number): string => `127.0.0.${10 + id}`;

/** As a service mesh: it accepts every connection, and closes it if the node does not. */
async function startProxy(host: string, port: number, nodePort: number): Promise<void> {
  const proxy = createServer((caller) => {
    const node = connect(nodePort, host);
    caller.on('error', () => node.destroy()).pipe(node);
    node.on('error', () => caller.destroy()).pipe(caller);
  });
  await once(proxy.listen(port, host), 'listening');
  onTestFinished(() => void proxy.close());
}

async function nodesBehindProxies() {
  const [proxyPort = 0, port = 0, peerPort, healthPort] = await findFreePorts(4);
  const directory = scratchDirectory({});
  await Promise.all(IDS.map((id) => startProxy(addressOf(id), proxyPort, port)));
  const nodes = IDS.map((id) => {
    const address = addressOf(id);
    const file = join(directory, `${id}.yaml`);
    const settings = {
      nodeId: id,
      dataDir: `data-${id}`,
      client: { address, port },
      health: { address, port: healthPort },
      peerListenAddress: address,
      discovery: { name: SERVICE, founders: 3, peerPort },
    };
    writeFileSync(file, JSON.stringify(settings));
    const node = new TestNode(id, port, file, {}, { ...THIS_MACHINE, address });
    onTestFinished(() => node.kill());
    return node;
  });
  const probe = async (path: string): Promise<string> => {
    const response = await fetch(`http://${addressOf(1)}:${healthPort}${path}`).catch(() => null);
    return `${response?.status} ${await response?.text()}`;
  };
  const publishAll = (at = proxyPort): void =>
    publish(Object.fromEntries(IDS.map((id) => [`db${id}.test`, addressOf(id)])), at);
  return { nodes, directory, probe, publishAll };
}

const skipped = whyNoLoopbackAliases();
const title = `a node that waits in discovery${skipped ? ` (skipped: ${skipped})` : ''}`;

describe.skipIf(skipped !== undefined)(title, { timeout: 120_000 }, () => {
  it('answers probes and peers, and never mistakes a silent node for an empty one', async () => {
    const { nodes, directory, probe, publishAll } = await nodesBehindProxies();
    const [first, ...others] = nodes as [TestNode, ...TestNode[]];
    first.start();
    await expect.poll(() => probe('/ready'), SOON).toMatch(/^503 .*has no SRV records/);
    expect(await probe('/live')).toMatch(/^200/);
    expect(await probe('/leader')).toMatch(/^503/);
    expect(await probe('/heartbeat')).toContain('"phase":"starting","live":true,"ready":false');

    publishAll();
    await expect
      .poll(() => probe('/ready'), SOON)
      .toMatch(/node 2 .* must answer.*connection closed/);
    expect(await first.fourLetterWord('srvr')).toContain('not currently serving');
    const health = await outcomeOf('health', `--server=${first.address}`);
    expect(health.out).toContain('node 1 is not serving yet: the node is waiting: node 2');
    expect(health.code).toBe(2);

    for (const node of others) node.start();
    await Promise.all(nodes.map((node) => node.waitUntilServing()));
    const writer = await Client.connect(first.address);
    await writer.create('/kept', 'yes');
    await writer.close();

    // The lowest node loses its disk while the others are stopped and refuse connections.
    await Promise.all(nodes.map((node) => node.kill()));
    rmSync(join(directory, 'data-1'), { recursive: true });
    publishAll(first.clientPort);
    first.start();
    await expect.poll(() => probe('/ready'), SOON).toMatch(/must answer.*connection refused/);
    for (const node of others) node.start();
    await first.waitUntilServing();
    const reader = await Client.connect(first.address);
    onTestFinished(() => reader.close());
    await reader.sync('/');
    expect(await reader.exists('/kept')).toBeTruthy();
  });
});
