/* The commands of docs/migrating/consolidate.md, on the data of real ZooKeeper ensembles. */
import { execFile } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { Client, digestAcl } from '@bellwether/client';
import { Ensemble, findFreePortBlock, titled } from '@bellwether/testbed';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { digestId } from '../../src/zookeeper/connections/digest-scheme.ts';
import { ROOT } from '../docs/blocks.ts';
import { ApacheServer, findReleases } from '../moving/apache-server.ts';
import { outcomeOf } from '../support/outcome.ts';
import { TestCluster } from './cluster-fixture.ts';
import { RawClient } from './raw-client.ts';

const release = findReleases().at(-1);
const MAIN = 'org.apache.zookeeper.server.quorum.QuorumPeerMain';
const SUPER = 'root:secret';
const OFFLINE = ['main', 'kafka', 'solr'];
const NAMES = [...OFFLINE, 'hbase'];
const TIMEOUT_MS = 600_000;

interface Former {
  readonly tree: Readonly<Record<string, unknown>>;
  readonly session: RawClient['session'];
  /** The sequential znodes that were created so far. */
  jobs: number;
}

let root: string;
let cluster: TestCluster;
const formers = new Map<string, Former>();
const offsets = new Map([['main', 0]]);

/** Each ensemble has its own user. */
async function using<T>(
  address: string,
  user: string,
  work: (client: Client) => Promise<T>,
): Promise<T> {
  const client = await Client.connect(address, {
    auth: [{ scheme: 'digest', auth: `${user}:word` }],
  });
  try {
    await client.sync();
    return await work(client);
  } finally {
    await client.close();
  }
}

async function treeOf(client: Client, path = '/app'): Promise<Record<string, unknown>> {
  const { data, stat } = await client.getData(path);
  const { acls } = await client.getAcl(path);
  const tree = { [path]: { data: Buffer.from(data ?? []).toString(), stat, acls } };
  for (const name of (await client.getChildren(path)).children) {
    Object.assign(tree, await treeOf(client, `${path}/${name}`));
  }
  return tree;
}

const addJob = async (client: Client): Promise<string> =>
  (await client.create('/queue/job-', '', { sequential: true })).path;

/** All ensembles use the same paths. Deleted jobs leave a counter that no child reveals. */
async function fill(address: string, name: string, jobs: number): Promise<Former> {
  const tree = await using(address, name, async (client) => {
    for (const path of ['/app', '/queue']) await client.create(path, name);
    await client.create('/app/private', 'first', { acls: [digestAcl(name, 'word')] });
    await client.setData('/app/private', `the secret of ${name}`);
    for (let job = 0; job < jobs; job++) await client.delete(await addJob(client));
    return await treeOf(client);
  });
  const holder = await RawClient.connect(address);
  await holder.sync();
  holder.drop();
  return { tree, session: holder.session, jobs };
}

/** Leaves the data directories of three killed servers in NAME/1 to NAME/3. */
async function runEnsemble(name: string, jobs: number): Promise<void> {
  const directories: string[] = [];
  const ensemble = await Ensemble.start({
    count: 3,
    prepare: (directory) => void directories.push(directory),
    command: (file) => [
      'java',
      '-Xmx128m',
      '-XX:TieredStopAtLevel=1',
      '-cp',
      release!.classpath,
      MAIN,
      file,
    ],
    config: ({ dataDirectory, clientPort }, all) => [
      'tickTime=2000\ninitLimit=30\nsyncLimit=15\nadmin.enableServer=false',
      'snapCount=20\npreAllocSize=64\nminSessionTimeout=600000\nmaxSessionTimeout=600000',
      `dataDir=${dataDirectory}\nclientPortAddress=127.0.0.1\nclientPort=${clientPort}`,
      ...all.map((it) => `server.${it.id}=127.0.0.1:${it.peerPort}:${it.electionPort}`),
    ],
  });
  try {
    formers.set(name, await fill((await ensemble.leader()).address, name, jobs));
    await Promise.all(ensemble.servers.map((server) => server.kill()));
    directories.forEach((from, at) =>
      cpSync(from, join(root, name, `${at + 1}`), { recursive: true }),
    );
  } finally {
    await ensemble.stop();
  }
}

