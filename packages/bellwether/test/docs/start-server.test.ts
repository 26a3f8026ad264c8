import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { titled, whyNoCertificates } from '@bellwether/testbed';
import { expect, it, onTestFinished } from 'vitest';
import { digestId } from '../../src/zookeeper/connections/digest-scheme.ts';
import { freePort, READY, startDev, type DevProcess } from '../e2e/dev-process.ts';
import { titleOf, zkCli } from '../interop/requirements.ts';
import { scratchDirectory } from '../support/scratch.ts';
import { blockOf } from './blocks.ts';
import { installBellwether } from './installation.ts';

const PAGE = 'docs/start/server.md';
const PRODUCTION_PAGE = 'docs/operating/server-production.md';
const IMPORT_PAGE = 'docs/migrating/import.md';
const CLI = 'node_modules/bellwether/dist/cli.js';
/** Well above the session timeout of 10 s. */
const WAIT = { timeout: 30_000 };

interface Worker {
  readonly child: ChildProcess;
  readonly output: () => string;
}

/** The reader's folder, with the page's cluster on free ports. */
interface Trial {
  readonly directory: string;
  readonly dev: DevProcess;
  /** Runs commands of the page, and resolves with their output. */
  readonly shell: (commands: string) => Promise<string>;
}

async function startTrial(): Promise<Trial> {
  const port = await freePort();
  const withOurPorts = (code: string): string =>
    code.replaceAll(/(?<=:)218\d/g, (shown) => String(port + Number(shown) - 2181));
  const directory = scratchDirectory({
    'package.json': '{ "type": "module" }',
    'worker.js': withOurPorts(blockOf(PAGE, '// worker.js')),
  });
  installBellwether(directory);
  const flags = blockOf(PAGE, 'npx bellwether dev').trim().split(' ').slice(3);
  const dev = startDev(join(directory, '.bellwether'), port, ...flags);
  await dev.until(READY);
  const env = { ...process.env, BELLWETHER_SERVER: `127.0.0.1:${port}` };
  const shell = async (commands: string): Promise<string> => {
    const ours = withOurPorts(commands).replaceAll('npx bellwether', `node ${CLI}`);
    return (await promisify(execFile)('sh', ['-ec', ours], { cwd: directory, env })).stdout;
  };
  return { directory, dev, shell };
}

/** Runs a line `node PROGRAM ...` of the page. */
function startWorker(line: string, directory: string): Worker {
  const child = spawn(process.execPath, line.split(' ').slice(1), { cwd: directory });
  onTestFinished(() => void child.kill('SIGKILL'));
  let output = '';
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding('utf8').on('data', (text: string) => (output += text));
  }
  return { child, output: () => output };
}

const writesOf = (worker: Worker): number => worker.output().split(' wrote version ').length - 1;
const tokenOf = (worker: Worker): number => Number(/with token (\d+)/.exec(worker.output())?.[1]);

it(`the lock of ${PAGE} survives the leader, and moves when its holder dies`, async () => {
  const { directory, dev, shell } = await startTrial();
  const awaitLeader = async (): Promise<string> => {
    let report = '';
    const health = async (): Promise<string> =>
      (report = await shell(blockOf(PAGE, 'npx bellwether health')).catch(String));
    await expect.poll(health, WAIT).toMatch(/^healthy: .*\n3 of 3 voters up/);
    return /node (\d) is the leader/.exec(report)![1]!;
  };
  const leader = await awaitLeader();
  expect(await shell(blockOf(PAGE, 'npx bellwether create'))).toBe('/greeting\nhello');

  const [first = '', second = ''] = blockOf(PAGE, 'node worker.js').split('\n');
  const alice = startWorker(first, directory);
  await expect.poll(alice.output, WAIT).toContain('alice wrote version 1\n');
  const bob = startWorker(second, directory);
  await expect.poll(bob.output, WAIT).toContain('bob is waiting');

  await shell(blockOf(PAGE, 'LEADER=').replace(/^LEADER=\d/, `LEADER=${leader}`));
  await dev.until(new RegExp(`node ${leader} \\(pid \\d+\\) was restarted`));
  const writes = writesOf(alice);
  await expect.poll(() => writesOf(alice), WAIT).toBeGreaterThan(writes + 1);
  expect(bob.output()).toBe('bob is waiting for the lock\n');

  alice.child.kill('SIGINT');
  expect(await awaitLeader()).not.toBe(leader);
  await expect.poll(bob.output, WAIT).toContain('bob wrote version');
  expect(tokenOf(bob)).toBeGreaterThan(tokenOf(alice));
}, 90_000);

it.skipIf(zkCli.missing !== undefined)(
  `the znode of ${PAGE} is read by ${titleOf(zkCli)}`,
  async () => {
    const { shell } = await startTrial();
    await shell(blockOf(PAGE, 'npx bellwether create'));
    const output = await shell(blockOf(PAGE, 'zkCli.sh').replace('zkCli.sh', zkCli.program));
    expect(output).toMatch(/^hello$/m);
  },
  60_000,
);

const noOpenssl = whyNoCertificates();

it.skipIf(noOpenssl !== undefined)(
  titled(`the configuration of ${PRODUCTION_PAGE} is valid with the keys of that page`, noOpenssl),
  async () => {
    const cwd = scratchDirectory({ 'certs/node.yaml': blockOf(PRODUCTION_PAGE, 'nodeId:') });
    installBellwether(cwd);
    const commands = [
      blockOf(PRODUCTION_PAGE, 'npx bellwether certificates'),
      'cp certs/node-db1.example.pem certs/node.pem',
      'npx bellwether serve certs/node.yaml --check',
    ].join('\n');
    const script = commands.replaceAll('npx bellwether', `node ${CLI}`);
    const { stdout, stderr } = await promisify(execFile)('sh', ['-ec', script], { cwd });
    expect(stdout).toContain('the configuration is fine: node 1 of 3 members');
    expect(stderr).toBe('');
  },
  30_000,
);

it.skipIf(noOpenssl !== undefined)(
  titled(`the super user of ${IMPORT_PAGE} has the password in its file`, noOpenssl),
  async () => {
    const cwd = scratchDirectory({});
    const script = blockOf(IMPORT_PAGE, '(umask 077; openssl');
    const { stdout } = await promisify(execFile)('sh', ['-ec', script], { cwd });
    const password = readFileSync(join(cwd, 'super-password'), 'utf8').trim();
    expect(stdout).toBe(
      `DigestAuthenticationProvider.superDigest=${digestId(`super:${password}`, 'SHA1')}\n`,
    );
  },
);
