import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { BUILT_COMMAND, signalNode } from '@bellwether/testbed';
import { expect, onTestFinished, test } from 'vitest';
import { DEV_SUPER_USER } from '../../src/tools/dev/dev-limits.ts';
import type { ClusterHealth } from '../../src/remote/cluster-check/cluster-health.ts';
import { type Outcome, outcomeOf } from '../support/outcome.ts';
import { scratchDirectory } from '../support/scratch.ts';
import { type DevProcess, freePort, READY, startDev } from './dev-process.ts';

const AUTH = ['--auth', DEV_SUPER_USER];

/** Long enough that a test fails if a command waits for it. */
const LONG_TIMEOUT = ['--timeout', '60000'];

const on = (dev: DevProcess, ...args: readonly string[]): Promise<Outcome> =>
  outcomeOf(...args, '--server', `127.0.0.1:${dev.port}`);

async function healthOf(dev: DevProcess): Promise<ClusterHealth> {
  return JSON.parse((await on(dev, 'health', '--json')).out) as ClusterHealth;
}

async function untilWell(dev: DevProcess, voters: number): Promise<void> {
  const seen = async (): Promise<string> => {
    const health = await healthOf(dev);
    return `${health.status}, ${health.votersAlive} voters`;
  };
  await expect.poll(seen, { timeout: 30_000 }).toBe(`well, ${voters} voters`);
}

/** Transfers leadership to an existing node. */
async function handOver(dev: DevProcess): Promise<void> {
  const { leader } = await healthOf(dev);
  const next = ((leader?.node ?? 0) % 3) + 1;
  const done = await on(dev, 'transfer', '--to', String(next));
  expect(done).toMatchObject({ code: 0, out: `node ${next} leads\n` });
  const refused = await on(dev, 'transfer', '--to', '9');
  expect(refused.code).toBe(1);
  expect(refused.err).toBe('bellwether: there is no node 9: the members are 1, 2, 3\n');
}

/** Adds and removes a node, which needs the password. */
async function changeMembers(dev: DevProcess): Promise<void> {
  const [clients, peers] = [dev.port + 9, dev.port + 10];
  const add = ['members', 'add', '4', `127.0.0.1:${peers}`, '--client', `127.0.0.1:${clients}`];
  expect((await on(dev, ...add)).err).toContain('log in with --auth');
  expect((await on(dev, ...add, '--auth', 'super:x')).err).toContain('wrong user or password');
  expect((await on(dev, ...add, ...AUTH)).out).toMatch(/^node 4 is a member.*\n.*: 1, 2, 3, 4$/m);
  const file = join(dev.directory, 'node-4', 'node.yaml');
  const spare = spawn(process.execPath, [BUILT_COMMAND, 'serve', file], { stdio: 'ignore' });
  const ended = once(spare, 'close');
  onTestFinished(async () => {
    spare.kill();
    await ended;
  });
  await untilWell(dev, 4);
  expect((await on(dev, 'members', 'remove', '4', ...AUTH)).out).toMatch(/: 1, 2, 3$/m);
}

/** With two of three nodes down, every command reports that instead of waiting. */
async function loseQuorum(dev: DevProcess): Promise<void> {
  for (const id of [2, 3]) {
    // Both processes: a consensus that outlives its service still makes a majority for a moment.
    signalNode(dev.pids().get(id)!, 'SIGKILL');
    await dev.until(new RegExp(`^node ${id} .* was killed`, 'm'));
  }
  const why = 'no quorum: 1 of 3 voters answers';
  await expect.poll(async () => (await on(dev, 'health')).code, { timeout: 30_000 }).toBe(2);
  const list = await on(dev, 'members', ...LONG_TIMEOUT);
  expect(list.code).toBe(1);
  expect(list.out).toContain(why);
  expect(list.out).toMatch(/^2 .* no answer \(connection refused\)$/m);
  for (const args of [['members', 'remove', '2', ...AUTH], ['transfer']]) {
    const { code, err } = await on(dev, ...args, ...LONG_TIMEOUT);
    expect(code).toBe(1);
    expect(err).toContain(why);
  }
}

test('all administrative commands work on a local cluster', { timeout: 90_000 }, async () => {
  const dev = startDev(scratchDirectory(), await freePort());
  await dev.until(READY);
  await untilWell(dev, 3);
  await handOver(dev);
  await changeMembers(dev);
  await loseQuorum(dev);
});
