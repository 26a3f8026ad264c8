import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  findFreePortBlock,
  findFreePorts,
  NameServer,
  ServerProcess,
  signalNode,
} from '@bellwether/testbed';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { output, ROOT } from './manifests.ts';
import { PROGRAMS } from './programs.ts';
import { EmptyProject } from './project.ts';

/** Versions of the npm package `node`; NODE_VERSIONS=22.12,25 tries others. */
const VERSIONS = (process.env['NODE_VERSIONS'] ?? '22,24,latest').split(',');
const IDS = [1, 2, 3];
const SOON = { timeout: 60_000, interval: 200 };

/** Creates a sequential znode under a lock, over TLS; prints the number of such znodes. */
const WRITER = `
const { readFileSync } = require('node:fs');
const { Client } = require('bellwether/client');
const { Lock } = require('bellwether/recipes');

async function main() {
  const own = readFileSync('certs/client-app.pem');
  const tls = { ca: readFileSync('certs/ca.pem'), key: own, cert: own };
  const client = await Client.connect(process.argv[2], { tls });
  await new Lock(client, '/lock').use(() => client.create('/write-' + process.pid, ''));
  const { children } = await client.getChildren('/');
  console.log(children.filter((name) => name.startsWith('write-')).length);
  await client.close();
}
main();
`;

/** The fakes come first, so the library has to find the real timers in the internals of Node.js. */
const UNDER_FAKES = `
require('node:test').mock.timers.enable();
const { Client } = require('bellwether/client');

Client.connect(process.argv[2], { connectTimeoutMs: 20 }).catch(({ code }) => {
  console.log(code);
  require('./embedded.cjs');
});
`;

/** TLS with a pre-shared key depends on the version of OpenSSL. */
const REPLICAS = `
const { joinCluster } = require('bellwether');

const ports = process.argv.slice(2).map(Number);
const discovery = ports.map((port) => '127.0.0.1:' + port);
const join = (port) => joinCluster({ discovery, port, secret: 'the secret of this test' });
Promise.all(ports.map(join)).then(async ([one, two]) => {
  await one.map('flags').set('beta', true);
  console.log(await two.map('flags').read('beta'));
  await Promise.all([one.close(), two.close()]);
});
`;

const project = new EmptyProject();
const runtimes = new Map(VERSIONS.map((version) => [version, new EmptyProject()]));
const COMMAND = join(project.directory, 'node_modules', 'bellwether', 'bin', 'bellwether.cjs');
let names: NameServer;

beforeAll(async () => {
  names = await NameServer.start();
  for (const id of IDS) names.addresses.set(`db${id}.test`, ['127.0.0.1']);
  project.copyInstalled('all');
  await Promise.all([...runtimes].map(([version, runtime]) => runtime.install(`node@${version}`)));
  for (const [name, program] of Object.entries(PROGRAMS)) project.write(name, program);
  project.write('writer.cjs', WRITER);
  project.write('replicas.cjs', REPLICAS);
  project.write('under-fakes.cjs', UNDER_FAKES);
  project.write('sqlite.mjs', readFileSync(new URL('sqlite-replica.mjs', import.meta.url), 'utf8'));
}, 360_000);

afterAll(() => {
  names.close();
  for (const each of [project, ...runtimes.values()]) each.remove();
});

/** Three nodes with host names, TLS and a named group. */
async function layOutCluster(name: string) {
  const ports = await findFreePorts(3 * IDS.length);
  const portOf = (id: number, kind: number): number => ports[kind * IDS.length + id - 1]!;
  const peers = IDS.map((id) => {
    return { id, host: `db${id}.test`, port: portOf(id, 0), clientPort: portOf(id, 1) };
  });
  for (const { id, host, clientPort } of peers) {
    const tls = {
      key: `certs/node-${host}.pem`,
      ca: 'certs/ca.pem',
      clients: { port: clientPort },
    };
    const groups = id === 1 ? [{ name: 'named', port: portOf(id, 2), nodes: [1] }] : [];
    const settings = { nodeId: id, dataDir: `${name}-${id}`, peers, tls, groups };
    project.write(`${name}-${id}.yaml`, JSON.stringify(settings));
  }
  return {
    servers: peers.map(({ host, clientPort }) => `${host}:${clientPort}`).join(','),
    group: `db1.test:${portOf(1, 2)}`,
    fileOf: (id: number): string => join(project.directory, `${name}-${id}.yaml`),
  };
}

const nodeOf = (version: string): string =>
  join(runtimes.get(version)!.directory, 'node_modules', 'node', 'bin', 'node');

