import { chmodSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { findFreePorts } from '@bellwether/testbed';
import { expect, it } from 'vitest';
import type { NodeView } from '../../src/remote/reports/node-view.ts';
import { beginRestore } from '../moving/backup-support.ts';
import { outcomeOf } from '../support/outcome.ts';
import { scratchDirectory } from '../support/scratch.ts';
import { GROUP } from './cluster-config.ts';
import { type TestCluster, withCluster } from './cluster-fixture.ts';

const SOON = { timeout: 30_000 };

async function threeMoreBackups(cluster: TestCluster): Promise<void> {
  const taken = () => cluster.logs().split('scheduled backup written and verified').length - 1;
  await expect.poll(taken, SOON).toBeGreaterThan(taken() + 2);
}

it(
  'real nodes back up all groups on a schedule, and report a failure',
  { timeout: 90_000 },
  async () => {
    const scratch = scratchDirectory();
    chmodSync(scratch, 0o777);
    const directory = join(scratch, 'backups');
    const [metricsPort] = await findFreePorts(1);
    const config = [`directory=${directory}`, 'everyMs=1000', 'keep=2'].map(
      (line) => `bellwether.backups.${line}`,
    );
    const metrics = [
      'metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider',
      'metricsProvider.httpHost=127.0.0.1',
      `metricsProvider.httpPort=${metricsPort}`,
    ];
    const scrape = async (): Promise<string> =>
      (await fetch(`http://127.0.0.1:${metricsPort}/metrics`)).text();
    await withCluster(
      async (cluster) => {
        const [node] = cluster.nodes;
        const server = `--server=${node!.address}`;
        const lastOf = async () =>
          (JSON.parse((await node!.fourLetterWord('view'))!) as NodeView).backups?.last;
        const { out } = await outcomeOf('groups', 'list', '--json', server);
        const atGroup = `--server=${JSON.parse(out).groups[0].servers}`;
        await outcomeOf('create', '/topic', 'events', atGroup);
        await threeMoreBackups(cluster);

        const kept = join(scratch, 'kept');
        renameSync(directory, kept);
        // A file takes its place, unless the node has just made the directory again.
        await expect
          .poll(() => {
            rmSync(directory, { recursive: true, force: true });
            writeFileSync(directory, '');
          })
          .toBeUndefined();
        const health = async (): Promise<string> => (await outcomeOf('health', server)).out;
        await expect.poll(health, SOON).toMatch(/the scheduled backup failed on node \d/);
        await expect.poll(scrape, SOON).toMatch(/^bellwether_backup_failing 1/m);
        const files = readdirSync(kept).filter((name) => !name.startsWith('.'));
        // Three, if the directory was moved between a new file and the removal of the oldest.
        expect([2, 3]).toContain(files.length);

        await outcomeOf('delete', '/topic', atGroup);
        const restore = ['restore', join(kept, files.at(-1)!), '--subtree=/topic', '--yes'];
        expect((await outcomeOf(...restore, server)).err).toContain(
          'has no persistent znode /topic',
        );
        expect(await outcomeOf(...restore, `--group=${GROUP}`, server)).toMatchObject({ code: 0 });
        expect((await outcomeOf('get', '/topic', atGroup)).out).toContain('events');
        expect((await outcomeOf(...restore, atGroup)).out).toContain('nothing to restore');

        const failedAfter = await lastOf();
        rmSync(directory);
        await expect.poll(lastOf, SOON).not.toEqual(failedAfter);
        await expect.poll(health, SOON).not.toContain('backup');
        expect(await scrape()).toMatch(/^bellwether_backup_age_seconds \d/m);
      },
      { config, configOf: (id) => (id === 1 ? metrics : []), without: ['slowFlushes'] },
    );
  },
);

it("a user's restore does not hold up the schedule, on any node", { timeout: 90_000 }, async () => {
  const directory = scratchDirectory();
  chmodSync(directory, 0o777);
  const config = [`bellwether.backups.directory=${directory}`, 'bellwether.backups.everyMs=1000'];
  await withCluster(
    async (cluster) => {
      const leader = await cluster.waitUntilServing();
      const other = cluster.nodes.find((node) => node !== leader)!;
      const add = ['groups', 'add', 'far', `--nodes=${other.id}`, `--server=${other.address}`];
      expect(await outcomeOf(...add)).toMatchObject({ code: 0 });
      const uploads = [];
      for (const [node, path] of [
        [leader, 'commands'],
        [other, 'commands/groups/far'],
      ] as const) {
        const url = `http://${node.addressAt((await node.view())!.admin!.port)}/${path}`;
        // When one is refused, the other has the users' turn, and waits for its file.
        const pair = [beginRestore(url), beginRestore(url)];
        for (const { body } of pair) body.flushHeaders();
        expect(await Promise.race(pair.map(({ answer }) => answer))).toMatchObject({ status: 429 });
        uploads.push(...pair);
      }
      await threeMoreBackups(cluster);
      for (const { body } of uploads) body.destroy();
    },
    { config, without: ['slowFlushes'] },
  );
});
