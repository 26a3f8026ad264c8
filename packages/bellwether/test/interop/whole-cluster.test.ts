/* One cluster with a group on all nodes and a group on one, through backups, restores and a recovery. */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync } from 'node:fs';
import { renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Client, digestAcl } from '@bellwether/client';
import { BUILT_COMMAND, findFreePortBlock } from '@bellwether/testbed';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import type { GroupReport } from '../../src/remote/reports/group-report.ts';
import { digestId } from '../../src/zookeeper/connections/digest-scheme.ts';
import { outcomeOf } from '../support/outcome.ts';
import { GROUP } from './cluster-config.ts';
import { TestCluster } from './cluster-fixture.ts';
import { SERVER } from './server-command.ts';
import type { TestNode } from './test-node.ts';

const ROOT_USER = 'root:secret';
const AUTH = `--auth=${ROOT_USER}`;
/** It lives on node 3 alone, and the commands ask node 1. */
const FAR = 'far';
const NAMES = [null, GROUP, FAR];

let cluster: TestCluster;
let scratch: string;
let nodes: readonly [TestNode, TestNode, TestNode];
let backup: string;
let listed: readonly GroupReport[];
const atFirst = (): string => `--server=${nodes[0].address}`;

async function succeed(...args: readonly string[]): Promise<string> {
  const { code, out, err } = await outcomeOf(...args);
  expect(code, `${args.join(' ')}\n${err}`).toBe(0);
  return out;
}

async function refusal(...args: readonly string[]): Promise<string> {
  const { code, err } = await outcomeOf(...args);
  expect(code, args.join(' ')).not.toBe(0);
  return err;
}

const groups = async (): Promise<GroupReport[]> =>
  JSON.parse((await outcomeOf('groups', 'list', '--json', atFirst())).out).groups;

/** A client of node 3, which has all groups. */
async function using<T>(name: string | null, work: (client: Client) => Promise<T>): Promise<T> {
  const [first, , third] = nodes;
  const atFirstNode = listed
    .find((group) => group.name === name)
    ?.servers.split(':')
    .at(-1);
  const port = Number(atFirstNode ?? first.clientPort) - first.clientPort + third.clientPort;
  const auth = [{ scheme: 'digest', auth: ROOT_USER }];
  const client = await Client.connect(third.address.replace(/\d+$/, String(port)), { auth });
  try {
    return await work(client);
  } finally {
    await client.close();
  }
}

const inEach = <T>(work: (client: Client) => Promise<T>): Promise<T[]> =>
  Promise.all(NAMES.map((name) => using(name, work)));

const mark = (text: string): Promise<number[]> =>
  inEach(async (client) => (await client.setData('/mark', text)).mzxid);

const marks = (): Promise<string[]> =>
  inEach(async (client) => {
    await client.sync();
    return Buffer.from((await client.getData('/mark')).data ?? []).toString();
  });

