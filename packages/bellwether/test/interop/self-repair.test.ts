import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { Client } from '@bellwether/client';
import { removeInUse, findFreePorts } from '@bellwether/testbed';
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFailed } from 'vitest';
import { outcomeOf } from '../support/outcome.ts';
import { TestCluster } from './cluster-fixture.ts';
import { alterSnapshot, snapshotOf } from './damage.ts';
import { SERVER } from './server-command.ts';
import type { TestNode } from './test-node.ts';

const PATIENTLY = { timeout: 45_000 };
const MARK = 'precious';

let cluster: TestCluster;
let client: Client;
let ports: readonly number[];

const get = (node: TestNode, port: 'health' | 'metrics', path: string): Promise<string> => {
  const at = ports[2 * (node.id - 1) + (port === 'health' ? 0 : 1)];
  return fetch(`http://127.0.0.1:${at}${path}`).then(
    async (response) => `${response.status} ${await response.text()}`,
    () => 'no answer',
  );
};
const metricsOf = (node: TestNode): Promise<string> => get(node, 'metrics', '/metrics');
const readinessOf = (node: TestNode): Promise<string> => get(node, 'health', '/ready');
const health = async (): Promise<string> =>
  (await outcomeOf('health', '--server', cluster.connectString)).out;

async function expectWell(node: TestNode): Promise<void> {
  await expect.poll(() => readinessOf(node), PATIENTLY).toMatch(/^200/);
  await using direct = await Client.connect(node.address);
  await direct.sync('/');
  expect(String((await direct.getData('/mark')).data)).toBe(MARK);
}

describe.skipIf(SERVER === 'zookeeper')(
  'a server that repairs itself',
  { timeout: 120_000 },
  () => {
    beforeAll(async () => {
      ports = await findFreePorts(6);
      cluster = await TestCluster.start({
        without: ['slowFlushes'],
        config: [
          'bellwether.scrub.intervalMs=1000',
          'bellwether.scrub.bytesPerSecond=100000000',
          'bellwether.history.bytesMax=0',
          'metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider',
        ],
        configOf: (id) => [
          `bellwether.healthPort=${ports[2 * id - 2]}`,
          `metricsProvider.httpPort=${ports[2 * id - 1]}`,
        ],
      });
      client = await Client.connect(cluster.connectString, { requestTimeoutMs: PATIENTLY.timeout });
      await client.create('/mark', MARK);
      await client.create('/filler');
      while (!cluster.nodes.every(snapshotOf)) await client.setData('/filler', 'x'.repeat(10_000));
    }, 120_000);
    beforeEach(() => onTestFailed(() => console.error(cluster.logs())));
    afterAll(async () => {
      await client.close();
      await cluster.destroy();
    });

    it('finds a flipped bit while it runs, and replaces the file', async () => {
      const node = cluster.nodes[0]!;
      // Again if an ordinary snapshot has replaced the file first.
      let altered: string | undefined;
      const alterAndAsk = (): string => {
        if (altered !== snapshotOf(node) && !node.output.includes('fileDamaged')) {
          alterSnapshot((altered = snapshotOf(node)!), MARK, 'stale');
        }
        return node.output;
      };
      await expect.poll(alterAndAsk, PATIENTLY).toMatch(/event=fileDamaged.*event=fileRepaired/s);
      expect(readdirSync(join(node.dataDirectory, 'damaged'))).not.toEqual([]);
      await expect
        .poll(() => metricsOf(node), PATIENTLY)
        .toMatch(/^bellwether_repairs_total\{cause="damage"\} [1-9]/m);
    });

    it('writes back the directories of all nodes, which then survive a kill', async () => {
      for (const { dataDirectory } of cluster.nodes) {
        removeInUse(dataDirectory);
      }
      for (const node of cluster.nodes) {
        await expect.poll(() => node.output, PATIENTLY).toContain('event=filesWrittenBack');
      }
      await Promise.all(cluster.nodes.map((node) => node.kill()));
      for (const node of cluster.nodes) node.start();
      for (const node of cluster.nodes) await expectWell(node);
    });

    it.each([
      { what: 'a snapshot that is damaged in the middle', checksum: 'stale', cause: 'damage' },
      { what: 'a state that differs from the majority', checksum: 'valid', cause: 'diverged' },
    ] as const)('rebuilds $what', async ({ checksum, cause }) => {
      const node = cluster.nodes[1]!;
      await node.stop();
      alterSnapshot(snapshotOf(node)!, MARK, checksum);
      node.start();
      const writeAndAsk = async (): Promise<string> => {
        await client.sync('/');
        await client.setData('/filler', '').catch(() => undefined);
        return node.output.split('--- restart ---').at(-1)!;
      };
      await expect.poll(writeAndAsk, PATIENTLY).toContain('event=rebuilt');
      await expectWell(node);
      expect(await metricsOf(node)).toContain(`bellwether_repairs_total{cause="${cause}"} 1`);
    });

    it('transfers leadership on a full disk, reports it, and resumes; also when it starts on one', async ({
      skip,
    }) => {
      if (!cluster.deployment.environment.mountPoint) skip('it needs a file system of its own');
      const node = await cluster.waitUntilServing();
      const disk = cluster.deployment.disks[node.id - 1]!;
      disk.resize(16 * 1024 * 1024);
      const write = (): Promise<unknown> => client.setData('/filler', 'x'.repeat(10_000));
      const writeAndAsk = async (): Promise<string> => {
        disk.fill();
        await write().catch(() => undefined);
        return readinessOf(node);
      };
      await expect.poll(writeAndAsk, PATIENTLY).toMatch(/^503.*the disk is full/s);
      await expect.poll(() => cluster.waitForLeader(), PATIENTLY).not.toBe(node);
      await expect.poll(health, PATIENTLY).toContain(`node ${node.id} has a full disk`);
      const metrics = await metricsOf(node);
      expect(metrics).toMatch(/^bellwether_repairing\{cause="diskFull"\} [12]$/m);
      expect(metrics).toMatch(/^bellwether_disk_free_bytes\{disk="data"\} \d{1,5}$/m);
      disk.empty();
      await expectWell(node);

      await expect.poll(writeAndAsk, PATIENTLY).toMatch(/^503.*the disk is full/s);
      await node.stop();
      expect(node.exitCode).toBe(0);
      disk.fill();
      node.start();
      await expect.poll(() => readinessOf(node), PATIENTLY).toMatch(/^503.*the disk is full/s);
      disk.empty();
      await expectWell(node);
    });
  },
);
