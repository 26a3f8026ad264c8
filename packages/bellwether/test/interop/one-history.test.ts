import { readdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Client } from '@bellwether/client';
import { afterAll, beforeAll, describe, expect, it, onTestFailed } from 'vitest';
import type { GroupReport } from '../../src/remote/reports/group-report.ts';
import type { ClusterHealth } from '../../src/remote/cluster-check/cluster-health.ts';
import type { NodeView } from '../../src/remote/reports/node-view.ts';
import { outcomeOf } from '../support/outcome.ts';
import { TestCluster } from './cluster-fixture.ts';
import { SERVER } from './server-command.ts';
import type { TestNode } from './test-node.ts';

const PATIENTLY = { timeout: 45_000 };

let cluster: TestCluster;
let groupAddresses: string[] = [];

async function withClient<T>(address: string, use: (client: Client) => Promise<T>): Promise<T> {
  const client = await Client.connect(address, PATIENT_CLIENT);
  try {
    return await use(client);
  } finally {
    await client.close();
  }
}
const PATIENT_CLIENT = { requestTimeoutMs: PATIENTLY.timeout };

const childrenAt = (address: string): Promise<string[]> =>
  withClient(address, async (client) => {
    await client.sync('/');
    return (await client.getChildren('/')).children.toSorted();
  });

/** Enough for a snapshot and several segments. */
const fill = (address: string): Promise<void> =>
  withClient(address, async (client) => {
    await client.create('/old');
    for (let round = 0; round < 6; round += 1) {
      await Promise.all(Array.from({ length: 100 }, () => client.setData('/old', 'x'.repeat(300))));
    }
  });

async function viewOf(node: TestNode): Promise<Partial<NodeView>> {
  const text = await node.fourLetterWord('view');
  return text?.startsWith('{') === true ? (JSON.parse(text) as NodeView) : {};
}

async function health(): Promise<ClusterHealth & { code: number | null }> {
  const { code, out } = await outcomeOf('health', '--json', '--server', cluster.connectString);
  return { code, ...(JSON.parse(out) as ClusterHealth) };
}

const wipe = ({ dataDirectory }: TestNode): void => rmSync(dataDirectory, { recursive: true });

/** In the header, so that a start finds it. */
function damage(directory: string, pattern: RegExp): void {
  const path = join(
    directory,
    readdirSync(directory).findLast((name) => pattern.test(name))!,
  );
  const bytes = readFileSync(path);
  bytes[20]! ^= 1;
  writeFileSync(path, bytes);
}

const dataIn = (directory: string): Record<string, string> =>
  Object.fromEntries(
    readdirSync(directory)
      .filter((name) => /\.(seg|state)$/.test(name))
      .map((name) => [name, String(statSync(join(directory, name)).mtimeMs)]),
  );

async function expectRepaired(node: TestNode): Promise<void> {
  await node.waitUntilServing();
  expect(await childrenAt(node.address)).toContain('old');
  await expect.poll(() => childrenAt(groupAddresses[node.id - 1]!), PATIENTLY).toContain('old');
  await expect.poll(async () => (await health()).problems, PATIENTLY).toEqual([]);
  expect(new Set((await cluster.digestsAtSameZxid()).map(({ digest }) => digest)).size).toBe(1);
}

describe.skipIf(SERVER === 'zookeeper')('a cluster whose disks fail', { timeout: 120_000 }, () => {
  let nodes: [TestNode, TestNode, TestNode];

  beforeAll(async () => {
    cluster = await TestCluster.start({ without: ['slowFlushes'] });
    nodes = cluster.nodes as typeof nodes;
    const { out } = await outcomeOf('groups', 'list', '--json', '--server', nodes[0].address);
    const { servers } = (JSON.parse(out) as { groups: [GroupReport] }).groups[0];
    groupAddresses = servers.split(',');
    await Promise.all([fill(nodes[0].address), fill(groupAddresses[0]!)]);
  }, 60_000);
  afterAll(() => cluster.destroy());
  const showLogs = (): void => onTestFailed(() => console.error(cluster.logs()));

  it('does not count a wiped node until a leader has confirmed what it may have lost', async () => {
    showLogs();
    const [one, two] = nodes;
    await Promise.all([one.kill(), two.kill()]);
    wipe(one);
    one.start();
    const repair = async () => (await viewOf(one)).repair;
    await expect.poll(repair, PATIENTLY).toMatchObject({ cause: 'emptyDisk', phase: 'waiting' });
    await expect.poll(() => one.output, PATIENTLY).toMatch(/directory is empty: waiting .* node 2/);
    expect((await health()).status).toBe('down');
    two.start();
    await expectRepaired(one);
  });

  it('repairs a damaged segment and journal at a start, and keeps the files', async () => {
    showLogs();
    const node = nodes[1];
    await node.stop();
    damage(node.dataDirectory, /\.seg$/);
    damage(join(node.dataDirectory, 'groups'), /\.seg$/);
    const before = Object.keys(dataIn(node.dataDirectory));
    node.start();
    await expectRepaired(node);
    const kept = readdirSync(join(node.dataDirectory, 'damaged'), { recursive: true }).join(' ');
    for (const name of [...before, 'groups/log-']) expect(kept).toContain(name);
  });

  it('changes nothing while a majority is damaged, and names the command', async () => {
    showLogs();
    const damaged = nodes.slice(0, 2);
    await Promise.all(damaged.map((node) => node.stop()));
    for (const node of damaged) damage(node.dataDirectory, /\.seg$/);
    const files = () => damaged.map((node) => dataIn(node.dataDirectory));
    const before = files();
    for (const node of damaged) node.start();
    const advice = async () => (await health()).problems.map((problem) => problem.advice).join();
    await expect.poll(advice, PATIENTLY).toContain('bellwether recover');
    await Promise.all(damaged.map((node) => node.stop()));
    expect(files()).toEqual(before);
  });

  it('refuses a node of another history, and shows how to keep either history', async () => {
    showLogs();
    const [one, two, three] = nodes;
    await three.stop();
    for (const node of [one, two]) wipe(node);
    for (const node of [one, two]) node.start();
    for (const node of [one, two]) {
      await expect.poll(() => node.output, PATIENTLY).toContain('first election waits for node 3');
      expect(await node.mode()).toBeUndefined();
    }
    // Only if the volume of the third is missing too do they start a second history.
    const volume = `${three.dataDirectory}.unmounted`;
    renameSync(three.dataDirectory, volume);
    three.start();
    await cluster.waitUntilServing();
    await three.stop();
    await withClient(one.address, (client) => client.create('/new'));
    wipe(three);
    renameSync(volume, three.dataDirectory);
    three.start();
    const first = async () => (await health()).problems[0]?.what;
    const held = /nodes 1, 2 have history \w+ \(bootstrap\); node 3 has history \w+/;
    await expect.poll(first, PATIENTLY).toMatch(held);
    const advice = /nodes 1, 2, stop node 3.*node 3, stop all .*recover/;
    await expect.poll(health, PATIENTLY).toMatchObject({
      code: 1,
      problems: [{ code: 'twoHistories', advice: expect.stringMatching(advice) }],
    });
    for (const node of nodes) {
      await expect.poll(() => node.output, PATIENTLY).toContain('they refuse each other');
    }
    expect([three.isRunning, await three.mode()]).toEqual([true, undefined]);
    expect(await childrenAt(two.address)).toEqual(['new', 'zookeeper']);
    await three.stop();
    const { out } = await outcomeOf('inspect', three.dataDirectory, '--path', '/old');
    expect(out).toContain('/old');
  });
});
