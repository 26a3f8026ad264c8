import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { findFreePortBlock, ServerProcess } from '@bellwether/testbed';
import { type App, joinCluster, type JoinOptions, jsonRestore, jsonSnapshot } from 'bellwether';
import { type Database, openDatabase } from 'bellwether/sqlite';
import { dialect } from 'bellwether/sqlite/kysely';
import { Kysely, sql } from 'kysely';
import { Migrator } from 'kysely/migration';
import { describe, expect, it, type TestContext, vi } from 'vitest';

const SLOW = { timeout: 60_000, interval: 50 };
const LOCAL_PORTS = 64;

function setUp({ onTestFinished }: TestContext) {
  const dataDir = mkdtempSync(join(tmpdir(), 'bellwether-node-'));
  const apps: App[] = [];
  onTestFinished(async () => {
    await Promise.all(apps.map((app) => app.close()));
    rmSync(dataDir, { recursive: true, force: true });
  }, SLOW.timeout);
  let started = 0;
  const warnings: string[] = [];
  const keep = (line: string): void => void warnings.push(line);
  const log = { info: () => undefined, warn: keep, error: keep };
  const start = async (options: JoinOptions = {}): Promise<App> => {
    const replicaName = `replica-${++started}`;
    const app = await joinCluster({ dataDir, log, replicaName, closeOnSignals: false, ...options });
    apps.push(app);
    return app;
  };
  /** Returns a function that starts one of three replicas, each with its own address and disk. */
  const three = async (options: JoinOptions = {}) => {
    const first = await findFreePortBlock(6);
    const discovery = [0, 2, 4].map((offset) => `127.0.0.1:${first + offset}`);
    return (at: number) =>
      start({ ...options, discovery, port: first + 2 * at, dataDir: join(dataDir, `r${at}`) });
  };
  return { dataDir, start, three, warnings };
}

const open = (app: App, options: object = {}): Promise<Database> =>
  openDatabase({ app, name: 'shop', migrations: ['CREATE TABLE rows (n)'], ...options });
const addRow = async (db: Pick<Database, 'run'>): Promise<unknown> =>
  (await db.run('INSERT INTO rows VALUES (1)')).lastInsertRowid;
const votersOf = (db: Database): number => db.cluster.status.raft.membership.voters.length;

async function probe(app: App, path: string): Promise<string> {
  const server = createServer(app.handler).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const response = await fetch(`http://127.0.0.1:${(server.address() as AddressInfo).port}${path}`);
  const text = await response.text();
  server.close().closeAllConnections();
  return `${response.status} ${text}`;
}

const machineOf = (apply: () => void) => ({
  apply,
  snapshot: () => jsonSnapshot(0),
  restore: () => jsonRestore(() => undefined),
});