describe.each(VERSIONS)('on Node.js %s', (version) => {
  const node = nodeOf(version);
  const run = (...args: readonly string[]): Promise<string> =>
    output(node, args, project.directory, { BELLWETHER_DNS: names.place });

  function serve(file: string): ServerProcess {
    const server = new ServerProcess([node, COMMAND, 'serve', file], {
      BELLWETHER_DNS: names.place,
    });
    onTestFinished(async ({ task }) => {
      await server.end('SIGTERM');
      if (task.result?.state === 'fail') console.error(server.output);
    });
    return server;
  }

  it('is that version', async () => {
    const own = await run('--version');
    console.log(`node@${version} is ${own.trim()}`);
    expect(own).toMatch(version === 'latest' ? /^v(2[5-9]|[3-9]\d)\./ : `v${version}.`);
  });

  it('a cluster starts with TLS, survives its leader, and takes it back', async () => {
    const hosts = IDS.map((id) => `db${id}.test`);
    await run(COMMAND, 'certificates', '--out=certs', '--node', ...hosts, '--client=app');
    const { servers, group, fileOf } = await layOutCluster(`node-${version}`);
    const nodes = IDS.map((id) => serve(fileOf(id)));
    const asClient = [`--server=${servers}`, '--ca=certs/ca.pem', '--cert=certs/client-app.pem'];
    const health = (): Promise<string> => run(COMMAND, 'health', '--json', ...asClient);
    await nodes[0]!.waitForOutput(/event=groupOpened/);
    await expect.poll(health, SOON).toContain('"well"');
    expect(await run('writer.cjs', servers)).toBe('1\n');
    await expect(run(COMMAND, 'status', ...asClient.slice(0, 2))).rejects.toThrow('--cert FILE');

    const leader = (JSON.parse(await health()) as { leader: { node: number } }).leader.node;
    signalNode(nodes[leader - 1]!.pid!, 'SIGKILL');
    await nodes[leader - 1]!.waitForEnd();
    expect(await run('writer.cjs', servers)).toBe('2\n');
    nodes.push(serve(fileOf(leader)));
    await expect.poll(health, SOON).toContain('"well"');
    expect(await run('writer.cjs', group)).toBe('1\n');
    // Such as the deprecation warnings of a newer Node.js.
    expect(nodes.map((each) => each.output).join('')).not.toMatch(/\(node:\d+\)/);
  });

  it('replicas with a secret share a map', async () => {
    const first = await findFreePortBlock(4);
    expect(await run('replicas.cjs', String(first), String(first + 2))).toBe('true\n');
  });

  it('timeouts and proposals work under fake timers', async () => {
    const [closed] = await findFreePorts(1);
    expect(await run('under-fakes.cjs', `127.0.0.1:${closed}`)).toBe('cannotConnect\n42 42\n');
  });

  it.each(['mjs', 'cjs'])('a program (.%s) embeds a node, and runs the simulator', async (kind) => {
    expect(await run(`embedded.${kind}`)).toBe('42 42\n');
    expect(await run(`simulation.${kind}`)).toBe('2\n');
  });
});

describe('replicated SQLite', () => {
  const isNode20 = process.versions.node.startsWith('20.');
  let calls = 0;

  function startReplica(node: string, options: object, env: NodeJS.ProcessEnv = {}) {
    const program = join(project.directory, 'sqlite.mjs');
    const replica = new ServerProcess([node, program, JSON.stringify(options)], env);
    onTestFinished(() => replica.end('SIGKILL'));
    return replica;
  }

  async function ask(replica: ServerProcess, command: string): Promise<string> {
    const n = ++calls;
    replica.writeLine(`${n} ${command}`);
    return (await replica.waitForOutput(new RegExp(`answer ${n}: (.*)\\n`)))[1]!;
  }

  it.runIf(isNode20)('names the driver to install on Node.js 20', async () => {
    const replica = startReplica(process.execPath, { dataDir: join(project.directory, 'none') });
    await replica.waitForEnd();
    expect(replica.output).toMatch(/npm install better-sqlite3@12[^]*DRIVER_MISSING/);
  });

  it('has the same contents on all versions of Node.js, drivers and time zones', async () => {
    const nodes = [process.execPath, ...VERSIONS.map(nodeOf)];
    const ports = await findFreePorts(nodes.length);
    const peers = ports.map((port, at) => ({ id: at + 1, host: '127.0.0.1', port }));
    // Only the first replica can find better-sqlite3.
    const own = { NODE_PATH: join(ROOT, 'node_modules'), TZ: 'Asia/Kolkata' };
    const replicas = peers.map(({ id }, at) => {
      const dataDir = join(project.directory, `sqlite-${id}`);
      return startReplica(nodes[at]!, { id, peers, dataDir }, at === 0 ? own : {});
    });
    const opened = await Promise.all(replicas.map((it) => it.waitForOutput(/opened with (.*)\n/)));
    const [ownDriver, ...drivers] = opened.map(([, driver]) => driver);
    expect(drivers).toEqual(VERSIONS.map(() => 'node:sqlite'));
    if (isNode20) expect(ownDriver).toBe('better-sqlite3');

    // Without writes, only a comparison of the replicas advances the index. Its results have been
    // exchanged by the time of the next one.
    for (let round = 0; round < 2; round++) {
      for (const replica of replicas) {
        expect(await ask(replica, 'write')).toBe('SQLITE_CONSTRAINT_UNIQUE');
      }
      const index = async (): Promise<number> => Number(await ask(replicas.at(-1)!, 'index'));
      const written = await index();
      await expect.poll(index, SOON).toBeGreaterThan(written);
    }
    const dumps = await Promise.all(replicas.map((replica) => ask(replica, 'dump')));
    expect((JSON.parse(dumps[0]!) as unknown[][])[1]).toHaveLength(10 * replicas.length);
    expect(new Set(dumps).size).toBe(1);
    expect(replicas.map((replica) => replica.output).join('')).not.toMatch(/diverged|repair/);
  });
});
