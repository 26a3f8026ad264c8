import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  findFreePortBlock,
  findFreePorts,
  installFromNpm,
  type NpmProject,
  ServerProcess,
} from '@bellwether/testbed';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { expectServersToSurvive, prepareFailovers } from './failover.ts';
import { output } from './manifests.ts';
import { PROGRAMS } from './programs.ts';
import { EmptyProject } from './project.ts';

/**
 * Versions of the npm package `node`: those on which released programs run, and the newest.
 * NODE_VERSIONS=22.12,25 tries others.
 */
const VERSIONS = (process.env['NODE_VERSIONS'] ?? '20,22,24,latest').split(',');
const WITH_SQLITE = VERSIONS.filter((version) => version !== '20');
const SOON = { timeout: 60_000, interval: 200 };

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
const join = (port) => joinCluster({ dataDir: ':memory:',  discovery, port, secret: 'the secret of this test' });
Promise.all(ports.map(join)).then(async ([one, two]) => {
  await one.map('flags').set('beta', true);
  console.log(await two.map('flags').read('beta'));
  await Promise.all([one.close(), two.close()]);
});
`;

const project = new EmptyProject();
const runtimes = new Map(VERSIONS.map((version) => [version, new EmptyProject()]));

beforeAll(async () => {
  await project.copyInstalled('all');
  await Promise.all([...runtimes].map(([version, runtime]) => runtime.install(`node@${version}`)));
  for (const [name, program] of Object.entries(PROGRAMS)) project.write(name, program);
  project.write('replicas.cjs', REPLICAS);
  project.write('under-fakes.cjs', UNDER_FAKES);
  project.write('sqlite.mjs', readFileSync(new URL('sqlite-replica.mjs', import.meta.url), 'utf8'));
}, 360_000);

afterAll(() => {
  for (const each of [project, ...runtimes.values()]) each.remove();
});

const nodeOf = (version: string): string =>
  join(runtimes.get(version)!.directory, 'node_modules', 'node', 'bin', 'node');

describe.each(VERSIONS)('on Node.js %s', (version) => {
  const node = nodeOf(version);
  const run = (...args: readonly string[]): Promise<string> =>
    output(node, args, project.directory);

  it('is that version', async () => {
    const own = await run('--version');
    console.log(`node@${version} is ${own.trim()}`);
    expect(own).toMatch(version === 'latest' ? /^v(2[6-9]|[3-9]\d)\./ : `v${version}.`);
  });

  it('three servers survive a killed leader and a restart', async (context) => {
    await prepareFailovers(project, node);
    await expectServersToSurvive(project, context, node);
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
  let node20: NpmProject;
  let calls = 0;

  beforeAll(async () => {
    const driver = { 'better-sqlite3': '12.11.1' };
    node20 = await installFromNpm('sqlite-driver', '20.20.2', driver, Object.keys(driver));
  }, 360_000);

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

  it('names the driver to install on Node.js 20', async () => {
    const replica = startReplica(node20.node, { dataDir: join(project.directory, 'none') });
    await replica.waitForEnd();
    expect(replica.output).toMatch(/npm install better-sqlite3@12[^]*DRIVER_MISSING/);
  });

  it('has the same contents on all versions of Node.js, drivers and time zones', async () => {
    const nodes = [node20.node, ...WITH_SQLITE.map(nodeOf)];
    const ports = await findFreePorts(nodes.length);
    const peers = ports.map((port, at) => ({ id: at + 1, host: '127.0.0.1', port }));
    // Only the first replica can find better-sqlite3.
    const own = { NODE_PATH: node20.modules, TZ: 'Asia/Kolkata' };
    const replicas = peers.map(({ id }, at) => {
      const dataDir = join(project.directory, `sqlite-${id}`);
      return startReplica(nodes[at]!, { id, peers, dataDir }, at === 0 ? own : {});
    });
    const opened = await Promise.all(replicas.map((it) => it.waitForOutput(/opened with (.*)\n/)));
    const drivers = opened.map(([, driver]) => driver);
    expect(drivers).toEqual(['better-sqlite3', ...WITH_SQLITE.map(() => 'node:sqlite')]);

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
