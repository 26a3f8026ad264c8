import { cpSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { titled } from '@bellwether/testbed';
import { describe, expect, it } from 'vitest';
import { ApacheServer, findReleases } from '../moving/apache-server.ts';
import { startNodes } from '../moving/own-node.ts';
import { RandomLoad } from '../moving/random-load.ts';
import { RECORDED } from '../moving/recorded-files.ts';
import { hashOf, treeLines } from '../moving/tree-lines.ts';
import { outcomeOf } from '../support/outcome.ts';
import { scratchDirectory } from '../support/scratch.ts';
import { withCluster, type TestCluster } from './cluster-fixture.ts';
import { poll } from './poll.ts';
import { RawClient } from './raw-client.ts';
import { kazoo, kazooPython } from './requirements.ts';
import { ServerProcess } from './server-process.ts';

const MOVER = fileURLToPath(new URL('./kazoo_mover.py', import.meta.url));
const TEST_TIMEOUT_MS = 120_000;
const REQUESTS = 4_000;
const SEED = Date.now() % 2 ** 31;

/** The installed one, and those that Maven has fetched: see interop/zookeeper/pom.xml. */
const releases = findReleases();

const missing = releases.length === 0 ? 'no ZooKeeper: apt-get install zookeeper' : undefined;
const title = titled('a ZooKeeper ensemble that is imported', missing);

describe.skipIf(missing)(title, () => {
  it.each(releases)(
    'from $version, killed under load: every client sees what it saw',
    async (release) => {
      const data = join(scratchDirectory(), 'zookeeper');
      const apache = await ApacheServer.start(release, data, ['snapCount=300', 'preAllocSize=64']);
      const kinds = { hasModernZnodes: !release.version.startsWith('3.4') };
      const [client] = await new RandomLoad(apache.port, kinds, SEED).run(REQUESTS);
      const before = await treeLines(client!);
      await apache.end();
      const to = join(scratchDirectory(), 'data');
      const told = await outcomeOf('import', data, '--to', to);
      expect(told, `seed ${SEED}`).toMatchObject({ code: 0 });
      const copies = [to, `${to}-2`, `${to}-3`];
      for (const copy of copies.slice(1)) cpSync(to, copy, { recursive: true });
      const nodes = await startNodes(copies);
      for (const { port } of nodes) {
        const { session } = client!;
        const again = await RawClient.connect(port, { ...session, lastZxidSeen: 2 ** 31 });
        expect(again.session).toMatchObject({ wideSessionId: session.wideSessionId });
        expect(hashOf(await treeLines(again)), `seed ${SEED}`).toBe(hashOf(before));
        again.drop();
      }
    },
    TEST_TIMEOUT_MS,
  );

  it.skipIf(kazoo.missing !== undefined)(
    titled(
      'a kazoo client keeps its session and its lock, and sequence numbers continue',
      kazoo.missing,
    ),
    async () => {
      const data = join(scratchDirectory(), 'zookeeper');
      const apache = await ApacheServer.start(releases.at(-1)!, data);
      const mover = new ServerProcess([kazooPython!, MOVER, `127.0.0.1:${apache.port}`]);
      const [, seen] = await mover.waitForOutput(/^SEEN (.*)$/m);
      await apache.end('SIGTERM');
      const to = join(scratchDirectory(), 'data');
      expect(await outcomeOf('import', data, '--to', to)).toMatchObject({ code: 0 });
      await startNodes([to], [apache.port]);
      mover.writeLine('and now?');
      const [, made, again] = await mover.waitForOutput(/^MADE (.*)\nSEEN (.*)$/m);
      expect(JSON.parse(again!)).toEqual(JSON.parse(seen!));
      expect(JSON.parse(again!)).toMatchObject({ lost: 0, contenders: ['mover'] });
      expect(made).toBe('/queue/job-0000000001');
      await mover.end('SIGKILL');
    },
    TEST_TIMEOUT_MS,
  );
});

describe('an import that one of three initial members has', () => {
  const { directory, expected } = RECORDED.at(-1)!;

  async function giveToFirst(cluster: TestCluster, emptied = cluster.nodes): Promise<void> {
    await Promise.all(emptied.map((node) => node.kill()));
    for (const node of emptied) rmSync(node.dataDirectory, { recursive: true });
    const to = cluster.nodes[0]!.dataDirectory;
    await outcomeOf('import', directory, '--to', to, '--sessions', 'keep');
  }

  it(
    'reaches the others when it takes part in the first election',
    { timeout: TEST_TIMEOUT_MS },
    () =>
      withCluster(async (cluster) => {
        await giveToFirst(cluster);
        for (const node of cluster.nodes.slice(0, 2)) node.start();
        await cluster.waitUntilServing();
        await cluster.startAll();
        for (const { address } of cluster.nodes) {
          expect(hashOf(await treeLines(await RawClient.connect(address)))).toBe(expected.tree);
        }
      }),
  );

  it('is waited for by an empty majority', { timeout: TEST_TIMEOUT_MS }, () =>
    withCluster(async (cluster) => {
      await giveToFirst(cluster);
      const [first, ...empty] = cluster.nodes;
      for (const node of empty) node.start();
      await poll('both have refused the other', 30_000, async () => {
        return empty.every(({ output }) => output.includes('waits for node 1')) || undefined;
      });
      first!.start();
      await cluster.waitUntilServing();
      for (const { address } of cluster.nodes) {
        expect(hashOf(await treeLines(await RawClient.connect(address)))).toBe(expected.tree);
      }
    }),
  );

  it('is not lost to a cluster that the others already have', { timeout: TEST_TIMEOUT_MS }, () =>
    withCluster(async (cluster) => {
      const [first] = cluster.nodes;
      await giveToFirst(cluster, [first!]);
      first!.start();
      await expect
        .poll(() => first!.output)
        .toMatch(/this node has the data of import .*event=historyConflict/);
      const health = async () => (await outcomeOf('health', '--server', cluster.connectString)).out;
      await expect.poll(health).toContain('have different histories and reject each other');
      expect(await first!.mode()).toBeUndefined();
      await first!.stop();
      const { out } = await outcomeOf('inspect', first!.dataDirectory, '--json');
      expect(JSON.parse(out)).toMatchObject({ ephemerals: expected.ephemerals });
    }),
  );
});
