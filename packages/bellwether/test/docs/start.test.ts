import { execFileSync, spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { findFreePortBlock } from '@bellwether/testbed';
import { expect, it, onTestFinished } from 'vitest';
import { freePort, READY, startDev } from '../e2e/dev-process.ts';
import { scratchDirectory } from '../support/scratch.ts';
import { blockOf } from './blocks.ts';
import { installBellwether } from './installation.ts';

const PAGE = 'docs/start.md';
const CLI = 'node_modules/bellwether/dist/cli.js';
/** Well above the session timeout of 10 s. */
const WAIT = { timeout: 30_000 };

interface Worker {
  readonly child: ChildProcess;
  readonly output: () => string;
}

/** Runs a line `node PROGRAM ...` of the page. */
function startWorker(line: string, directory: string, env = process.env): Worker {
  const child = spawn(process.execPath, line.split(' ').slice(1), { cwd: directory, env });
  onTestFinished(() => void child.kill('SIGKILL'));
  let output = '';
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding('utf8').on('data', (text: string) => (output += text));
  }
  return { child, output: () => output };
}

const writesOf = (worker: Worker): number => worker.output().split(' wrote version ').length - 1;
const tokenOf = (worker: Worker): number => Number(/with token (\d+)/.exec(worker.output())?.[1]);

const countsOf = (worker: Worker): number[] =>
  (worker.output().match(/(?<=counted )\d+/g) ?? []).map(Number);

it(`the job of ${PAGE} continues after a crash of the leader`, async () => {
  const directory = scratchDirectory({
    'package.json': '{ "type": "module" }',
    'app.js': blockOf(PAGE, '// app.js'),
  });
  installBellwether(directory);
  const env = { ...process.env, BELLWETHER_PORT: String(await findFreePortBlock(64)) };
  const replicas = [1, 2, 3].map(() => startWorker('node app.js', directory, env));
  for (const { output } of replicas) await expect.poll(output, WAIT).toContain('has joined');
  const counts = (): number[] => replicas.flatMap(countsOf);
  const next = counts().length + 1;
  await expect.poll(counts, WAIT).toContain(next);

  const command = blockOf(PAGE, 'BELLWETHER_DISCOVERY=').replace('npx bellwether', `node ${CLI}`);
  let report = '';
  const health = (): string =>
    (report = spawnSync('sh', ['-c', command], { cwd: directory, env, encoding: 'utf8' }).stdout);
  await expect.poll(health, WAIT).toMatch(/^healthy: .*\n3 of 3 voters up/);
  const leader = replicas.find(({ child }) => report.includes(`replica pid-${child.pid} leads`))!;
  leader.child.kill('SIGKILL');
  await once(leader.child, 'close');
  const last = Math.max(...counts());
  await expect.poll(() => Math.max(...counts()), WAIT).toBeGreaterThan(last + 1);
  await expect.poll(health, WAIT).toMatch(new RegExp(`pid-(?!${leader.child.pid})\\d+ leads`));
  expect(new Set(counts()).size).toBe(counts().length);
}, 90_000);

it(`the lock of ${PAGE} survives the leader, and moves when its holder dies`, async () => {
  const port = await freePort();
  const program = blockOf(PAGE, '// worker.js').replaceAll(/(?<=:)218\d/g, (shown) =>
    String(port + Number(shown) - 2181),
  );
  const directory = scratchDirectory({
    'package.json': '{ "type": "module" }',
    'worker.js': program,
  });
  installBellwether(directory);
  const dev = startDev(join(directory, '.bellwether'), port, '--restart');
  const [, leader] = await dev.until(READY);

  const [first = '', second = ''] = blockOf(PAGE, 'node worker.js').split('\n');
  const alice = startWorker(first, directory);
  await expect.poll(alice.output, WAIT).toContain('alice wrote version 1\n');
  const bob = startWorker(second, directory);
  await expect.poll(bob.output, WAIT).toContain('bob is waiting');

  const kill = blockOf(PAGE, 'LEADER=').replace(/^LEADER=\d/, `LEADER=${leader}`);
  execFileSync('sh', ['-ec', kill], { cwd: directory });
  await dev.until(new RegExp(`node ${leader} \\(pid \\d+\\) was restarted`));
  const writes = writesOf(alice);
  await expect.poll(() => writesOf(alice), WAIT).toBeGreaterThan(writes + 1);
  expect(bob.output()).toBe('bob is waiting for the lock\n');

  alice.child.kill('SIGINT');
  await expect.poll(bob.output, WAIT).toContain('bob wrote version');
  expect(tokenOf(bob)).toBeGreaterThan(tokenOf(alice));
}, 90_000);