describe.concurrent('a database of an application', { timeout: 180_000 }, () => {
  it('is added by a rolling deploy, and keeps its copies in a rollback', async (test) => {
    const { three } = setUp(test);
    const startAt = await three({ minCopies: 1 });
    const apps = await Promise.all([0, 1, 2].map(startAt));
    const redeploy = async (at: number): Promise<App> => {
      await apps[at]!.close();
      return (apps[at] = await startAt(at));
    };
    let db: Database | undefined;
    for (const at of [2, 1, 0]) {
      db = await open(await redeploy(at));
      expect([await addRow(db), votersOf(db)]).toEqual([3 - at, 3 - at]);
    }

    await redeploy(2);
    expect(await addRow(db!)).toBe(4);
    await redeploy(1);
    const unready = /^503 .*"shop" has no leader .* runs without opening it/;
    await vi.waitFor(async () => expect(await probe(apps[0]!, '/ready')).toMatch(unready), SLOW);
    expect(await probe(apps[1]!, '/ready')).toMatch(/^200/);
    expect(await addRow(await open(apps[2]!))).toBe(5);
  });

  it('names a creator that was rolled back, and starts afresh once it is removed', async (test) => {
    const startAt = await setUp(test).three();
    const [one, two, canary] = await Promise.all([startAt(0), startAt(1), startAt(2)]);
    const first = await open(canary);
    await expect(one.removeGroup('shop')).rejects.toThrow('is in use');
    await first.cluster.stop();

    const waiting = open(one);
    const named = /has no leader \(127.0.0.1:\d+ created it\)/;
    await vi.waitFor(async () => expect(await probe(one, '/ready')).toMatch(named), SLOW);
    await two.removeGroup('shop');
    await open(two);
    expect(await addRow(await waiting)).toBe(1);
  });

  it.for([{}, { minCopies: 2 }])(
    'is ready and migrated on its first replica, whose writes wait for the second: %o',
    async (options, test) => {
      const { three, warnings } = setUp(test);
      const startAt = await three(options);
      const [one, two] = await Promise.all([startAt(0), startAt(1), startAt(2)]);
      const [db, group] = await Promise.all([
        open(one),
        one.group(
          'own',
          machineOf(() => {}),
        ),
      ]);
      const migrations = {
        notes: {
          up: async (it: Kysely<unknown>) => void (await sql`CREATE TABLE notes (n)`.execute(it)),
        },
      };
      const provider = { getMigrations: async () => migrations };
      const migrator = new Migrator({ db: new Kysely({ dialect: dialect(db) }), provider });
      expect((await migrator.migrateToLatest()).error).toBeUndefined();
      await db.exec('PRAGMA synchronous = FULL; CREATE INDEX IF NOT EXISTS by_n ON notes (n)');
      expect(await probe(one, '/ready')).toMatch(/^200/);

      await expect(addRow(db.with({ timeoutMs: 100 }))).rejects.toMatchObject({
        code: 'TIMED_OUT',
        indeterminate: false,
      });
      const writes = [
        addRow(db).then(() => votersOf(db)),
        db.transaction(addRow).then(() => votersOf(db)),
        group.propose(Uint8Array.of(1)).then(() => group.status.raft.membership.voters.length),
      ];
      const waits = () => warnings.filter((line) => line.includes('writes wait until 2 replicas'));
      await vi.waitFor(() => expect(waits()).toHaveLength(2), SLOW);
      expect(await db.all('SELECT * FROM rows')).toEqual([]);
      const [second] = await Promise.all([
        open(two),
        two.group(
          'own',
          machineOf(() => {}),
        ),
      ]);
      expect(await Promise.all(writes)).toEqual([2, 2, 2]);
      expect(await second.all('SELECT * FROM rows')).toHaveLength(2);
    },
  );

  it('follows a reload, and the last voter of a shared directory', async (test) => {
    const { start } = setUp(test);
    const port = await findFreePortBlock(LOCAL_PORTS);
    const local = { discovery: 'local', port, probationMs: 0 };
    const old = await start(local);
    expect(await addRow(await open(old))).toBe(1);
    const next = await start(local);
    // The successor opens the database only after the old replica has been told to stop.
    const closed = old.close();
    await vi.waitFor(() => expect(next.members.size).toBe(1), SLOW);
    const db = await open(next);
    await closed;
    expect(await addRow(db)).toBe(2);

    const more = await Promise.all([start(local), start(local)]);
    const all = [db, ...(await Promise.all(more.map((app) => open(app))))];
    await vi.waitFor(() => expect(votersOf(db)).toBe(3), SLOW);
    await Promise.all(all.map((it) => it.close()));
    await Promise.all([next, ...more].map((app) => app.close()));
    expect(await addRow(await open(await start()))).toBe(3);
  });

  it('stays usable when its replica takes over the folder of a killed voter', async (test) => {
    const { start, dataDir } = setUp(test);
    const port = await findFreePortBlock(LOCAL_PORTS);
    const local = { discovery: 'local', port, dataDir, probationMs: 3_600_000 };
    const program = `
      import { joinCluster } from 'bellwether';
      import { openDatabase } from 'bellwether/sqlite';
      await openDatabase({ app: await joinCluster(${JSON.stringify(local)}), name: 'shop' });
      console.log('opened');`;
    const voter = new ServerProcess([process.execPath, '--input-type=module', '-e', program]);
    test.onTestFinished(() => voter.end('SIGKILL'));
    await voter.waitForOutput(/opened/);
    const app = await start(local);
    const db = await open(app);
    expect([await addRow(db), votersOf(db)]).toEqual([1, 1]);
    const { id } = db.cluster;

    await voter.end('SIGKILL');
    await vi.waitFor(() => expect(db.cluster.id).not.toBe(id), SLOW);
    expect(await addRow(db)).toBe(2);
    await vi.waitFor(async () => expect(await probe(app, '/ready')).toMatch(/^200/), SLOW);
  });

  it('shows in the probes, and can be closed, reopened and removed', async (test) => {
    const { start, dataDir } = setUp(test);
    const app = await start();
    await expect(open(app, { migrations: ['DROP TABLE none'] })).rejects.toThrow('no such table');
    expect(await probe(app, '/ready')).toMatch(/^200/);
    const db = await open(app);
    await expect(open(app)).rejects.toThrow('already open');
    await addRow(db);
    await db.close();
    expect(await probe(app, '/ready')).toBe('503 no: database "shop" is closed\n');
    await expect(addRow(db)).rejects.toMatchObject({ code: 'STOPPED' });
    const idle = machineOf(() => undefined);
    await expect(app.group('shop', idle)).rejects.toThrow('belongs to a database');
    const reopened = await open(app);
    await expect(app.removeGroup('shop')).rejects.toThrow('is in use');
    expect(await addRow(reopened)).toBe(2);
    await reopened.close();

    const folder = join(dataDir, 'durable-state', '1');
    expect(existsSync(folder)).toBe(true);
    expect([await app.removeGroup('shop'), await app.removeGroup('shop')]).toEqual([true, false]);
    await vi.waitFor(() => expect(existsSync(folder)).toBe(false), SLOW);
    expect(await probe(app, '/ready')).toMatch(/^200/);
    const last = addRow(await open(app));
    await app.close();
    expect(await last).toBe(1);
    await expect(open(app)).rejects.toMatchObject({ code: 'STOPPED' });
    await expect(start({ name: 'renamed' })).rejects.toThrow('Set `name` to "app"');
  });

  it('outlasts a state machine that fails, which ends only the liveness', async (test) => {
    const app = await setUp(test).start();
    const db = await open(app);
    const failing = machineOf(() => {
      throw new Error('a bug');
    });
    const group = await app.group('buggy', failing);
    const reported = once(app, 'error');
    await expect(group.propose(Uint8Array.of(1))).rejects.toThrow('a bug');
    expect((await reported)[1]).toBe('group "buggy"');
    expect(await probe(app, '/live')).toMatch(/^503 no: group "buggy" has failed/);
    expect([await addRow(db), await app.counter('calls').add()]).toEqual([1, 1]);
  });

  it('needs a disk, and takes no options of the node', async (test) => {
    const app = await setUp(test).start({ dataDir: undefined });
    await expect(open(app)).rejects.toThrow('set `dataDir` of joinCluster');
    await expect(open(app, { port: 1 })).rejects.toThrow('port: cannot be used with app');
    await expect(open(app, { app: Promise.resolve(app) })).rejects.toThrow('await joinCluster()');
    await expect(open(app, { name: undefined })).rejects.toThrow('must name the database');
  });
});
