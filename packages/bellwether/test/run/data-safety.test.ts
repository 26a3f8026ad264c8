/* With default settings, real supervisors lose no answered write, or refuse the start. */
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { fileURLToPath } from 'node:url';
import { BUILT_COMMAND, titled } from '@bellwether/testbed';
import { afterEach, describe, expect, it, onTestFailed, onTestFinished } from 'vitest';
import {
  bellwether,
  call,
  type Options,
  SERVER,
  type Supervisor,
  Supervisors,
  WAIT,
  WHY_NO_RUN,
} from './supervisors.ts';

const PROGRAM = [
  process.execPath,
  fileURLToPath(new URL('programs/hidden-writer.mjs', import.meta.url)),
];
const WHY_NO_ROOT = WHY_NO_RUN ?? (process.getuid?.() === 0 ? undefined : 'needs root');
const SLOW = { timeout: 120_000 };
const WRITES = 20;

let group: Supervisors;

const folderOf = ({ name }: Supervisor): string => join(group.directory, 'files', name, 'data');
const health = () => group.command('health');

async function create(environment: NodeJS.ProcessEnv, options: Options = {}): Promise<void> {
  group = await Supervisors.create({
    program: PROGRAM,
    flags: ['--lease', '3s'],
    environment,
    ...options,
  });
  onTestFailed(() => group.all.forEach((it) => console.error(it.logTail)));
  for (const it of group.all) it.args.push('--data', folderOf(it));
}

async function restartAll(): Promise<void> {
  await Promise.all(group.all.map((it) => it.stop()));
  await group.start();
}

async function ask(via: Supervisor, method = 'GET', path = '/') {
  const { body } = await call(via.ports.http, path, { method });
  return JSON.parse(body) as { number: number; way: string; user: number };
}

/** Returns the way in which the program has written. */
async function expectWritesToSurvive(): Promise<string> {
  await expect.poll(async () => (await health()).code, WAIT).toBe(0);
  const { active, standby } = await group.roles();
  for (let count = 0; count < WRITES; count++) await ask(standby, 'POST');
  await active.kill();
  const { number, way } = await ask(standby);
  expect(number).toBe(WRITES);
  return way;
}

describe.skipIf(WHY_NO_RUN)(titled('writes without an event', WHY_NO_RUN), SLOW, () => {
  afterEach(() => group.destroy());

  it.each(['mapping', 'aio'])('survive a failover: %s', async (way) => {
    await create({ WRITES: way });
    await group.start();
    await expectWritesToSurvive();
  });
});

describe.skipIf(WHY_NO_ROOT)(titled('without privileges', WHY_NO_ROOT), SLOW, () => {
  afterEach(() => group.destroy());

  /** Root, with no more capabilities than a container has by default. */
  const CONTAINED = [
    'setpriv',
    '--bounding-set=-sys_admin,-sys_ptrace,-lease',
    '--inh-caps=-all',
  ] as const;

  it.each([
    ['aio', 'aio', CONTAINED],
    ['aio', 'pwrite', [...CONTAINED, '--no-new-privs']],
    ['hidden', 'mapping', CONTAINED],
  ] as const)('writes of the kind "%s" survive a failover, as %s', async (kind, way, prefix) => {
    await create({ WRITES: kind }, { wrap: (it) => [...prefix, ...it] });
    await group.start();
    expect(await expectWritesToSurvive()).toBe(way);
  });

  it('a setuid helper works', async () => {
    const helper = join(dirname(BUILT_COMMAND), `helper-${process.pid}`);
    fs.copyFileSync('/usr/bin/id', helper);
    try {
      fs.chownSync(helper, 1, 1);
      fs.chmodSync(helper, 0o4755);
      await create({ HELPER: helper }, { wrap: (it) => [...CONTAINED, ...it] });
      await group.start();
      expect((await ask(group.all[0]!, 'GET', '/helper')).user).toBe(1);
    } finally {
      fs.rmSync(helper);
    }
  });
});