const filesOf = (directory: string): Record<string, string> =>
  Object.fromEntries(
    readdirSync(directory, { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile() && entry.name !== 'lock')
      .map(({ parentPath, name }) => join(parentPath, name))
      .map((path) => [path.slice(directory.length), readFileSync(path, 'latin1')]),
  );

async function startOn(...started: readonly TestNode[]): Promise<void> {
  for (const node of started) node.start();
  await cluster.waitUntilServing();
}

describe.skipIf(SERVER === 'zookeeper')('a whole cluster', { timeout: 120_000 }, () => {
  beforeAll(async () => {
    scratch = mkdtempSync(join(tmpdir(), 'bellwether-whole-'));
    backup = join(scratch, 'all.backup');
    const config = [`DigestAuthenticationProvider.superDigest=${digestId(ROOT_USER, 'SHA1')}`];
    cluster = await TestCluster.start({ config, without: ['slowFlushes'] });
    nodes = cluster.nodes as typeof nodes;
    const port = await findFreePortBlock(nodes[2].clientPort - nodes[0].clientPort + 1);
    await succeed('groups', 'add', FAR, '--nodes=3', `--port=${port}`, atFirst());
    listed = await groups();
    await inEach((client) => client.create('/mark', 'first'));
    await using(FAR, async (client) => {
      await client.create('/private', 'hers', { acls: [digestAcl('ann', 'hers')] });
      await client.create('/large', new Uint8Array(700_000).fill(7));
    });
  }, 120_000);
  beforeEach(({ onTestFailed }) => onTestFailed(() => console.error(cluster.logs())));
  afterAll(async () => {
    await cluster.destroy();
    rmSync(scratch, { recursive: true, force: true });
  });

  it("is backed up only by a caller who may read every group, and one tree's backup warns", async () => {
    expect(await refusal('backup', backup, '--all', atFirst())).toMatch(/group far: .* super user/);
    expect(readdirSync(scratch)).toEqual([]);
    const single = await outcomeOf('backup', join(scratch, 'one.snapshot'), atFirst());
    expect(single.code).toBe(0);
    expect(single.err).toContain(`warning: this file leaves out 2 groups (${GROUP}, far)`);
    const report = JSON.parse(await succeed('backup', backup, '--all', '--json', AUTH, atFirst()));
    expect(report.groups).toMatchObject([{ name: null }, { nodes: null }, { nodes: [3] }]);
    expect(await succeed('inspect', backup)).toMatch(
      /checksums match[^]*^far +0x\w+ +\d+ +\d+ +3 /m,
    );
  });

  it('has its backup refused when that is damaged or cut off', async () => {
    const bytes = readFileSync(backup);
    const broken = join(scratch, 'broken');
    writeFileSync(broken, bytes.subarray(0, -41));
    expect(await refusal('inspect', broken)).toContain('is cut off at offset');
    writeFileSync(broken, bytes.fill(1, 400_000, 400_001));
    expect(await refusal('restore', broken, '--yes', AUTH, atFirst())).toContain('is damaged at');
    expect(await refusal('restore', broken, '--to', join(scratch, 'no'))).toContain(
      'is damaged at',
    );
    expect(existsSync(join(scratch, 'no'))).toBe(false);
  });

  it('is restored while it runs, and gets a removed group back at its port', async () => {
    const zxids = await mark('second');
    expect(await refusal('restore', backup, '--yes', atFirst())).toMatch(
      /group far: .* super user/,
    );
    await succeed('restore', backup, '--yes', '--group', FAR, AUTH, atFirst());
    expect(await marks()).toEqual(['second', 'second', 'first']);
    await succeed('groups', 'remove', FAR, '--yes', AUTH, atFirst());
    const packed = execFileSync('gzip', ['-c', backup]);
    const args = ['restore', '-', '--yes', '--save', `${scratch}/`, AUTH, atFirst()];
    const said = execFileSync(process.execPath, [BUILT_COMMAND, ...args], { input: packed });
    expect(String(said)).toMatch(/^group far, to be added at port \d+ on nodes 3$/m);
    expect(await marks()).toEqual(['first', 'first', 'first']);
    expect((await groups()).map(({ servers }) => servers)).toEqual(listed.map((it) => it.servers));
    (await mark('third')).forEach((zxid, at) => expect(zxid).toBeGreaterThan(zxids[at]!));
  });

  it('is recovered from one node, whose files stay as they are', async () => {
    const [one, two, three] = nodes;
    expect(await refusal('recover', three.dataDirectory, '--check')).toContain('stop that node');
    const zxids = await mark('last');
    await cluster.killAll();

    const lacking = await succeed('recover', one.dataDirectory, two.dataDirectory, '--check');
    expect(lacking).toMatch(/^\(default\) .* 2 of 3 +all kept/m);
    expect(lacking).toMatch(/^far .* ALL LOST/m);
    const originals = filesOf(three.dataDirectory);
    const args = ['recover', three.dataDirectory, '--in-place', '--to', one.dataDirectory];
    expect(await refusal(...args, '--yes')).toContain('is not empty');
    rmSync(one.dataDirectory, { recursive: true });
    expect(await refusal(...args)).toContain('add --yes');
    const report = JSON.parse(await succeed(...args, '--yes', '--json'));
    expect(report.groups.map((it: { isComplete: boolean }) => it.isComplete)).toEqual([
      false,
      false,
      true,
    ]);
    expect(filesOf(report.originals[0])).toEqual(originals);
    const mixed = await refusal('recover', one.dataDirectory, two.dataDirectory, '--check');
    expect(mixed).toContain('2 histories');

    await startOn(one, three);
    expect(await marks()).toEqual(['last', 'last', 'last']);
    (await mark('recovered')).forEach((zxid, at) => expect(zxid).toBeGreaterThan(zxids[at]!));
  });

  it('is backed up from stopped nodes into a pipe, and restored into new ones', async () => {
    await cluster.killAll();
    const from = [nodes[0].dataDirectory, nodes[2].dataDirectory];
    const run = (input: Buffer | undefined, ...args: readonly string[]): Buffer =>
      execFileSync(process.execPath, [BUILT_COMMAND, ...args], { input, stdio: 'pipe' });
    const piped = run(undefined, 'backup', '-', '--all', '--from', ...from);
    for (const { id, dataDirectory } of nodes) {
      mkdirSync(join(dataDirectory, '..', 'old'));
      renameSync(dataDirectory, join(dataDirectory, '..', 'old', String(id)));
      run(piped, 'restore', '-', '--to', dataDirectory);
    }
    await startOn(...nodes);
    expect(await marks()).toEqual(['recovered', 'recovered', 'recovered']);
    await mark('restored');
    await cluster.killAll();
    await startOn(...nodes);
    expect(await marks()).toEqual(['restored', 'restored', 'restored']);
    expect((await groups()).map((group) => group.nodes)).toEqual([[1, 2, 3], [3]]);
    expect((await using(FAR, (client) => client.getData('/large'))).data).toHaveLength(700_000);
  });
});
