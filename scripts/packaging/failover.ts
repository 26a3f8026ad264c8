/* Clusters of the installed package, with host names and TLS, through a killed leader and a restart. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  findFreePortBlock,
  findFreePorts,
  NameServer,
  ServerProcess,
  signalNode,
} from '@bellwether/testbed';
import type { TestContext } from 'vitest';
import { output } from './manifests.ts';
import type { EmptyProject } from './project.ts';

const IDS = [1, 2, 3];
const HOSTS = IDS.map((id) => `db${id}.test`);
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

/** Writes the programs and certificates that the functions below need. */
export async function prepareFailovers(
  project: EmptyProject,
  node = process.execPath,
): Promise<void> {
  project.write('writer.cjs', WRITER);
  project.write(
    'replica.mjs',
    readFileSync(new URL('discovered-node.mjs', import.meta.url), 'utf8'),
  );
  const args = ['certificates', '--out=certs', '--node', ...HOSTS, 'app.test', '--client=app'];
  await output(node, [project.command, ...args], project.directory);
}

/** A name server, and a way to start processes that use it. All end with the test. */
async function startSite({ onTestFinished }: TestContext) {
  const names = await NameServer.start();
  onTestFinished(() => names.close());
  const env = { BELLWETHER_DNS: names.place };
  function start(node: string, ...args: readonly string[]): ServerProcess {
    const started = new ServerProcess([node, ...args], env);
    onTestFinished(async ({ task }) => {
      await kill(started);
      if (task.result?.state === 'fail') console.error(started.output);
    });
    return started;
  }
  return { names, env, start };
}

async function kill(node: ServerProcess): Promise<void> {
  if (node.isRunning) signalNode(node.pid!, 'SIGKILL');
  await node.waitForEnd();
}

/** Three nodes with host names, TLS and a named group. */
async function layOutCluster(project: EmptyProject, name: string) {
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

/** @param node the path of Node.js */
export async function expectServersToSurvive(
  project: EmptyProject,
  context: TestContext,
  node = process.execPath,
): Promise<void> {
  const { expect, task } = context;
  const { names, env, start } = await startSite(context);
  for (const host of HOSTS) names.addresses.set(host, ['127.0.0.1']);
  const { servers, group, fileOf } = await layOutCluster(project, `server${task.id}`);
  const run = (...args: readonly string[]) => output(node, args, project.directory, env);
  const serve = (id: number) => start(node, project.command, 'serve', fileOf(id));
  const asClient = [`--server=${servers}`, '--ca=certs/ca.pem', '--cert=certs/client-app.pem'];
  const health = (): Promise<string> => run(project.command, 'health', '--json', ...asClient);

  const nodes = IDS.map(serve);
  await nodes[0]!.waitForOutput(/event=groupOpened/);
  await expect.poll(health, SOON).toContain('"well"');
  expect(await run('writer.cjs', servers)).toBe('1\n');
  await expect(run(project.command, 'status', ...asClient.slice(0, 2))).rejects.toThrow(
    '--cert FILE',
  );

  const leader = (JSON.parse(await health()) as { leader: { node: number } }).leader.node;
  await kill(nodes[leader - 1]!);
  expect(await run('writer.cjs', servers)).toBe('2\n');
  nodes.push(serve(leader));
  await expect.poll(health, SOON).toContain('"well"');
  expect(await run('writer.cjs', group)).toBe('1\n');

  await Promise.all(nodes.map(kill));
  const restarted = IDS.map(serve);
  await restarted[0]!.waitForOutput(/event=groupOpened/);
  expect(await run('writer.cjs', servers)).toBe('3\n');
  // Such as the deprecation warnings of a newer Node.js.
  expect([...nodes, ...restarted].map((each) => each.output).join('')).not.toMatch(/\(node:\d+\)/);
}

let questions = 0;

async function ask(replica: ServerProcess, question: string): Promise<unknown> {
  const n = ++questions;
  replica.writeLine(`${n} ${question}`);
  return JSON.parse((await replica.waitForOutput(new RegExp(`answer ${n}: (.*)\\n`)))[1]!);
}

/**
 * The replicas share one DNS name, and restart at other addresses. Only Linux has more than one
 * loopback address by default.
 *
 * @param kind a key of START in discovered-node.mjs
 */
export async function expectReplicasToSurvive(
  project: EmptyProject,
  context: TestContext,
  kind: string,
): Promise<void> {
  const { expect } = context;
  const { names, start } = await startSite(context);
  const port = await findFreePortBlock(2);
  async function startAt(hosts: readonly string[]): Promise<readonly ServerProcess[]> {
    names.addresses.set('app.test', [...hosts]);
    const replicas = hosts.map((host, at) => {
      const dataDir = join(project.directory, `${kind}-${at}`);
      const options = { kind, discovery: 'app.test', expectedReplicas: 3, host, port, dataDir };
      return start(
        process.execPath,
        join(project.directory, 'replica.mjs'),
        JSON.stringify(options),
      );
    });
    await Promise.all(replicas.map((replica) => replica.waitForOutput(/joined/)));
    return replicas;
  }

  const first = await startAt(['127.0.0.2', '127.0.0.3', '127.0.0.4']);
  expect([await ask(first[0]!, 'add 1'), await ask(first[2]!, 'add 2')]).toEqual([1, 3]);
  let leads: unknown[] = [];
  const askAll = async () => (leads = await Promise.all(first.map((it) => ask(it, 'isLeader'))));
  await expect.poll(askAll, SOON).toContain(true);
  await kill(first[leads.indexOf(true)]!);
  expect(await ask(first[leads.indexOf(false)]!, 'add 4')).toBe(7);
  await Promise.all(first.map(kill));

  const second = await startAt(['127.0.0.5', '127.0.0.6', '127.0.0.7']);
  expect(await ask(second[leads.indexOf(true)]!, 'add 8')).toBe(15);
}