/** Runs the commands of one section with the installed package, on this cluster's ports. */
async function follow(heading: string): Promise<string> {
  const page = readFileSync(join(ROOT, 'docs/migrating/consolidate.md'), 'utf8');
  const section = page.split(/^## /m).find((text) => text.startsWith(heading))!;
  const { address, clientPort } = cluster.nodes[0]!;
  const [program, ...first] = cluster.deployment.bellwether;
  let output = '';
  for (const [, line = ''] of section.matchAll(/^ +bellwether (.*)$/gm)) {
    const offset = offsets.get(NAMES.find((name) => line.includes(name))!)!;
    const args = line
      .replace(/--port-offset \d+/, `--port-offset ${offset}`)
      .replace(/--port \d+/, `--port ${clientPort + offset}`)
      .replace('db1:2181', address)
      .split(' ');
    output += (await promisify(execFile)(program, [...first, ...args], { cwd: root })).stdout;
  }
  return output;
}

const addressesOf = (name: string): readonly string[] =>
  cluster.nodes.map(({ address, clientPort }) =>
    address.replace(/\d+$/, `${clientPort + offsets.get(name)!}`),
  );

async function expectServed(name: string): Promise<void> {
  const former = formers.get(name)!;
  for (const address of addressesOf(name)) {
    await using(address, name, async (client) => {
      expect(await treeOf(client)).toEqual(former.tree);
      expect(await addJob(client)).toBe(`/queue/job-${`${former.jobs++}`.padStart(10, '0')}`);
      const { stat } = await client.getData('/queue');
      expect(stat.pzxid).toBeGreaterThanOrEqual(2 * 2 ** 32);
    });
  }
  const stranger = NAMES.find((other) => other !== name)!;
  const read = using(addressesOf(name)[0]!, stranger, (client) => client.getData('/app/private'));
  await expect(read).rejects.toMatchObject({ code: 'noAuth' });
}

const missing = release === undefined ? 'no ZooKeeper: apt-get install zookeeper' : undefined;
const title = titled('consolidated ensembles', missing);

describe.skipIf(missing)(title, { timeout: TIMEOUT_MS }, () => {
  beforeAll(async () => {
    root = mkdtempSync(join(tmpdir(), 'bellwether-consolidation-'));
    for (const [at, name] of NAMES.entries()) await runEnsemble(name, 20 + at);
    const config = [
      `DigestAuthenticationProvider.superDigest=${digestId(SUPER, 'SHA1')}`,
      'maxSessionTimeout=600000',
    ];
    cluster = await TestCluster.start({ config });
    const [first, , last] = cluster.nodes.map(({ clientPort }) => clientPort) as [
      number,
      number,
      number,
    ];
    for (const name of NAMES.slice(1)) {
      offsets.set(name, (await findFreePortBlock(last - first + 1)) - first);
    }
  }, TIMEOUT_MS);

  afterAll(async () => {
    await cluster?.destroy();
    rmSync(root, { recursive: true, force: true });
  });

  it('start a new cluster with their trees, ACLs and sequence counters', async () => {
    await cluster.killAll();
    expect(await follow('Into a new cluster')).toMatch(/^group +kafka$/m);
    for (const { dataDirectory } of cluster.nodes) {
      rmSync(dataDirectory, { recursive: true });
      cpSync(join(root, 'new'), dataDirectory, { recursive: true });
    }
    await cluster.startAll();
    for (const name of OFFLINE) await expectServed(name);
  });

  it('keep their sessions, each in its own group', async () => {
    for (const name of OFFLINE) {
      const { session } = formers.get(name)!;
      const again = await RawClient.connect(addressesOf(name)[1]!, {
        ...session,
        lastZxidSeen: 2 ** 32,
      });
      expect(again.session.wideSessionId).toBe(session.wideSessionId);
      again.drop();
    }
    const foreign = { ...formers.get('kafka')!.session, lastZxidSeen: 0 };
    await expect(RawClient.connect(addressesOf('solr')[0]!, foreign)).rejects.toThrow('refused');
  });

  it('are joined by another while the cluster runs', async () => {
    expect(await follow('Into a running cluster')).toContain('serves the imported tree');
    await expectServed('hbase');
  });

  it('are not overwritten by a second import', async () => {
    const flags = ['--group=kafka', `--server=${cluster.connectString}`, `--auth=${SUPER}`];
    const { code, err } = await outcomeOf('import', join(root, 'solr/1'), ...flags);
    expect({ code, err }).toEqual({ code: 1, err: expect.stringContaining('kafka is not empty') });
    await expectServed('kafka');
  });

  it('survive kill -9 of all nodes', async () => {
    await cluster.killAll();
    await cluster.startAll();
    for (const name of NAMES) await expectServed(name);
  });

  it('can move back to ZooKeeper', async () => {
    const directory = join(root, 'back');
    const flags = [`--server=${addressesOf('kafka')[0]}`, `--auth=${SUPER}`];
    expect(await outcomeOf('backup', `${directory}/version-2/`, ...flags)).toMatchObject({
      code: 0,
    });
    const apache = await ApacheServer.start(release!, directory);
    try {
      const tree = await using(`127.0.0.1:${apache.port}`, 'kafka', treeOf);
      expect(tree).toEqual(formers.get('kafka')!.tree);
    } finally {
      await apache.end();
    }
  });
});
