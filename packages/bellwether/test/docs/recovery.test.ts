/* Causes each disaster of docs/operating/recovery.md in one cluster, and runs the page's own commands. */
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync } from 'node:fs';
import { renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { Client } from '@bellwether/client';
import { findFreePorts } from '@bellwether/testbed';
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { digestId } from '../../src/zookeeper/connections/digest-scheme.ts';
import { GROUP } from '../interop/cluster-config.ts';
import { TestCluster } from '../interop/cluster-fixture.ts';
import { alterSnapshot, snapshotOf } from '../interop/damage.ts';
import { TestNode } from '../interop/test-node.ts';
import { outcomeOf } from '../support/outcome.ts';
import { blockOf } from './blocks.ts';
import { installBellwether } from './installation.ts';
import { Runbook } from './runbook.ts';

const PATIENTLY = { timeout: 45_000 };
const SUPER_USER = 'root:secret';
const MARK = 'precious';

let cluster: TestCluster;
let nodes: readonly [TestNode, TestNode, TestNode];
let book: Runbook;
let groupServers: string;

/** Runs a block on one node's machine, and resolves with all that it prints. */
async function on(node: TestNode, section: string, position = 0): Promise<string> {
  let printed = '';
  for (const command of book.commands(section, position).flatMap((line) => line.split(' && '))) {
    if (command === 'systemctl stop bellwether') await node.stop();
    else if (command === 'systemctl start bellwether') node.start();
    else {
      // systemctl returns when the node serves.
      if (node.isRunning && command.startsWith('bellwether')) await node.waitUntilServing();
      printed += await book.shell(command.replace('kafka', GROUP), {
        DATA: node.dataDirectory,
        BELLWETHER_SERVER: cluster.connectString,
        BELLWETHER_AUTH: SUPER_USER,
        ZXID: /--at (0x\w+)/.exec(printed)?.[1],
      });
    }
  }
  return printed;
}

const onEach = (some: readonly TestNode[], section: string, position = 0): Promise<unknown> =>
  Promise.all(some.map((node) => on(node, section, position)));

async function using<T>(servers: string, work: (client: Client) => Promise<T>): Promise<T> {
  await using client = await Client.connect(servers, { requestTimeoutMs: PATIENTLY.timeout });
  await client.sync();
  return await work(client);
}

const inBothGroups = <T>(work: (client: Client) => Promise<T>): Promise<T[]> =>
  Promise.all([cluster.connectString, groupServers].map((servers) => using(servers, work)));

const read = async (client: Client): Promise<string> =>
  String((await client.getData('/app/mark')).data);

const health = async (): Promise<string> =>
  (await outcomeOf('health', '--server', cluster.connectString)).out;

/** The cluster is healthy, and both groups have their data. */
async function expectWhole(): Promise<void> {
  const outcome = () => outcomeOf('health', '--server', cluster.connectString);
  // A node that is starting counts as healthy as soon as its peers hear it.
  await cluster.waitUntilServing();
  for (const { address } of cluster.nodes) {
    const groups = async () => (await outcomeOf('groups', 'list', '--server', address)).out;
    await expect.poll(groups, PATIENTLY).toContain('serving');
  }
  await expect.poll(outcome, PATIENTLY).toMatchObject({ code: 0 });
  expect(await inBothGroups(read)).toEqual([MARK, MARK]);
  expect(new Set((await cluster.digestsAtSameZxid()).map(({ digest }) => digest)).size).toBe(1);
}

async function wipe(some: readonly TestNode[], folder = ''): Promise<void> {
  await Promise.all(some.map((node) => node.kill()));
  for (const { dataDirectory } of some) {
    const directory = join(dataDirectory, folder);
    for (const name of readdirSync(directory)) rmSync(join(directory, name), { recursive: true });
  }
}

/** Flips a bit in the data of a znode, in the segment that has it. */
function damageLog(directory: string, text: string): void {
  const segments = readdirSync(directory).filter((name) => name.endsWith('.seg'));
  const path = segments
    .map((name) => join(directory, name))
    .find((it) => readFileSync(it).includes(text))!;
  const bytes = readFileSync(path);
  bytes[bytes.indexOf(text)]! ^= 1;
  writeFileSync(path, bytes);
}

const writeFiller = (): Promise<unknown> =>
  using(cluster.connectString, (client) => client.setData('/filler', 'x'.repeat(10_000)));

describe('docs/operating/recovery.md', { timeout: 120_000 }, () => {
  beforeAll(async () => {
    const config = [`DigestAuthenticationProvider.superDigest=${digestId(SUPER_USER, 'SHA1')}`];
    cluster = await TestCluster.start({ config, without: ['slowFlushes'] });
    nodes = cluster.nodes as typeof nodes;
    book = new Runbook(
      mkdtempSync(join(tmpdir(), 'bellwether-runbook-')),
      cluster.deployment.bellwether,
    );
    const { out } = await outcomeOf('groups', 'list', '--json', '--server', cluster.connectString);
    groupServers = JSON.parse(out).groups[0].servers;
    await inBothGroups((client) =>
      client.multi().create('/filler').create('/app').create('/app/mark', MARK).commit(),
    );
    while (!nodes.every(snapshotOf)) await writeFiller();
  }, 120_000);
  beforeEach(({ onTestFailed }) => onTestFailed(() => console.error(cluster.logs())));
  afterAll(async () => {
    await cluster.destroy();
    rmSync(book.directory, { recursive: true });
  });

  it('an accidental delete', async () => {
    await using(cluster.connectString, (client) => client.deleteTree('/app'));
    expect(await on(nodes[0], 'Accidental delete')).toContain('Restored /app.');
    await expectWhole();
    await on(nodes[0], '');
  });

  it('a differing state', async () => {
    const node = nodes[0];
    const before = snapshotOf(node);
    while (snapshotOf(node) === before) await writeFiller();
    await node.stop();
    alterSnapshot(snapshotOf(node)!, MARK, 'valid');
    node.start();
    const writeAndRead = async (): Promise<string> => {
      await using(nodes[1].address, (client) => client.setData('/filler', ''));
      return node.output;
    };
    await expect.poll(writeAndRead, PATIENTLY).toMatch(/event=stateDiffers.*event=rebuilt/s);
    await on(node, 'Diverged state');
    expect(await book.shell('tar -tzf evidence.tar.gz')).toContain('note.txt');
    await expectWhole();
    expect(await using(node.address, read)).toBe(MARK);
  });

  it('a damaged file', async () => {
    const node = nodes[1];
    await using(node.address, (client) => client.setData('/filler', 'to be damaged'));
    await node.stop();
    damageLog(node.dataDirectory, 'to be damaged');
    node.start();
    await expectWhole();
    expect(node.output).toContain('event=damageFound');
    expect(await on(node, 'Damaged file')).toMatch(/log-\d+\.seg/);
  });

  it('a full disk', async ({ skip }) => {
    const disk = cluster.deployment.disks[0];
    if (disk === undefined) {
      await on(nodes[0], 'Full disk');
      return skip('filling a disk needs a file system of its own');
    }
    // A smaller disk is filled sooner.
    await book.shell(`mount -o remount,size=64m '${dirname(nodes[0].dataDirectory)}'`);
    const fillAndAsk = async (): Promise<string> => {
      disk.fill();
      await using(nodes[1].address, (client) => client.setData('/filler', 'x'.repeat(10_000)));
      return health();
    };
    await expect.poll(fillAndAsk, PATIENTLY).toContain('node 1 has a full disk');
    await on(nodes[0], 'Full disk');
    disk.empty();
    await expectWhole();
  });

  it('a wiped disk', async () => {
    await wipe([nodes[2]]);
    await on(nodes[2], 'Wiped disk');
    await expectWhole();
  });

  it('a group without a majority', async () => {
    const [one, two, three] = nodes;
    await wipe([one, two], 'groups');
    await cluster.startAll();
    await expect.poll(health, PATIENTLY).toMatch(/group \w+ on node 1 .* cannot repair itself/);
    await on(three, 'Group without a majority');
    await expectWhole();
  });

  it("two histories, of which the minority's is kept: a lost majority", async () => {
    const [one, two, three] = nodes;
    const zxids = await inBothGroups(async (client) => (await client.setData('/filler', '')).mzxid);
    await cluster.killAll();
    await wipe([one, two]);
    // A second history needs a start at which the third volume is missing too.
    const volume = `${three.dataDirectory}.unmounted`;
    renameSync(three.dataDirectory, volume);
    for (const node of nodes) node.start();
    await cluster.waitUntilServing();
    await three.stop();
    await using(one.address, (client) => client.create('/new'));
    rmSync(three.dataDirectory, { recursive: true });
    renameSync(volume, three.dataDirectory);
    three.start();
    await expect
      .poll(health, PATIENTLY)
      .toContain('have different histories and reject each other');

    await on(one, 'Conflicting histories');
    expect(await book.shell('bellwether inspect given-up.backup')).toContain('checksums match');
    await onEach(nodes, 'Lost majority', 0);
    expect(await on(three, 'Lost majority', 1)).toContain('SOME MAY BE LOST');
    await onEach(nodes, 'Emptying a node');
    await onEach(nodes, 'Lost majority', 2);
    await expectWhole();
    const later = await inBothGroups(async (client) => (await client.setData('/filler', '')).mzxid);
    later.forEach((zxid, at) => expect(zxid).toBeGreaterThan(zxids[at]!));
  });

  it("everything is lost; then two histories, of which the majority's is kept", async () => {
    const [one, two, three] = nodes;
    await book.shell(`bellwether backup last.backup --all --server ${cluster.connectString}`);
    await using(one.address, (client) => client.setData('/app/mark', 'after the backup'));
    await three.kill();
    await onEach([one, two], 'Emptying a node');
    expect(await on(one, 'Total data loss', 0)).toContain('checksums match');
    await onEach([one, two], 'Total data loss', 1);
    await cluster.waitUntilServing();
    three.start();
    await expect.poll(health, PATIENTLY).toMatch(/nodes 1, 2 have .*; node 3 has history/);

    await on(three, 'Emptying a node');
    await on(three, 'Wiped disk');
    await expectWhole();
  });

  it('a damaged file of a single node', async () => {
    const [port = 0] = await findFreePorts(1);
    const file = join(book.directory, 'zoo.cfg');
    writeFileSync(
      file,
      `dataDir=${book.directory}/1\nclientPort=${port}\nclientPortAddress=127.0.0.1\n`,
    );
    mkdirSync(join(book.directory, '1'));
    const node = new TestNode(1, port, file);
    onTestFinished(() => node.kill());
    node.start();
    await using(node.address, async (client) => {
      await client.multi().create('/app').create('/app/mark', MARK).commit();
      await client.create('/later', 'to be damaged');
    });
    await node.stop();
    damageLog(node.dataDirectory, 'to be damaged');
    node.start();
    await expect.poll(() => node.isRunning, PATIENTLY).toBe(false);
    expect(node.output).toContain('bellwether recover');
    await on(node, 'Damaged file', 1);
    expect(await using(node.address, read)).toBe(MARK);
    expect(existsSync(join(node.dataDirectory, 'before-recovery'))).toBe(true);
  });

  it('the library', async () => {
    const files = {
      'package.json': '{ "type": "module" }',
      'accounts.js': blockOf('docs/guides/embedding.md', '// accounts.js'),
      'recover.js': book.take('In the library', 0),
      'restore.js': book.take('In the library', 1),
      'deposit.js': depositProgram(await findFreePorts(3)),
    };
    installBellwether(book.directory);
    for (const [name, text] of Object.entries(files))
      writeFileSync(join(book.directory, name), text);
    const node = (args: string): Promise<string> => book.shell(`'${process.execPath}' ${args}`);
    expect(await node('deposit.js data')).toBe('2\n');
    await book.shell('rm -r data/1 data/2');
    await node('restore.js');
    expect(await node('deposit.js restored')).toBe('3\n');
    await book.shell('rm -rf recovered');
    expect(await node('recover.js')).toContain('isComplete: false');
    expect(await node('deposit.js recovered')).toBe('4\n');
  });

  it('has no other steps than those of Kubernetes, which test/discovery runs', () => {
    expect(book.left((section) => section !== 'In Kubernetes')).toEqual([]);
  });
});

/** Runs three nodes on the directories below its argument: deposits 1, backs up, and deposits 1. */
const depositProgram = (ports: readonly number[]): string => `
  import { Cluster } from 'bellwether';
  import { Accounts } from './accounts.js';
  const peers = ${JSON.stringify(ports.map((port, at) => ({ id: at + 1, host: 'localhost', port })))};
  const start = ({ id }) =>
    Cluster.start({ id, peers, dataDir: process.argv[2] + '/' + id, stateMachine: new Accounts() });
  const nodes = await Promise.all(peers.map(start));
  await nodes[2].propose({ account: 'anna', amount: 1 });
  await nodes[2].backup('last.backup');
  console.log(await nodes[2].propose({ account: 'anna', amount: 1 }));
  await Promise.all(nodes.map((node) => node.stop()));
`;
