import { type ChildProcess, spawn } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { retry } from '@bellwether/client/internal';
import { findFreePortBlock } from '@bellwether/testbed';
import { expect, onTestFailed, onTestFinished } from 'vitest';
import { connectToCluster, type JoinOptions } from '../../../src/app/index.ts';
import { startTestServer } from '../../../src/testing.ts';
import { roleFigures, roleRecordPath } from '../../../src/objects/jobs/job-figures.ts';

const PROGRAM = fileURLToPath(new URL('bad-jobs.mjs', import.meta.url));
export const SLOW = { timeout: 40_000 };

type Mode = 'memory' | 'dataDir' | 'servers' | 'scripts';

async function optionsFor(mode: Mode): Promise<JoinOptions> {
  if (mode === 'servers') {
    const server = await startTestServer();
    onTestFinished(() => server.stop());
    return { servers: server.connectString };
  }
  const first = await findFreePortBlock(6);
  const discovery = [0, 2, 4].map((offset) => `127.0.0.1:${first + offset}`);
  return {
    discovery,
    secret: 'a secret of enough characters',
    expectedReplicas: 1,
    probationMs: 0,
  };
}

/** Starts three processes. The first runs all jobs. Only the test restarts a process. */
export async function deploy(mode: Mode, kind: string, more: JoinOptions = {}) {
  const options = await optionsFor(mode);
  const root = mkdtempSync(join(tmpdir(), 'bellwether-containment-'));
  const children: ChildProcess[] = [];
  const lines: { readonly slot: number; readonly line: string }[] = [];
  const slotsOf = (start: string, part = ''): number[] =>
    lines.flatMap(({ slot, line }) =>
      line.startsWith(start) && line.includes(part) ? [slot] : [],
    );
  const until = (start: string, count: number, part?: string) =>
    expect.poll(() => slotsOf(start, part).length, SLOW).toBeGreaterThanOrEqual(count);
  const start = async (slot: number, role: object = { kind, isScript: mode === 'scripts' }) => {
    const dataDir = mode === 'dataDir' ? join(root, `${slot}`) : undefined;
    const given = JSON.stringify({ ...options, ...more, ...role, dataDir });
    const child = spawn(process.execPath, ['--max-old-space-size=256', PROGRAM, given], {
      cwd: root,
      stdio: ['pipe', 'pipe', 'pipe'],
    });
    children[slot] = child;
    createInterface(child.stdout).on('line', (line) => lines.push({ slot, line }));
    if (more.log === undefined) child.stderr.resume();
    else createInterface(child.stderr).on('line', (line) => lines.push({ slot, line }));
    await until('ready', slotsOf('ready').length + 1);
  };
  const isAlive = (slot: number): boolean =>
    (children[slot]!.exitCode ?? children[slot]!.signalCode) === null;
  const untilEnded = (slot: number) => expect.poll(() => isAlive(slot), SLOW).toBe(false);
  const kill = async (slot: number): Promise<void> => {
    children[slot]!.kill('SIGKILL');
    await untilEnded(slot);
  };
  onTestFailed(() => console.log(lines.map(({ slot, line }) => `${slot} ${line}`).join('\n')));
  onTestFinished(async () => {
    await Promise.all(children.map((_, slot) => kill(slot)));
    rmSync(root, { recursive: true, force: true });
  });
  if (mode === 'scripts') await start(3, {});
  // With `minCopies`, the first is not ready alone.
  if (more.minCopies === undefined) for (const slot of [0, 1, 2]) await start(slot);
  else await Promise.all([start(0), start(1), start(2), until('ready', 3)]);
  const connect = async () => {
    const script = await connectToCluster({ ...options, log: false, closeOnSignals: false });
    onTestFinished(() => script.close());
    return script;
  };
  const app = await connect();
  await until('works', 1);
  return {
    app,
    connect,
    slotsOf,
    until,
    untilEnded,
    start,
    kill,
    command: (slot: number, fault: string) => void children[slot]!.stdin!.write(`${fault}\n`),
    terminate: async (slot: number) => {
      children[slot]!.kill('SIGTERM');
      await untilEnded(slot);
    },
    terminateAll: () => children.forEach((child) => child.kill('SIGTERM')),
    /** The write's reply may be lost with the replica that it ends. */
    arm: (fault: string) =>
      app
        .map('flags')
        .set('fault', fault)
        .catch(() => undefined),
    replace: (slot: number) => kill(slot).then(() => start(slot)),
    figures: async (path: string) =>
      roleFigures((await app.client.getData(roleRecordPath(`${app.root}/${path}`))).data),
  };
}

/** The job takes `victims` processes, and then one for each replacement. */
export async function expectContained(
  kind: string,
  fault: string,
  mode: Mode,
  victims: number,
): Promise<void> {
  const { app, arm, until, slotsOf, replace } = await deploy(mode, kind, {
    sessionTimeoutMs: 8_000,
  });
  // With node-cron, all survivors report.
  const reports = kind === 'node-cron' ? 3 - victims : 1;
  await arm(fault);
  for (const round of [0, 1]) {
    // A replacement may report the earlier crash too, while it waits out the backoff.
    await until('HELD_BACK', reports, `crashes in a row: ${round + 1}`);
    // The script may have been connected to a victim.
    await retry(app.client, () => app.client.sync('/'));
    expect(await app.counter('c').add()).toBe(round + 1);
    expect(slotsOf('strikes')).toHaveLength(victims + round);
    if (round === 0) await replace(slotsOf('strikes').at(-1)!);
  }
  await app.map('flags').delete('fault');
  const runs = slotsOf('works').length;
  await replace(slotsOf('strikes').at(-1)!);
  await until('works', runs + 1);
}
