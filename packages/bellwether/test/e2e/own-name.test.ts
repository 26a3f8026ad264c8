import { execFileSync } from 'node:child_process';
import { createRequire } from 'node:module';
import {
  BUILT_COMMAND,
  findFreePorts,
  NameServer,
  ServerProcess,
  titled,
  whyNoPosix,
} from '@bellwether/testbed';
import { expect, onTestFinished, test } from 'vitest';
import { askWord } from '../../src/remote/ask-word.ts';
import { scratchDirectory } from '../support/scratch.ts';

const HOST = '127.0.0.1';
const WAIT = { timeout: 15_000 };
const missing = whyNoPosix('signals');

/** Its label is too long for DNS, so the system resolver rejects it without a query. */
const UNKNOWN_NAME = `${'x'.repeat(64)}.test`;

/** One of two nodes, whose own name does not resolve. */
async function waitingNode(name: string, nameServers = '') {
  const [port = 0, health, ...peerPorts] = await findFreePorts(4);
  const settings = JSON.stringify({
    nodeId: 1,
    dataDir: 'data',
    allowPlaintext: true,
    peers: [name, HOST].map((host, at) => ({ id: at + 1, host, port: peerPorts[at] })),
    client: { address: HOST, port },
    health: { address: HOST, port: health },
  });
  const file = `${scratchDirectory({ 'node.yaml': settings })}/node.yaml`;
  const command = [process.execPath, BUILT_COMMAND, 'serve', file] as const;
  const node = new ServerProcess(command, { BELLWETHER_DNS: nameServers });
  onTestFinished(() => node.end('SIGKILL'));
  await node.waitForOutput(/event=waitingForName/);
  const probe = async (path: string) =>
    await (await fetch(`http://${HOST}:${health}${path}`)).text();
  return { node, probe, view: () => askWord({ host: HOST, port }, 'view', WAIT.timeout) };
}

test(
  'a server reports that it waits for its own name, and starts when it resolves',
  { timeout: 60_000 },
  async () => {
    const dns = await NameServer.start();
    onTestFinished(() => dns.close());
    dns.state = 'fails';
    const { node, probe, view } = await waitingNode('db1.test', dns.place);
    const text = 'the node is waiting for db1.test to resolve .*if the name is wrong.*';
    await expect.poll(() => probe('/ready'), WAIT).toMatch(new RegExp(`^no: ${text}`));
    expect(await probe('/live')).toMatch(/^yes/);
    await expect.poll(view, WAIT).toMatch(new RegExp(`^Starting: ${text}\nCode: unresolvedName`));
    dns.addresses.set('db1.test', [HOST]);
    dns.state = 'answers';
    await node.waitForOutput(/event=listening/);
    await expect.poll(() => probe('/ready'), WAIT).toBe('no: the node has no leader\n');
  },
);

test.skipIf(missing)(
  titled('a server waits for an unknown name until SIGTERM', missing),
  { timeout: 60_000 },
  async () => {
    const { node } = await waitingNode(UNKNOWN_NAME);
    expect(node.output).toContain('ENOTFOUND');
    await node.end('SIGTERM');
    expect(node.exitCode).toBe(0);
  },
);

test.skipIf(missing)(
  titled('a lookup that hangs does not delay the exit', missing),
  { timeout: 60_000 },
  async () => {
    const pipe = `${scratchDirectory()}/pipe`;
    execFileSync('mkfifo', [pipe]);
    const internal = createRequire(import.meta.url).resolve('@bellwether/cluster/internal');
    // The pipe blocks the only thread, on which the lookup then waits.
    const script = `
    import dns from 'node:dns';
    import fs from 'node:fs';
    const { exitPromptly } = await import(process.argv[1]);
    process.on('SIGTERM', () => {});
    fs.open(process.argv[2], () => {});
    dns.lookup('localhost', () => {});
    await exitPromptly();`;
    const command = [
      process.execPath,
      '--input-type=module',
      '-e',
      script,
      internal,
      pipe,
    ] as const;
    const child = new ServerProcess(command, { UV_THREADPOOL_SIZE: '1' });
    onTestFinished(() => child.end('SIGKILL'));
    await child.waitForEnd();
    expect(child.signalCode).toBe('SIGTERM');
  },
);
