import { spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { findFreePortBlock, killNode } from '@bellwether/testbed';
import { expect, it, onTestFinished } from 'vitest';
import { scratchDirectory } from '../support/scratch.ts';
import { blockOf } from './blocks.ts';
import { installBellwether } from './installation.ts';

const PAGE = 'docs/start/application.md';
const BACKUPS = 'docs/operating/app-backups.md';
const CLI = 'node node_modules/bellwether/dist/cli.js';
const WAIT = { timeout: 30_000 };

interface Replica {
  readonly child: ChildProcess;
  readonly ended: Promise<unknown>;
  readonly output: () => string;
}

/** The reader's folder. Each command runs in a terminal that has the page's variables. */
async function openFolder() {
  const cwd = scratchDirectory({
    'package.json': '{ "type": "module" }',
    'app.js': blockOf(PAGE, '// app.js'),
  });
  installBellwether(cwd);
  const env = { ...process.env, BELLWETHER_PORT: String(await findFreePortBlock(64)) };
  const inTerminal = (command: string): string[] => [
    '-ec',
    blockOf(PAGE, 'export ') + command.replaceAll('npx bellwether', CLI),
  ];
  const run = (command: string) =>
    spawnSync('sh', inTerminal(command), { cwd, env, encoding: 'utf8' });
  const start = (): Replica => {
    const child = spawn('sh', inTerminal(`exec ${blockOf(PAGE, 'node app.js')}`), { cwd, env });
    onTestFinished(() => killNode(child));
    let output = '';
    for (const stream of [child.stdout, child.stderr]) {
      stream.setEncoding('utf8').on('data', (text: string) => (output += text));
    }
    return { child, ended: once(child, 'close'), output: () => output };
  };
  return { run, start };
}

const countsOf = (replicas: readonly Replica[]): number[] =>
  replicas.flatMap(({ output }) => output().match(/(?<=counted )\d+/g) ?? []).map(Number);

/** The report that the page shows, with any process as the leader. */
const shown = (begin: string): RegExp =>
  new RegExp(`^${blockOf(PAGE, begin).replace(/pid-\d+/, 'pid-\\d+')}`);

it(`the count of ${PAGE} survives its kills, and returns with its backup`, async () => {
  const { run, start } = await openFolder();
  const all = [start(), start(), start()];
  const running = (): Replica[] =>
    all.filter(({ child }) => (child.signalCode ?? child.exitCode) === null);
  const highest = (): number => Math.max(0, ...countsOf(all));
  const countGoesOn = (): Promise<void> => {
    const last = highest();
    return expect.poll(highest, WAIT).toBeGreaterThan(last);
  };
  let report = '';
  const health = (): string => (report = run(blockOf(PAGE, 'npx bellwether health')).stdout);
  const kill = async (replicas: readonly Replica[]): Promise<void> => {
    const pids = replicas.map(({ child }) => child.pid).join(' ');
    run(blockOf(PAGE, 'kill -9').replace('4101', pids));
    await Promise.all(replicas.map(({ ended }) => ended));
  };

  for (const { output } of all) await expect.poll(output, WAIT).toContain('has joined');
  await countGoesOn();
  await expect.poll(health, WAIT).toMatch(shown('healthy:'));

  await kill([all.find(({ child }) => report.includes(`replica pid-${child.pid} leads`))!]);
  await countGoesOn();
  await expect.poll(health, WAIT).toMatch(shown('degraded:'));
  all.push(start());
  await expect.poll(health, WAIT).toMatch(shown('healthy:'));

  const beforeBackup = highest();
  expect(run(blockOf(BACKUPS, 'npx bellwether backup'))).toMatchObject({ status: 0 });

  await kill(running().slice(0, 2));
  await expect.poll(health, WAIT).toMatch(shown('down:'));
  all.push(start(), start());
  await countGoesOn();
  expect(new Set(countsOf(all)).size).toBe(countsOf(all).length);

  await countGoesOn();
  for (const { child } of running()) child.kill('SIGINT');
  await Promise.all(all.map(({ ended }) => ended));
  expect(run(blockOf(BACKUPS, 'npx bellwether restore'))).toMatchObject({ status: 0 });
  const restored = [start(), start(), start()];
  await expect.poll(() => countsOf(restored), WAIT).not.toEqual([]);
  expect(Math.min(...countsOf(restored))).toBeGreaterThan(beforeBackup);
  expect(Math.min(...countsOf(restored))).toBeLessThanOrEqual(highest());
}, 120_000);