describe.skipIf(WHY_NO_RUN)(titled('data that no folder has', WHY_NO_RUN), SLOW, () => {
  it('makes a cluster ask for --data or --no-data', async () => {
    const cluster = { BELLWETHER_DISCOVERY: '127.0.0.1:1', BELLWETHER_SECRET: 'x'.repeat(32) };
    const { code, output } = await bellwether(['run', '--', 'true'], cluster);
    expect([code, output]).toEqual([2, expect.stringMatching(/add --data DIR .* or --no-data/)]);
  });

  describe('in a database', () => {
    afterEach(() => group.destroy());

    async function createWith(environment: NodeJS.ProcessEnv): Promise<string> {
      await create(environment);
      return join(group.directory, 'outside.db');
    }

    it('fails the start, also after a restart of all, unless it is excluded', async () => {
      const database = await createWith({ OPENS_AT_START: 'yes' });
      const refusal = `refused, because it writes the database ${database}.*--exclude ${database}`;
      for (let starts = 0; starts < 2; starts++) {
        for (const it of group.all) it.start();
        await expect.poll(async () => (await health()).output, WAIT).toMatch(new RegExp(refusal));
        expect(group.all.map((it) => it.output).join()).not.toMatch(/the program is ready/);
        await Promise.all(group.all.map((it) => it.stop()));
      }
      for (const it of group.all) it.args.push('--exclude', database);
      await group.start();
      await expect.poll(async () => (await health()).code, WAIT).toBe(0);
    });

    it('fails health if it changes in the working directory, without staying open', async () => {
      const project = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), 'bellwether-project-')));
      onTestFinished(() => fs.rmSync(project, { recursive: true }));
      await create({}, { wrap: (it) => ['env', `--chdir=${project}`, ...it] });
      await group.start();
      const database = new DatabaseSync(join(project, 'db.sqlite3'));
      database.exec('CREATE TABLE t (v)');
      database.close();
      const problem = `writes the database ${project}/db.sqlite3`;
      await expect.poll(async () => (await health()).output, WAIT).toContain(problem);
    });

    it('fails health if it appears later', async () => {
      const database = await createWith({});
      await group.start();
      await expect.poll(async () => (await health()).code, WAIT).toBe(0);
      await ask(group.all[0]!, 'POST', '/database');
      await expect.poll(health, WAIT).toMatchObject({
        code: 1,
        output: expect.stringContaining(`writes the database ${database}`) as unknown,
      });
    });
  });
});

describe.skipIf(WHY_NO_RUN)(titled('a pause for busy files', WHY_NO_RUN), SLOW, () => {
  afterEach(() => group.destroy());

  it('does not end a shell with job control', async () => {
    const script = `cd "$(dirname "$JOURNAL")/files/$BELLWETHER_REPLICA/data"
      while :; do for it in 1 2 3; do echo $RANDOM >$it; done; done &
      set -m; "$@" & fg`;
    await create({}, { program: ['bash', '-c', script, 'bash', ...SERVER] });
    const { instance, active } = await (await group.start()).roles();
    for (let count = 0; count < 50; count++) expect(await active.instance()).toEqual(instance);
    expect(await active.metric('run_data_pause_seconds_total')).toBeGreaterThan(0);
  });
});

describe.skipIf(WHY_NO_RUN)(titled('--sqlite-wal', WHY_NO_RUN), SLOW, () => {
  afterEach(() => group.destroy());

  it('gives the successor a database in WAL mode, and an upload as it was', async () => {
    await create({}, { flags: ['--sqlite-wal'] });
    await group.start();
    await expect.poll(async () => (await health()).code, WAIT).toBe(0);
    const { active, standby } = await group.roles();
    const database = new DatabaseSync(join(folderOf(active), 'app.db'));
    database.exec('CREATE TABLE t (v)');
    database.close();
    const upload = fs.readFileSync(join(folderOf(active), 'app.db'));
    fs.writeFileSync(join(folderOf(active), 'upload.db'), upload);
    expect((await group.command('switchover', standby.name)).code).toBe(0);
    const expectBothOn = (it: Supervisor): void => {
      expect(fs.readFileSync(join(folderOf(it), 'upload.db'))).toEqual(upload);
      const versionAt = 18;
      expect(fs.readFileSync(join(folderOf(it), 'app.db'))[versionAt]).toBe(2);
    };
    expectBothOn(standby);
    await restartAll();
    expectBothOn((await group.roles()).active);
  });
});

describe.skipIf(WHY_NO_RUN)(titled('a backup in every stopped folder', WHY_NO_RUN), SLOW, () => {
  afterEach(() => group.destroy());

  it.each(['stop', 'kill'] as const)(
    'makes the start ask which data counts, after a %s',
    async (end) => {
      await create({});
      await group.start();
      const [first, second] = group.all as [Supervisor, Supervisor];
      await ask(first, 'POST');
      const backup = fs.readFileSync(join(folderOf((await group.roles()).active), 'number'));
      await ask(first, 'POST');
      await Promise.all(group.all.map((it) => it[end]()));
      // A change within a second of a crash counts as the replica's own.
      const laterMs = Date.now() + (end === 'kill' ? 1_100 : 1);
      const restore = (it: Supervisor): number => {
        fs.writeFileSync(join(folderOf(it), 'number'), backup);
        return fs.statSync(join(folderOf(it), 'number')).ctimeMs;
      };
      for (const it of group.all)
        await expect.poll(() => restore(it), WAIT).toBeGreaterThan(laterMs);
      for (const it of group.all) it.start();
      for (const it of group.all) await it.said(/does not know which data counts.*touch/);
      fs.writeFileSync(join(folderOf(second), '.bellwether-adopt'), '');
      expect((await ask(first)).number).toBe(1);
      await expect.poll(async () => (await health()).code, WAIT).toBe(0);
      await restartAll();
      expect((await ask(first)).number).toBe(1);
    },
  );
});
