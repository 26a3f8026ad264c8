import { execFile } from 'node:child_process';
import { readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { BUILT_COMMAND, findFreePorts, titled } from '@bellwether/testbed';
import { describe, expect, it, onTestFinished } from 'vitest';
import { BackupReader } from '../../src/zookeeper/backup-format/backup-reader.ts';
import { readBlocks } from '../docs/blocks.ts';
import { ApacheServer, findReleases } from '../moving/apache-server.ts';
import { beginRestore, postRestore, sampleBackup } from '../moving/backup-support.ts';
import { treeLines } from '../moving/tree-lines.ts';
import { scratchDirectory } from '../support/scratch.ts';
import { withCluster, type TestCluster } from './cluster-fixture.ts';
import { RawClient } from './raw-client.ts';
import type { TestNode } from './test-node.ts';

const LONG = { timeout: 600_000 };
const WITH_ADMIN = { config: ['admin.serverPort=0'] };
const run = promisify(execFile);
const bellwether = (...args: readonly string[]) => run(process.execPath, [BUILT_COMMAND, ...args]);

async function urlOf(node: TestNode): Promise<string> {
  const { admin } = JSON.parse((await node.fourLetterWord('view'))!) as { admin: { port: number } };
  return `http://127.0.0.1:${admin.port}/commands`;
}

async function expectSameTrees(cluster: TestCluster, znodes: number): Promise<void> {
  const digests = await cluster.digestsAtSameZxid();
  expect(new Set(digests.map(({ digest }) => digest)).size).toBe(1);
  expect(await cluster.nodes[0]!.fourLetterWord('srvr')).toContain(`Node count: ${znodes}\n`);
}

/** Runs a command while a client reads, and says how long both took. */
async function timed(node: TestNode, ...args: readonly string[]): Promise<void> {
  const client = await RawClient.connect(node.address);
  const waitsMs: number[] = [];
  const read = async (): Promise<void> => {
    for (let askedMs = performance.now(); ; askedMs = performance.now()) {
      await client.getData('/');
      waitsMs.push(performance.now() - askedMs);
      await sleep(5);
    }
  };
  const reading = read().catch(() => undefined);
  const startedMs = performance.now();
  await bellwether(...args, '--server', node.address);
  const seconds = ((performance.now() - startedMs) / 1_000).toFixed(1);
  await Promise.all([client.close(), reading]);
  waitsMs.sort((a, b) => a - b);
  const at = (part: number): string => waitsMs[Math.floor(part * (waitsMs.length - 1))]!.toFixed(1);
  console.log(
    `${args[0]}: ${seconds} s; reads: median ${at(0.5)}, 99 % ${at(0.99)}, longest ${at(1)} ms`,
  );
}

describe('backups of real nodes', LONG, () => {
  it('are exact at their zxid while a client writes at another node', () =>
    withCluster(async (cluster) => {
      const [asked, other] = await cluster.followers();
      const url = await urlOf(asked!);
      await postRestore(url, sampleBackup(100_000));
      const client = await RawClient.connect(other!.address);
      const written: { path: string; mzxid: number }[] = [];
      const write = async (): Promise<void> => {
        const path = `/p${(written.length * 37) % 100}`;
        written.push({ path, mzxid: (await client.setData(path, 'new')).mzxid });
      };
      while (written.length < 100) await write();
      const writing = (async () => {
        for (;;) await write();
      })().catch(() => undefined);
      const found = new Map<string, number>();
      const reader = new BackupReader('it', ({ path, mzxid }) => found.set(path, mzxid));
      const response = await fetch(`${url}/snapshot`, { headers: { authorization: 'ip' } });
      reader.feed(new Uint8Array(await response.arrayBuffer()));
      await Promise.all([client.close(), writing]);
      const { zxid } = reader.end();
      const within = written.filter(({ mzxid }) => mzxid <= zxid);
      expect(within.length).toBeGreaterThanOrEqual(100);
      expect(within.length).toBeLessThan(written.length);
      for (const { path, mzxid } of within.slice(-100)) expect(found.get(path)).toBe(mzxid);
    }, WITH_ADMIN));

  it('are restored through a killed leader, a restart from a snapshot, and a lost disk', () =>
    withCluster(async (cluster) => {
      const [asked] = (await cluster.followers()) as [TestNode];
      const backup = sampleBackup(4_000, 10_000);
      const { body, answer } = beginRestore(await urlOf(asked));
      let sent = 0;
      const send = (megabytes: number): Promise<unknown> =>
        new Promise((resolve) =>
          body.write(backup.subarray(sent, (sent += megabytes * 1e6)), resolve),
        );
      await send(10);
      // Clients write until the first pieces are in snapshots only.
      const [first] = readdirSync(asked.dataDirectory)
        .filter((name) => name.endsWith('.seg'))
        .toSorted();
      const client = await RawClient.connect(asked.address);
      while (cluster.nodes.some((node) => readdirSync(node.dataDirectory).includes(first!))) {
        await Promise.all(
          Array.from({ length: 1_000 }, () => client.setData('/', 'x'.repeat(2_000))),
        );
        await send(0.0625);
      }
      const leader = await cluster.waitForLeader();
      if (leader === asked) await bellwether('transfer', '--server', asked.address);
      const killed = await cluster.waitForLeader();
      const other = cluster.nodes.find((node) => node !== asked && node !== killed)!;
      await send(3);
      await killed.kill();
      await cluster.startAll();
      await send(1);
      await cluster.digestsAtSameZxid();
      await other.kill();
      rmSync(other.dataDirectory, { recursive: true });
      await send(1);
      await cluster.startAll();
      await expectSameTrees(cluster, 4);
      body.end(backup.subarray(sent));
      const restored = await answer;
      expect(restored.status, JSON.stringify(restored)).toBe(200);
      await expectSameTrees(cluster, 4_004);
      expect(other.output).toContain('event=snapshotMoved');
      await cluster.killAll();
      await cluster.startAll();
      await expectSameTrees(cluster, 4_004);
    }, WITH_ADMIN));

  it('change nothing when the node that restores is killed, and reach it when it is back', () =>
    withCluster(async (cluster) => {
      const leader = await cluster.waitForLeader();
      const backup = sampleBackup(3_000, 10_000);
      const { body, answer } = beginRestore(await urlOf(leader));
      await new Promise((resolve) => body.write(backup.subarray(0, -1), resolve));
      await leader.kill();
      expect(await answer).toEqual({ status: 0 });
      const next = await cluster.waitUntilServing();
      expect(await next.fourLetterWord('srvr')).toContain('Node count: 4\n');
      const file = join(scratchDirectory(), 'file');
      writeFileSync(file, backup);
      const restore = ['restore', file, '--yes', '--server', cluster.connectString];
      await expect(bellwether(...restore)).rejects.toThrow(`node ${leader.id} is down`);
      await bellwether(...restore, '--absent', String(leader.id));
      await cluster.startAll();
      await expectSameTrees(cluster, 3_004);
    }, WITH_ADMIN));

  it('hold a million znodes', () =>
    withCluster(async (cluster) => {
      const at = join.bind(undefined, scratchDirectory());
      const node = await cluster.waitForLeader();
      writeFileSync(at('sample'), sampleBackup(1_000_000));
      await timed(node, 'restore', at('sample'), '--yes');
      await expectSameTrees(cluster, 1_000_004);
      await timed(node, 'backup', at('backup'));
      const startedMs = performance.now();
      const { stdout } = await bellwether('import', at('backup'), '--to', at('new'), '--json');
      console.log(`import: ${((performance.now() - startedMs) / 1_000).toFixed(1)} s`);
      expect(JSON.parse(stdout)).toMatchObject({ znodes: 1_000_004, digest: 'matches' });
    }, WITH_ADMIN));
});

const release = findReleases().find(({ version }) => version.startsWith('3.9'));

const missing =
  release === undefined ? 'no ZooKeeper 3.9: see interop/zookeeper/pom.xml' : undefined;
const title = titled('the curl commands of docs/reference/admin-api.md', missing);

describe.skipIf(missing)(title, LONG, () => {
  it('carry a tree from ZooKeeper 3.9 here and back', () =>
    withCluster(async ({ nodes: [node] }) => {
      const cwd = scratchDirectory();
      const [port] = await findFreePorts(1);
      const properties = ['enableServer=true', 'serverAddress=127.0.0.1', `serverPort=${port}`];
      const admin = properties.map((each) => `admin.${each}`);
      const apache = await ApacheServer.start(release!, join(cwd, 'zookeeper'), admin);
      onTestFinished(() => apache.end());
      const [theirs, ours] = [`http://127.0.0.1:${port}/commands`, await urlOf(node!)];
      const block = readBlocks().find(
        ({ page, code }) => page === 'docs/reference/admin-api.md' && code.startsWith('curl -fsS'),
      );
      const [fetching, posting] = block!.code.split('\n') as [string, string];
      const curl = async (line: string, url: string): Promise<string> => {
        const command = line.replace('http://127.0.0.1:8080/commands', url);
        expect(command).toContain(url);
        return (await run('sh', ['-c', `${command} -D -`], { cwd })).stdout;
      };
      const carry = async (from: string, to: string): Promise<void> => {
        expect((await fetch(`${from}/snapshot`)).status).toBe(401);
        const headers = await curl(fetching, from);
        expect(headers).toMatch(/^snapshot_size: \d+/m);
        const last_zxid = Number(/^last_zxid: (0x\w+)/m.exec(headers)![1]);
        const answer: unknown = JSON.parse((await curl(posting, to)).split('\r\n\r\n').at(-1)!);
        expect(answer).toMatchObject({ command: 'restore', error: null, last_zxid });
      };
      const there = await RawClient.connect(apache.port);
      await there.create('/there', 'one');
      await carry(theirs, ours);
      const here = await RawClient.connect(node!.address);
      expect(await treeLines(here)).toEqual(await treeLines(there));
      await here.create('/here', 'two');
      await carry(ours, theirs);
      expect(await treeLines(await RawClient.connect(apache.port))).toEqual(await treeLines(here));
    }, WITH_ADMIN));
});
