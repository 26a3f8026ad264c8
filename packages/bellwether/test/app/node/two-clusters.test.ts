import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { dirname } from 'node:path';
import { openDatabase } from 'bellwether/sqlite';
import { expect, it, type TestContext, vi } from 'vitest';
import { saveAbandonedState } from '../../../src/app/embedded/abandoned-state.ts';
import { joinCluster } from '../../../src/app/join-cluster.ts';
import { scratchDirectory } from '../../support/scratch.ts';
import { SLOW } from './handler-calls.ts';
import { linkedHosts, type LinkedReplica } from './linked-replicas.ts';

const TIMEOUT = { timeout: 120_000 };

/** Records the runs of a singleton. Two clusters formed in one millisecond issue equal tokens. */
function mailers() {
  const running = new Set<{ readonly fencingToken: number }>();
  const all: number[] = [];
  return {
    all,
    count: () => expect.poll(() => running.size, SLOW),
    /** Waits for a single holder, whose token a fenced resource would accept. */
    untilOneAbove: (token: number) =>
      expect.poll(() => [...running].map((it) => it.fencingToken > token), SLOW).toEqual([true]),
    runOn({ app }: LinkedReplica): void {
      app.singleton('mailer', async ({ signal, fencingToken }) => {
        const run = { fencingToken };
        all.push(fencingToken);
        running.add(run);
        await once(signal, 'abort');
        running.delete(run);
      });
    },
  };
}

const problemOf = ({ backend }: LinkedReplica) => expect.poll(() => backend.problem, SLOW);
const sideOf = ({ app }: Pick<LinkedReplica, 'app'>) =>
  expect.poll(() => app.map('state').get('side'), SLOW);

/** Opens the file that a replica's messages name, as the manual describes. */
async function savedIn(messages: readonly string[], { onTestFinished }: TestContext) {
  const file = () => /saved (?:its state )?in (\S+\.backup)/.exec(messages.join())?.[1];
  await expect.poll(file, SLOW).toBeDefined();
  const app = await joinCluster({ dataDir: ':memory:', log: false, closeOnSignals: false });
  onTestFinished(() => app.close());
  await app.restore(file()!);
  rmSync(dirname(file()!), { recursive: true });
  return { app };
}

it('without disks, the newer cluster saves its state and joins', TIMEOUT, async (test) => {
  const hosts = await linkedHosts(3, test);
  const mailer = mailers();
  const [a, b, old] = await Promise.all([hosts.start(0), hosts.start(1), hosts.start(2)]);
  for (let count = 0; count < 100; count += 1) await old.app.map('state').set('side', 'old');
  for (const { app } of [a, b]) await app.close();
  hosts.cutOff(2);
  const restarted = await Promise.all([hosts.start(0), hosts.start(1)]);
  await restarted[0].app.map('state').set('side', 'new');
  await sideOf(restarted[1]).toBe('new');
  for (const replica of [old, ...restarted]) mailer.runOn(replica);
  await mailer.count().toBe(2);

  hosts.heal();
  await mailer.untilOneAbove(Math.max(...mailer.all));
  for (const replica of restarted) {
    await sideOf(replica).toBe('old');
    await problemOf(replica).toBeUndefined();
    await sideOf(await savedIn(replica.errors, test)).toBe('new');
  }
  expect(old.errors.join()).toContain('This one continues');
});

it('a survivor without a majority does the same, once it can save', TIMEOUT, async (test) => {
  const hosts = await linkedHosts(3, test);
  const save = vi.fn(saveAbandonedState).mockRejectedValueOnce(new Error('the disk is full'));
  const [a, b, old] = await Promise.all([hosts.start(0), hosts.start(1), hosts.start(2, {}, save)]);
  await old.app.map('state').set('side', 'old');
  hosts.cutOff(2);
  await Promise.all([a.kill(), b.kill()]);
  const [restarted] = await Promise.all([hosts.start(0), hosts.start(1)]);
  await restarted.app.map('state').set('side', 'new');

  hosts.heal();
  await sideOf(await savedIn(old.errors, test)).toBe('old');
  await sideOf(old).toBe('new');
  await problemOf(old).toBeUndefined();
  expect(old.errors.join()).toContain('It cannot save its state: the disk is full');
});

it('a replica saves the writes that its restarted cluster lacks', TIMEOUT, async (test) => {
  const hosts = await linkedHosts(3, test);
  const lines: string[] = [];
  const log = (line: string) => void lines.push(line);
  const [behind, lost, ahead] = await Promise.all([
    hosts.start(0, { recoverAfterMs: 5000 }),
    hosts.start(1),
    hosts.start(2, { log: { info: log, warn: log, error: log } }),
  ]);
  await behind.app.map('state').set('side', 'common');
  hosts.cutOff(0);
  await ahead.app.map('state').set('side', 'ahead');
  await lost.kill();
  await expect.poll(() => behind.errors.join(), SLOW).toContain('restarting the cluster');

  hosts.heal();
  await sideOf(await savedIn(lines, test)).toBe('ahead');
  await sideOf(ahead).toBe('common');
});

it(
  'with disks, the one with fewer writes waits until the other is stopped',
  TIMEOUT,
  async (test) => {
    const hosts = await linkedHosts(2, test);
    const mailer = mailers();
    const start = async (host: number, rows: number) => {
      const dataDir = scratchDirectory();
      await (await joinCluster({ dataDir, log: false, closeOnSignals: false })).close();
      const replica = await hosts.start(host, { dataDir, minCopies: 1 });
      const migrations = ['CREATE TABLE carts (n)'];
      const db = await openDatabase({ app: replica.app, name: 'orders', migrations });
      for (let n = 0; n < rows; n += 1) await db.run('INSERT INTO carts VALUES (?)', n);
      mailer.runOn(replica);
      return { ...replica, db };
    };
    hosts.cutOff(1);
    const [long, short] = await Promise.all([start(0, 100), start(1, 1)]);
    for (let n = 0; n < 20; n += 1) await short.app.map('state').set('side', 'short');
    await mailer.count().toBe(2);

    hosts.heal();
    await mailer.untilOneAbove(Math.max(...mailer.all));
    await problemOf(short).toContain('Its data stays in its dataDir');
    await expect.poll(() => short.backend.groups?.problem, SLOW).toContain('has no leader');
    await long.db.run('INSERT INTO carts VALUES (100)');

    await long.app.close();
    await mailer.untilOneAbove(Math.max(...mailer.all));
    expect(await short.db.all('SELECT n FROM carts')).toEqual([{ n: 0 }]);
    await problemOf(short).toBeUndefined();
  },
);
